// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.report.DatagramTransport;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.socket.DatagramListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A UDP socket for gossip and report datagrams between fabric addresses, which are only routed
 * through tunnels. A datagram that cannot be sent is dropped.
 *
 * <p>If another program uses the port, the socket raises a fault, drops all datagrams and retries
 * the bind every second. The socket also rebinds if an interrupt of a sending thread has closed the
 * channel. Thread-safe.
 */
public final class GossipSocket implements DatagramTransport {
  private static final Logger LOG = LoggerFactory.getLogger(GossipSocket.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** Room for what a large fleet sends during a garbage collection, if the kernel allows it. */
  private static final int RECEIVE_BUFFER_BYTES = 2 << 20;

  private final InetSocketAddress localAddress;
  private final String name;
  private final BiConsumer<IpAddress, Bytes> received;
  private final ActiveProblems problems;
  private volatile @Nullable DatagramChannel channel;
  private boolean closed;

  private GossipSocket(
      InetSocketAddress localAddress,
      String name,
      BiConsumer<IpAddress, Bytes> received,
      ActiveProblems problems) {
    this.localAddress = localAddress;
    this.name = name;
    this.received = received;
    this.problems = problems;
  }

  /**
   * Binds to the fabric address and starts listening, either now or as soon as the port is free.
   *
   * @param name the name of the listener thread, and of the fault that is raised while the bind
   *     fails
   * @param received receives the sender and the content of each datagram, on the socket's own
   *     thread
   */
  public static GossipSocket open(
      IpAddress localAddress,
      int port,
      String name,
      BiConsumer<IpAddress, Bytes> received,
      ActiveProblems problems) {
    var address = new InetSocketAddress(localAddress.toInetAddress(), port);
    var socket = new GossipSocket(address, name, received, problems);
    if (!socket.bind()) {
      socket.bindInBackground();
    }
    return socket;
  }

  private void bindInBackground() {
    Thread.ofVirtual()
        .name(name + "-binds")
        .start(() -> {
          while (!bind()) {
            LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
          }
        });
  }

  private synchronized void replace(DatagramChannel gone) {
    if (gone.equals(channel) && !closed) {
      channel = null;
      bindInBackground();
    }
  }

  /**
   * Tries to bind the socket. Returns true if it is now bound or has been closed, so that no retry
   * is needed.
   */
  private synchronized boolean bind() {
    if (closed) {
      return true;
    }
    try {
      var opened = DatagramChannel.open();
      try {
        opened.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BUFFER_BYTES).bind(localAddress);
      } catch (IOException bindFailed) {
        opened.close();
        throw bindFailed;
      }
      DatagramListener.start(
          opened,
          name,
          SignedEnvelope.SIZE_MAX + 1, // one extra byte, to detect oversized datagrams
          (from, datagram) -> received.accept(IpAddress.of(from.getAddress()), datagram));
      channel = opened;
      problems.clear(name);
      return true;
    } catch (IOException bindFailed) {
      problems.set(
          name,
          Problem.error(
              "cannot bind UDP port %d on %s: %s"
                  .formatted(
                      localAddress.getPort(),
                      localAddress.getAddress().getHostAddress(),
                      bindFailed.getMessage()),
              "stop the program that 'ss -lntup sport = :%d' shows"
                  .formatted(localAddress.getPort())));
      return false;
    }
  }

  @Override
  public void send(IpAddress to, Bytes datagram) {
    var open = channel;
    if (open == null) {
      return;
    }
    try {
      open.send(
          ByteBuffer.wrap(datagram.toArray()),
          new InetSocketAddress(to.toInetAddress(), localAddress.getPort()));
    } catch (ClosedChannelException interrupted) {
      replace(open);
    } catch (IOException lost) {
      LOG.atDebug().addKeyValue("to", to).log("failed to send a datagram: {}", lost.getMessage());
    }
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    problems.clear(name);
    if (channel != null) {
      channel.close();
    }
  }
}
