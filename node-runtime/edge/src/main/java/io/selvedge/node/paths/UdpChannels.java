// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.paths.IkeProbe;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Helpers for opening and closing the sockets that {@link Traversal} uses.
 */
final class UdpChannels {
    private static final Logger LOG = LoggerFactory.getLogger(UdpChannels.class);

    private UdpChannels() {}

    static DatagramChannel bound(InetSocketAddress at) throws IOException {

        var channel = DatagramChannel.open();
        try {
            return channel.bind(at);
        } catch (IOException taken) {
            close(channel);
            throw taken;
        }
    }

    static InetSocketAddress of(IkeProbe place) {
        return new InetSocketAddress(place.address().toInetAddress(), place.port());
    }

    static void close(@Nullable Closeable socket) {
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException unclean) {
            LOG.atDebug().setCause(unclean).log("ignoring an error while closing a socket");
        }
    }
}
