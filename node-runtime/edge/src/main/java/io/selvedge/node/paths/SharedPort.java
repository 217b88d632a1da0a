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
 * Sends as if from the port of the direct tunnels' daemon, so that a NAT takes the datagrams for
 * the daemon's own. That shares its socket with nobody: our filter turns {@link
 * HostConfig#STAND_IN_PORT} into its port, and back for the answers. Used by one thread.
 */
final class SharedPort implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SharedPort.class);

    /** What every IKE daemon ignores (RFC 3948, 2.3). */
    private static final byte[] KEEPALIVE = {(byte) 0xff};

    private final DatagramChannel channel;
    private final SecureRandom random = new SecureRandom();

    /** By who was asked last, the id that its answer will have. */
    private final Map<IpAddress, Bytes> awaited = new ConcurrentHashMap<>();

    /**
     * @param told of each answer, by a thread of its own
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

    /** Opens the NAT before this node for what comes from there. */
    void punch(IkeProbe to) {
        send(ByteBuffer.wrap(KEEPALIVE), to);
    }

    /** Asks STUN servers, and returns at once; earlier questions count no more. */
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
            LOG.atDebug().setCause(cut).log("nothing sent to {}", to);
        }
    }

    @Override
    public void close() {
        UdpChannels.close(channel);
    }
}
