// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where a connector takes tunnels in TCP (N17), and hands their datagrams to its IKE daemon. Who
 * comes is authenticated by that, as ever; until it sends him ESP he has a place among few, which
 * newer ones take from him.
 */
final class TcpEncapServer implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(TcpEncapServer.class);

    private static final int UNPROVEN_MAX = 1_024;

    /** Of one address, or one /64: many nodes may stand behind it. */
    static final int UNPROVEN_OF_ONE_MAX = 128;

    private final ServerSocket server;
    private final InetSocketAddress daemon;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

    /** The oldest first, each with where it comes from. */
    private final SequencedMap<Socket, Cidr> unproven = new LinkedHashMap<>();

    TcpEncapServer(int port, int daemonPort) throws IOException {
        this.server = new ServerSocket(port, UNPROVEN_MAX);
        this.daemon = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), daemonPort);
        Thread.ofVirtual().name("ike-tcp").start(this::accept);
    }

    int port() {
        return server.getLocalPort();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                var socket = server.accept();
                sockets.add(socket);
                admit(socket);
                Thread.ofVirtual().name("ike-tcp-in").start(() -> serve(socket));

            } catch (IOException failed) {
                LOG.atDebug().setCause(failed).log("nobody accepted");
                LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
            }
        }
    }

    private synchronized void admit(Socket socket) {
        var address = IpAddress.of(socket.getInetAddress().getAddress());
        var origin = Cidr.of(address, Math.min(address.bits(), Long.SIZE));
        var same =
                unproven.entrySet().stream()
                        .filter(each -> each.getValue().equals(origin))
                        .map(Map.Entry::getKey)
                        .toList();
        var oldest =
                same.size() >= UNPROVEN_OF_ONE_MAX
                        ? same.getFirst()
                        : unproven.size() >= UNPROVEN_MAX ? unproven.firstEntry().getKey() : null;
        unproven.remove(oldest);
        UdpChannels.close(oldest);
        unproven.put(socket, origin);
    }

    private synchronized void release(Socket socket) {
        unproven.remove(socket);
    }

    private void serve(Socket socket) {
        try (socket;
                var stream = IkeStream.accepted(socket);
                var udp = UdpChannels.bound(source(socket))) {
            udp.connect(daemon);
            Thread.ofVirtual().name("ike-tcp-out").start(() -> answer(udp, stream, socket));
            while (!server.isClosed()) {
                udp.write(stream.read());
            }
        } catch (IOException ended) {
            LOG.atDebug().log(
                    "a stream from {} has ended: {}", socket.getInetAddress(), ended.getMessage());
        } finally {
            sockets.remove(socket);
            release(socket);
        }
    }

    /**
     * Another one for each address that comes, so that the daemon's limits by address still tell
     * them apart.
     */
    private static InetSocketAddress source(Socket socket) throws IOException {
        int hash = socket.getInetAddress().hashCode();
        hash ^= hash >>> 16;
        return new InetSocketAddress(
                InetAddress.getByAddress(new byte[] {127, 46, (byte) (hash >> 8), (byte) hash}), 0);
    }

    private void answer(DatagramChannel udp, IkeStream stream, Socket socket) {
        boolean proven = false;
        var datagram = ByteBuffer.allocate(IkeStream.DATAGRAM_MAX);
        try (stream) {
            while (udp.isOpen()) {
                int length = udp.read(datagram.clear());
                // IKE begins with four zeros, and ESP never does (RFC 3948, 2.2).
                if (!proven && length > Integer.BYTES && datagram.getInt(0) != 0) {
                    proven = true;
                    release(socket);
                }
                stream.write(datagram.array(), length);
            }
        } catch (IOException ended) {
            LOG.atTrace().log("a stream takes no more: {}", ended.getMessage());
        }
    }

    @Override
    public void close() {
        UdpChannels.close(server);
        sockets.forEach(UdpChannels::close);
    }
}
