// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.ScheduledFuture;
import io.selvedge.dns.resolve.DnsReplyChannel;
import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries on one TCP connection (RFC 7766). Queries may be pipelined, and responses are
 * sent as they become ready. Reading pauses while the client does not read its responses.
 */
final class DnsTcpHandler extends ByteToMessageDecoder implements DnsReplyChannel {
  private static final int QUERY_MAX = 4_096;

  private final DnsClientAccessControl admission;
  private final Channel channel;
  private final Client client;
  private final long idleNanos;
  private long lastQuery = System.nanoTime();
  private @Nullable ScheduledFuture<?> timer;
  private int unanswered;
  private boolean reading;
  private boolean inputClosed;

  /**
   * Creates the handler for an admitted connection.
   *
   * @param idle the time without a complete query after which the connection is closed
   */
  private DnsTcpHandler(
      DnsClientAccessControl admission, Channel channel, Client client, Duration idle) {
    this.admission = admission;
    this.channel = channel;
    this.client = client;
    this.idleNanos = idle.toNanos();
  }

  /**
   * Returns the handler for a new connection. If the client is not admitted, the returned handler
   * closes the connection.
   */
  static ChannelHandler of(
      DnsClientAccessControl admission, Channel channel, boolean external, Duration idle) {
    var client =
        channel.remoteAddress() instanceof InetSocketAddress peer
            ? admission.client(peer.getAddress().getAddress(), external)
            : null;
    if (client == null || !admission.connect(client)) {
      return new ChannelInboundHandlerAdapter() {
        @Override
        public void channelActive(ChannelHandlerContext context) {
          var _ = context.close();
        }
      };
    }
    var handler = new DnsTcpHandler(admission, channel, client, idle);
    channel.closeFuture().addListener(_ -> handler.onClosed());
    return handler;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    checkIdle();
  }

  private void checkIdle() {
    long left = lastQuery + idleNanos - System.nanoTime();
    if (left > 0) {
      timer = channel.eventLoop().schedule(this::checkIdle, left, TimeUnit.NANOSECONDS);
    } else {
      var _ = channel.close();
    }
  }

  private void onClosed() {
    admission.disconnect(client);
    if (timer != null) {
      timer.cancel(false);
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    reading = true;
    while (channel.isWritable() && in.readableBytes() >= 2) {
      int size = in.getUnsignedShort(in.readerIndex());
      if (size > QUERY_MAX) {
        var _ = channel.close();
      }
      if (size > QUERY_MAX || in.readableBytes() < 2 + size) {
        break;
      }
      lastQuery = System.nanoTime();
      unanswered++;
      admission.answer(in.skipBytes(2), size, this);
      in.skipBytes(size);
    }
    reading = false;
    updateAutoRead();
  }

  /**
   * Pauses or resumes reading depending on whether the channel is writable. Does nothing after the
   * client has closed its side, because Netty's epoll has then deregistered the socket and would
   * fail to poll it again.
   */
  private void updateAutoRead() {
    if (!inputClosed) {
      channel.config().setAutoRead(channel.isWritable());
    }
  }

  /**
   * Flushes the responses. The inherited implementation would request more input even when the
   * channel is not writable.
   */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    discardSomeReadBytes();
    flush();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (channel.isWritable()) {
      channel
          .eventLoop()
          .execute(() -> {
            updateAutoRead();
            channel.pipeline().fireChannelRead(Unpooled.EMPTY_BUFFER).fireChannelReadComplete();
          });
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputClosed = true;
      flush();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException || cause instanceof UncheckedIOException)) {
      FailureReporter.bug("failed to answer a DNS query", cause);
    }
    var _ = context.close();
  }

  @Override
  public Client client() {
    return client;
  }

  @Override
  public boolean isTcp() {
    return true;
  }

  @Override
  public void send(byte[] response, int size) {
    unanswered--;
    var _ =
        channel.write(
            channel.alloc().directBuffer(2 + size).writeShort(size).writeBytes(response, 0, size),
            channel.voidPromise());
    if (!reading) {
      flush();
    }
  }

  private void flush() {
    if (inputClosed && unanswered == 0 && actualReadableBytes() == 0) {
      channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    } else {
      channel.flush();
    }
  }
}
