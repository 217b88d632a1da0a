// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.selvedge.dns.message.DnsQuery;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.channels.spi.SelectorProvider;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Owns the DNS server's Netty event loop thread and creates its sockets. It uses native epoll(7) if
 * available and enabled, and otherwise the JDK's NIO.
 */
final class DnsSockets implements AutoCloseable {
  private static final int PAGE = 8 << 10;
  static final int RECEIVE_BUFFER = 1 << 20;

  /** A buffer allocator with 256 kB chunks. Netty's default allocator reserves 4 MB at a time. */
  private final ByteBufAllocator allocator =
      new PooledByteBufAllocator(true, 0, 1, PAGE, 5, 64, 4, false);

  private final boolean epoll;
  private final MultiThreadIoEventLoopGroup group;
  private final IoEventLoop loop;

  /** A handle for closing a listening socket. */
  interface Listener {
    void stop();
  }

  /**
   * Creates the event loop.
   *
   * @param batching whether to use epoll if Netty's native library can be loaded
   */
  DnsSockets(boolean batching) {
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    this.epoll = batching && Epoll.isAvailable();
    this.group =
        new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("dns", true),
            epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    this.loop = group.next();
  }

  boolean isBatching() {
    return epoll;
  }

  EventLoop loop() {
    return loop;
  }

  /**
   * Opens a UDP listener for DNS queries. Must be called on the event loop thread, as must all
   * methods of this class that create sockets.
   */
  Listener listenUdp(DnsServer.ListenEndpoint endpoint, DnsClientAccessControl admission)
      throws IOException {
    var at = endpoint.address();
    // Share the port with a dnsmasq on the host that listens on all addresses. Do this only for
    // the privileged port 53, because any user could take over a shared unprivileged port.
    boolean shared = at.getPort() == ResolvConfReader.PORT;
    if (epoll) {
      return DnsUdpBatchHandler.bind(endpoint, shared, admission, loop);
    }
    var channel = udpChannel(at, DnsQuery.SIZE_MAX);
    channel.config().setOption(ChannelOption.SO_RCVBUF, RECEIVE_BUFFER);
    channel.config().setOption(ChannelOption.SO_REUSEADDR, shared);
    return bind(register(channel, new DnsUdpHandler(admission, endpoint.external())), at);
  }

  /**
   * Opens a TCP listener. {@code accepted} supplies the handler for each new connection before any
   * data is read.
   */
  Listener listenTcp(InetSocketAddress at, Function<Channel, ChannelHandler> accepted)
      throws IOException {
    Channel channel =
        epoll
            ? new EpollServerSocketChannel(family(at))
            : new NioServerSocketChannel(SelectorProvider.provider(), family(at));
    return bind(
        register(
            channel,
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                var connection = (Channel) message;
                connection.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
                register(connection, accepted.apply(connection));
              }
            }),
        at);
  }

  private static Listener bind(Channel channel, InetSocketAddress at) throws IOException {
    Listener listener =
        () -> {
          var _ = channel.close();
        };
    var binding = channel.bind(at);
    if (!binding.isSuccess()) {
      listener.stop();
      throw new IOException(binding.cause().getMessage(), binding.cause());
    }
    return listener;
  }

  /**
   * Creates an unbound UDP channel for the IP family of the given address.
   *
   * @param size the size in bytes of the largest datagram that is received without truncation
   */
  Channel udpChannel(InetSocketAddress peer, int size) {
    Channel channel =
        epoll ? new EpollDatagramChannel(family(peer)) : new NioDatagramChannel(family(peer));
    channel
        .config()
        .setRecvByteBufAllocator(new FixedRecvByteBufAllocator(size).maxMessagesPerRead(16));
    return channel;
  }

  Channel tcpChannel(InetSocketAddress peer) {
    return epoll
        ? new EpollSocketChannel(family(peer))
        : new NioSocketChannel(SelectorProvider.provider(), family(peer));
  }

  Channel register(Channel channel, ChannelHandler... handlers) {
    channel.config().setAllocator(allocator);
    channel.pipeline().addLast(handlers);
    var _ = loop().register(channel);
    return channel;
  }

  static SocketProtocolFamily family(InetSocketAddress address) {
    return address.getAddress() instanceof Inet6Address
        ? SocketProtocolFamily.INET6
        : SocketProtocolFamily.INET;
  }

  @Override
  public void close() {
    var _ =
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
