// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.resolve.DnsReplyChannel;
import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers UDP DNS queries in batches. When Netty's epoll loop signals that the socket is readable,
 * one system call receives the waiting queries and another sends the responses. A Netty channel
 * would create about a dozen objects per query, which costs about 25% more JIT compilation time on
 * an edge.
 */
final class DnsUdpBatchHandler implements EpollIoHandle, DnsSockets.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(DnsUdpBatchHandler.class);

  private final Socket socket;
  private final DnsClientAccessControl admission;
  private final boolean external;
  private final DatagramBatchBuffer in = new DatagramBatchBuffer(DnsQuery.SIZE_MAX);
  private final DatagramBatchBuffer out = new DatagramBatchBuffer(DnsQuery.UDP_MAX);
  private @Nullable IoRegistration registration;
  private boolean reading;

  private DnsUdpBatchHandler(Socket socket, DnsClientAccessControl admission, boolean external) {
    this.socket = socket;
    this.admission = admission;
    this.external = external;
  }

  /**
   * Opens and binds the socket. Must be called on the event loop thread. {@code shared} enables
   * SO_REUSEADDR.
   */
  static DnsUdpBatchHandler bind(
      DnsServer.ListenEndpoint endpoint,
      boolean shared,
      DnsClientAccessControl admission,
      IoEventLoop loop)
      throws IOException {
    var opened =
        new DnsUdpBatchHandler(
            LinuxSocket.newSocketDgram(DnsSockets.family(endpoint.address())),
            admission,
            endpoint.external());
    try {
      opened.socket.setReuseAddress(shared);
      opened.socket.setReceiveBufferSize(DnsSockets.RECEIVE_BUFFER);
      opened.socket.bind(endpoint.address());
      opened.registration = loop.register(opened).syncUninterruptibly().getNow();
      opened.registration.submit(EpollIoOps.EPOLLIN);
      return opened;
    } catch (IOException | RuntimeException failure) {
      opened.stop();
      throw failure;
    }
  }

  @Override
  public FileDescriptor fd() {
    return socket;
  }

  @Override
  public void handle(IoRegistration registered, IoEvent event) {
    reading = true;
    for (int i = 0, count = in.receive(socket.intValue()); i < count; i++) {
      var peer = in.peer(i);
      var client = admission.client(DatagramBatchBuffer.addressOf(peer), external);
      try {
        if (client != null) {
          admission.answer(in.read(i, admission.queryBuffer()), new QueryOrigin(peer, client));
        }
      } catch (RuntimeException bug) {
        FailureReporter.bug("failed to answer a DNS query", bug);
      }
    }
    reading = false;
    out.send(socket.intValue());
  }

  @Override
  public void stop() {
    if (registration != null) {
      registration.cancel();
    }
    try {
      socket.close();
    } catch (IOException failure) {
      LOG.debug("failed to close a DNS socket", failure);
    }
  }

  @Override
  public void close() {
    stop();
  }

  private final class QueryOrigin implements DnsReplyChannel {
    private final byte[] peer;
    private final Client client;

    QueryOrigin(byte[] peer, Client client) {
      this.peer = peer;
      this.client = client;
    }

    @Override
    public Client client() {
      return client;
    }

    @Override
    public boolean isTcp() {
      return false;
    }

    @Override
    public void send(byte[] response, int size) {
      // After the socket is closed, its descriptor may be reused for another file.
      if (socket.isOpen() && (!out.add(peer, response, size) || !reading)) {
        out.send(socket.intValue());
      }
    }
  }
}
