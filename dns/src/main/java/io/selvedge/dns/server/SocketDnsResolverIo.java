// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.selvedge.dns.message.DnsResponseWriter;
import io.selvedge.dns.resolve.DnsResolverIo;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The production {@link DnsResolverIo}, which uses Netty sockets, the system's monotonic clock and
 * {@link SecureRandom}.
 */
final class SocketDnsResolverIo implements DnsResolverIo {
  /**
   * The receive buffer size for upstream UDP responses. Some servers exceed the size advertised in
   * the query.
   */
  private static final int DATAGRAM_MAX = 4_096;

  private static final InetSocketAddress STUB_CLIENT =
      new InetSocketAddress(NodeDnsServerAddresses.STUB_CLIENT.toInetAddress(), 0);

  private final DnsSockets sockets;
  private final SecureRandom random = new SecureRandom();

  SocketDnsResolverIo(DnsSockets sockets) {
    this.sockets = sockets;
  }

  @Override
  public long millis() {
    return System.nanoTime() / 1_000_000;
  }

  @Override
  public long random() {
    return random.nextLong();
  }

  @Override
  public Cancellable schedule(long millis, Runnable task) {
    var timer = sockets.loop().schedule(task, millis, TimeUnit.MILLISECONDS);
    return () -> timer.cancel(false);
  }

  @Override
  public Cancellable sendQuery(
      InetSocketAddress upstream,
      boolean tcp,
      byte[] query,
      Consumer<byte @Nullable []> onResponse) {
    var call = new UpstreamQuery(onResponse);
    sockets.loop().execute(() -> call.start(upstream, tcp, query));
    return call;
  }

  /** One upstream query on its own socket, with a source port chosen by the kernel. */
  private final class UpstreamQuery extends SimpleChannelInboundHandler<Object>
      implements Cancellable {
    private final Consumer<byte @Nullable []> onResponse;
    private @Nullable Channel channel;
    private boolean cancelled;

    UpstreamQuery(Consumer<byte @Nullable []> onResponse) {
      this.onResponse = onResponse;
    }

    void start(InetSocketAddress upstream, boolean tcp, byte[] query) {
      if (cancelled) {
        return;
      }
      try {
        var opened =
            tcp
                ? sockets.register(
                    sockets.tcpChannel(upstream),
                    new LengthFieldBasedFrameDecoder(DnsResponseWriter.SIZE_MAX + 2, 0, 2, 0, 2),
                    this)
                : sockets.register(sockets.udpChannel(upstream, DATAGRAM_MAX), this);
        channel = opened;
        opened
            .connect(upstream, upstream.equals(ResolvConfReader.STUB) ? STUB_CLIENT : null)
            .addListener(connected -> {
              if (connected.isSuccess()) {
                send(opened, tcp, query);
              } else {
                fail();
              }
            });
      } catch (RuntimeException noSocket) {
        fail();
      }
    }

    private void send(Channel opened, boolean tcp, byte[] query) {
      var bytes = opened.alloc().directBuffer(query.length + 2);
      opened
          .writeAndFlush((tcp ? bytes.writeShort(query.length) : bytes).writeBytes(query))
          .addListener(sent -> {
            if (!sent.isSuccess()) {
              fail();
            }
          });
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
      if (!cancelled) {
        onResponse.accept(
            ByteBufUtil.getBytes(
                message instanceof DatagramPacket packet ? packet.content() : (ByteBuf) message));
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      fail();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      fail();
    }

    private void fail() {
      if (!cancelled) {
        cancel();
        onResponse.accept(null);
      }
    }

    @Override
    public void cancel() {
      cancelled = true;
      if (channel != null) {
        var _ = channel.close();
      }
    }
  }
}
