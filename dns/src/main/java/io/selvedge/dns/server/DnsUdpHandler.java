// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.selvedge.dns.resolve.DnsReplyChannel;
import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers UDP DNS queries one at a time on a JDK socket. Used when batched I/O is disabled or
 * unavailable.
 */
final class DnsUdpHandler extends SimpleChannelInboundHandler<DatagramPacket> {
  private static final Logger LOG = LoggerFactory.getLogger(DnsUdpHandler.class);

  private final DnsClientAccessControl admission;
  private final boolean external;

  /**
   * Creates the handler for one socket.
   *
   * @param external whether the socket serves external clients
   */
  DnsUdpHandler(DnsClientAccessControl admission, boolean external) {
    this.admission = admission;
    this.external = external;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
    var client = admission.client(packet.sender().getAddress().getAddress(), external);
    if (client != null) {
      admission.answer(
          packet.content(),
          packet.content().readableBytes(),
          new QueryOrigin(context, packet.sender(), client));
    }
  }

  /** Logs an error, such as a missing route to a client, and leaves the socket open. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException) {
      LOG.debug("failed to answer a DNS query", cause);
    } else {
      FailureReporter.bug("failed to answer a DNS query", cause);
    }
  }

  private record QueryOrigin(
      ChannelHandlerContext context, InetSocketAddress address, DnsReplyChannel.Client client)
      implements DnsReplyChannel {
    @Override
    public boolean isTcp() {
      return false;
    }

    @Override
    public void send(byte[] response, int size) {
      if (context.channel().isWritable()) {
        var _ =
            context.writeAndFlush(
                new DatagramPacket(
                    context.alloc().directBuffer(size).writeBytes(response, 0, size), address),
                context.voidPromise());
      }
    }
  }
}
