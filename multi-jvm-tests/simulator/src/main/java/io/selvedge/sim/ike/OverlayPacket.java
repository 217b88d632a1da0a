// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * A simulated packet in the overlay network, before ESP encapsulation.
 *
 * @param bytes the packet size in bytes
 * @param content the payload, or null if only the packet's route matters
 */
public record OverlayPacket(
        IpAddress source, IpAddress destination, Kind kind, int bytes, @Nullable Object content) {

    /** The type of an overlay packet, as far as routes and filters distinguish it. */
    public enum Kind {
        /** Traffic between two pods. */
        POD,
        /** Gossip traffic between two fabric addresses. */
        CONTROL,
        /** An ICMP echo request or reply between two fabric addresses. */
        ECHO,
        /** An ICMP echo request or reply that may use only the direct tunnel. */
        DIRECT_ECHO
    }
}
