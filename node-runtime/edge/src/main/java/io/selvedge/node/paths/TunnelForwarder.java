// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.file.IoSupplier;
import io.selvedge.model.Bytes;
import io.selvedge.model.TextFormatting;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.socket.DatagramListener;
import io.selvedge.socket.SocketOperations;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards datagrams from a loopback UDP port to a connector, and forwards the replies back. Each
 * sender gets its own connection, which lasts from its first datagram until the connection times
 * out. Datagrams are dropped if there is no connection or the queue is full.
 */
final class TunnelForwarder implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(TunnelForwarder.class);

  /**
   * The maximum number of concurrent senders, which allows for the IKE daemon's two ports and the
   * IKE probers.
   */
  private static final int MAX_SENDERS = 8;

  private static final int QUEUE_CAPACITY = 256;

  /** The delay before reconnecting after a connection has failed. */
  private static final Duration RECONNECT_DELAY = Duration.ofSeconds(1);

  private final DatagramChannel channel;
  private final ConnectorEndpoint connector;
  private final IoSupplier<DatagramConnection> connections;
  private final Map<InetSocketAddress, BlockingQueue<Bytes>> queues = new ConcurrentHashMap<>();
  private final Set<DatagramConnection> streams = ConcurrentHashMap.newKeySet();
  private volatile @Nullable String failure;

  TunnelForwarder(
      IkeEndpoint local, ConnectorEndpoint connector, IoSupplier<DatagramConnection> connections)
      throws IOException {
    this.connections = connections;
    this.channel = UdpChannels.bound(UdpChannels.of(local));
    this.connector = connector;
    DatagramListener.start(channel, "ike-forwarder", IkeTcpStream.DATAGRAM_MAX, this::received);
  }

  boolean forwardsTo(@Nullable ConnectorEndpoint endpoint) {
    return connector.equals(endpoint);
  }

  private void received(InetSocketAddress from, Bytes datagram) {
    var queue = queues.get(from);
    if (queue == null && queues.size() < MAX_SENDERS) {
      var fresh = new ArrayBlockingQueue<Bytes>(QUEUE_CAPACITY);
      queues.put(from, fresh);
      Thread.ofVirtual().name("ike-forwarder-in").start(() -> forward(from, fresh));
      queue = fresh;
    }
    if (queue != null) {
      var _ = queue.offer(datagram);
    }
  }

  private void forward(InetSocketAddress sender, BlockingQueue<Bytes> queue) {
    try (var stream = connect()) {
      streams.add(stream);
      var writer = Thread.ofVirtual().name("ike-forwarder-out").start(() -> write(queue, stream));
      try {
        while (channel.isOpen()) {
          channel.send(stream.read(), sender);
        }
      } finally {
        writer.interrupt();
        streams.remove(stream);
      }
    } catch (IOException ended) {
      LOG.atDebug().log("connection to {} failed: {}", connector, ended.getMessage());
      LockSupport.parkNanos(RECONNECT_DELAY.toNanos());
    } finally {
      queues.remove(sender);
    }
  }

  private DatagramConnection connect() throws IOException {
    try {
      var connection = connections.get();
      failure = null;
      return connection;
    } catch (IOException failed) {
      failure = TextFormatting.message(failed);
      throw failed;
    }
  }

  /** Returns why the last attempt to connect has failed, or null. */
  @Nullable String failure() {
    return failure;
  }

  private static void write(BlockingQueue<Bytes> queue, DatagramConnection stream) {
    try (stream) {
      while (!Thread.currentThread().isInterrupted()) {
        var datagram = queue.take();
        stream.write(datagram.toArray(), datagram.size());
      }
    } catch (IOException | InterruptedException ended) {
      LOG.atTrace().log("stopped writing to a connection: {}", ended.getMessage());
    }
  }

  /**
   * Closes all connections. A connection stays on the uplink on which it was opened, whereas new
   * connections follow the current routes.
   */
  void closeStreams() {
    streams.forEach(SocketOperations::closeQuietly);
  }

  @Override
  public void close() {
    SocketOperations.closeQuietly(channel);
    closeStreams();
  }
}
