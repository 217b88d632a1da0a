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
 * A UDP port on loopback whose datagrams go to a connector by TCP, and whose answers come back
 * (N17). Each sender has a stream of its own, from its first datagram until that falls silent; what
 * finds no stream, or no room before it, is lost as any datagram may be.
 */
final class TcpEncapClient implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(TcpEncapClient.class);

    /** The daemon's two ports, and who knocks. */
    private static final int SENDERS_MAX = 8;

    private static final int WAITING_MAX = 256;

    /** After a stream that did not come about. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final DatagramChannel door;
    private final IkeProbe connector;
    private final Map<InetSocketAddress, BlockingQueue<Bytes>> waiting = new ConcurrentHashMap<>();
    private final Set<IkeStream> streams = ConcurrentHashMap.newKeySet();

    TcpEncapClient(IkeProbe at, IkeProbe connector) throws IOException {
        this.door = UdpChannels.bound(UdpChannels.of(at));
        this.connector = connector;
        DatagramListener.start(door, "ike-door", IkeStream.DATAGRAM_MAX, this::received);
    }

    boolean leadsTo(@Nullable IkeProbe place) {
        return connector.equals(place);
    }

    private void received(InetSocketAddress from, Bytes datagram) {
        var queue = waiting.get(from);
        if (queue == null && waiting.size() < SENDERS_MAX) {
            var fresh = new ArrayBlockingQueue<Bytes>(WAITING_MAX);
            waiting.put(from, fresh);
            Thread.ofVirtual().name("ike-door-in").start(() -> carry(from, fresh));
            queue = fresh;
        }
        if (queue != null) {
            var _ = queue.offer(datagram);
        }
    }

    private void carry(InetSocketAddress sender, BlockingQueue<Bytes> queue) {
        try (var stream = IkeStream.connect(UdpChannels.of(connector))) {
            streams.add(stream);
            var writer = Thread.ofVirtual().name("ike-door-out").start(() -> write(queue, stream));
            try {
                while (door.isOpen()) {
                    door.send(stream.read(), sender);
                }
            } finally {
                writer.interrupt();
                streams.remove(stream);
            }
        } catch (IOException ended) {
            LOG.atDebug().log("no stream to {}: {}", connector, ended.getMessage());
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
            LOG.atTrace().log("a stream takes no more: {}", ended.getMessage());
        }
    }

    /** A stream keeps the uplink that it began by; the next ones go as the routes lead now. */
    void endStreams() {
        streams.forEach(IkeStream::close);
    }

    @Override
    public void close() {
        UdpChannels.close(door);
        endStreams();
    }
}
