// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.socket.DatagramListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A STUN server (RFC 8489) that reports to nodes the external address and port of their datagrams. It responds only to peers that have an established tunnel, and listens only on the local addresses that those tunnels use. Not thread-safe.
 */
final class StunServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StunServer.class);

    private final int port;
    private final Map<IpAddress, DatagramChannel> channels = new HashMap<>();
    private final Set<IpAddress> refused = new HashSet<>();
    private volatile Map<IpAddress, IpAddress> askers = Map.of();

    StunServer(int port) {
        this.port = port;
    }

    /**
     * Sets the allowed clients, and opens or closes sockets to match.
     * @param allowed the source address of each allowed client, mapped to the local address that serves it
     */
    void answer(Map<IpAddress, IpAddress> wanted) {
        askers = wanted;
        var own = Set.copyOf(wanted.values());
        for (var address : List.copyOf(channels.keySet())) {
            if (!own.contains(address)) {
                UdpChannels.close(channels.remove(address));
            }
        }
        own.stream().filter(address -> !channels.containsKey(address)).forEach(this::listen);
    }

    private void listen(IpAddress own) {
        try {
            var channel = UdpChannels.bound(new InetSocketAddress(own.toInetAddress(), port));
            channels.put(own, channel);
            refused.remove(own);
            DatagramListener.start(
                    channel,
                    "stun",
                    StunMessage.SIZE_MAX,
                    (from, request) -> answer(channel, from, request));
        } catch (IOException taken) {
            if (refused.add(own)) {
                LOG.warn(
                        "failed to open STUN port {} on {}: {}; nodes behind NAT" + " will use another STUN server or stay on the relay",
                        port,
                        own,
                        taken.getMessage());
            }
        }
    }

    private void answer(DatagramChannel channel, InetSocketAddress from, Bytes request) {
        var answer = StunMessage.answer(request.toArray(), from);
        try {
            if (answer != null
                    && askers.containsKey(IpAddress.of(from.getAddress().getAddress()))) {
                channel.send(answer, from);
            }
        } catch (IOException cut) {
            LOG.atDebug().setCause(cut).log("failed to send a STUN response to {}", from);
        }
    }

    @Override
    public void close() {
        answer(Map.of());
    }
}
