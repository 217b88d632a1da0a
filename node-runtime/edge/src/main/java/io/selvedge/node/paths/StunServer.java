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
 * Tells nodes from where their datagrams come (RFC 8489). Answers none but those to whom a tunnel
 * stands, and listens only where such a one came to. Used by one thread.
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
     * @param wanted by the address of each who may ask, the own one that it asks at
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
                        "UDP port {} of {} cannot be had ({}): nodes behind NAT learn their mappings elsewhere, or stay on the relay",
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
            LOG.atDebug().setCause(cut).log("no answer to {}", from);
        }
    }

    @Override
    public void close() {
        answer(Map.of());
    }
}
