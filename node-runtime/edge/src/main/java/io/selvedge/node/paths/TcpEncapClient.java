// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Bytes;
import io.selvedge.paths.IkeProbe;
import io.selvedge.socket.DatagramListener;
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
 * Forwards datagrams from a loopback UDP port to a connector over TCP (RFC 9329), and forwards the replies back. Each sender gets its own TCP connection, which lasts from its first datagram until the connection times out. Datagrams are dropped if there is no connection or the queue is full.
 */
final class TcpEncapClient implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(TcpEncapClient.class);

    /**
     * The maximum number of concurrent senders, which allows for the IKE daemon's two ports and the IKE probers.
     */
    private static final int SENDERS_MAX = 8;

    private static final int WAITING_MAX = 256;

    /**
     * The delay before reconnecting after a TCP connection has failed.
     */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final DatagramChannel door;
    private final IkeProbe connector;
    private final Map<InetSocketAddress, BlockingQueue<Bytes>> waiting = new ConcurrentHashMap<>();
    private final Set<IkeStream> streams = ConcurrentHashMap.newKeySet();

    TcpEncapClient(IkeProbe at, IkeProbe connector) throws IOException {
        this.door = UdpChannels.bound(UdpChannels.of(at));
        this.connector = connector;
        DatagramListener.start(door, "ike-tcp-client", IkeStream.DATAGRAM_MAX, this::received);
    }

    boolean leadsTo(@Nullable IkeProbe place) {
        return connector.equals(place);
    }

    private void received(InetSocketAddress from, Bytes datagram) {
        var queue = waiting.get(from);
        if (queue == null && waiting.size() < SENDERS_MAX) {
            var fresh = new ArrayBlockingQueue<Bytes>(WAITING_MAX);
            waiting.put(from, fresh);
            Thread.ofVirtual().name("ike-tcp-client-in").start(() -> carry(from, fresh));
            queue = fresh;
        }
        if (queue != null) {
            var _ = queue.offer(datagram);
        }
    }

    private void carry(InetSocketAddress sender, BlockingQueue<Bytes> queue) {
        try (var stream = IkeStream.connect(UdpChannels.of(connector))) {
            streams.add(stream);
            var writer = Thread.ofVirtual().name("ike-tcp-client-out").start(() -> write(queue, stream));
            try {
                while (door.isOpen()) {
                    door.send(stream.read(), sender);
                }
            } finally {
                writer.interrupt();
                streams.remove(stream);
            }
        } catch (IOException ended) {
            LOG.atDebug().log("TCP connection to {} failed: {}", connector, ended.getMessage());
            LockSupport.parkNanos(PAUSE.toNanos());
        } finally {
            waiting.remove(sender);
        }
    }

    private static void write(BlockingQueue<Bytes> queue, IkeStream stream) {
        try (stream) {
            while (!Thread.currentThread().isInterrupted()) {
                var datagram = queue.take();
                stream.write(datagram.toArray(), datagram.size());
            }
        } catch (IOException | InterruptedException ended) {
            LOG.atTrace().log("stopped writing to a TCP connection: {}", ended.getMessage());
        }
    }

    /**
     * Closes all TCP connections. A connection stays on the uplink on which it was opened, whereas new connections follow the current routes.
     */
    void endStreams() {
        streams.forEach(IkeStream::close);
    }

    @Override
    public void close() {
        UdpChannels.close(door);
        endStreams();
    }
}
