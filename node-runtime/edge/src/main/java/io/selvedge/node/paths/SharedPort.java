// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.StunResult;
import io.selvedge.plan.HostConfig;
import io.selvedge.socket.DatagramListener;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends STUN requests and hole punching datagrams that appear to come from the IKE daemon for direct tunnels, so that they use the daemon's NAT mapping. The daemon cannot share its socket, so Selvedge's nftables rules translate {@link HostConfig#STAND_IN_PORT} to the daemon's port, and back for the responses. Not thread-safe.
 */
final class SharedPort implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SharedPort.class);

    /**
     * A NAT keepalive packet, which every IKE daemon ignores (RFC 3948, 2.3).
     */
    private static final byte[] KEEPALIVE = {(byte) 0xff};

    private final DatagramChannel channel;
    private final SecureRandom random = new SecureRandom();

    /**
     * The transaction id of the pending request to each STUN server.
     */
    private final Map<IpAddress, Bytes> awaited = new ConcurrentHashMap<>();

    /**
     * Opens the socket on the given UDP port.
     * @param onResult receives each STUN result, on the socket's own thread
     */
    SharedPort(int port, Consumer<StunResult> told) throws IOException {
        this.channel = UdpChannels.bound(new InetSocketAddress(port));
        DatagramListener.start(
                channel,
                "stun-client",
                StunMessage.SIZE_MAX,
                (from, answer) -> {
                    var reflector = IpAddress.of(from.getAddress().getAddress());
                    var id = awaited.get(reflector);
                    var seen =
                            id == null
                                    ? null
                                    : StunMessage.read(answer.toArray(), id.toArray(), reflector);
                    if (seen != null) {
                        told.accept(seen);
                    }
                });
    }

    /**
     * Sends a datagram that opens this node's NAT for packets from the given endpoint.
     */
    void punch(IkeProbe to) {
        send(ByteBuffer.wrap(KEEPALIVE), to);
    }

    /**
     * Sends a binding request to each STUN server without waiting for the responses. Responses to earlier requests are ignored from now on.
     */
    void ask(Collection<IpAddress> reflectors, int port) {
        awaited.clear();
        for (var reflector : reflectors) {
            var id = new byte[StunMessage.ID_SIZE];
            random.nextBytes(id);
            awaited.put(reflector, Bytes.of(id));
            send(StunMessage.request(id), new IkeProbe(reflector, port));
        }
    }

    private void send(ByteBuffer datagram, IkeProbe to) {
        try {
            channel.send(datagram, UdpChannels.of(to));
        } catch (IOException cut) {
            LOG.atDebug().setCause(cut).log("failed to send a datagram to {}", to);
        }
    }

    @Override
    public void close() {
        UdpChannels.close(channel);
    }
}
