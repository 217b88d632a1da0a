// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives datagrams from a channel on a dedicated thread until the channel is closed. An error in
 * receiving or handling a datagram drops that datagram but does not stop the listener.
 */
public final class DatagramListener {
  /** A buffer size in bytes that is large enough for any UDP datagram. */
  public static final int DATAGRAM_MAX = 64 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(DatagramListener.class);

  /**
   * The delay after a receive error, which prevents a persistently failing channel from causing a
   * busy loop.
   */
  private static final long RETRY_DELAY_NANOS = Duration.ofMillis(10).toNanos();

  private final DatagramChannel channel;
  private final ByteBuffer buffer;
  private final BiConsumer<InetSocketAddress, Bytes> handler;

  private DatagramListener(
      DatagramChannel channel, int maxBytes, BiConsumer<InetSocketAddress, Bytes> handler) {
    this.channel = channel;
    this.buffer = ByteBuffer.allocate(maxBytes);
    this.handler = handler;
  }

  /**
   * Starts the listener thread.
   *
   * @param name the name of the thread
   * @param maxBytes the maximum datagram size; longer datagrams are truncated
   * @param handler called on the listener thread with the sender and content of each datagram
   */
  public static void start(
      DatagramChannel channel,
      String name,
      int maxBytes,
      BiConsumer<InetSocketAddress, Bytes> handler) {
    var listener = new DatagramListener(channel, maxBytes, handler);
    Thread.ofPlatform().daemon().name(name).start(listener::listen);
  }

  private void listen() {
    while (channel.isOpen()) {
      try {
        if (channel.receive(buffer.clear()) instanceof InetSocketAddress from) {
          var bytes = new byte[buffer.flip().remaining()];
          buffer.get(bytes);
          handler.accept(from, Bytes.of(bytes));
        }
      } catch (ClosedChannelException closed) {
        return;
      } catch (IOException failure) {
        LOG.atDebug().log("failed to receive a datagram: {}", failure.getMessage());
        LockSupport.parkNanos(RETRY_DELAY_NANOS);
      } catch (RuntimeException | Error unexpected) {
        FailureReporter.bug("failed to handle a datagram", unexpected);
      }
    }
  }
}
