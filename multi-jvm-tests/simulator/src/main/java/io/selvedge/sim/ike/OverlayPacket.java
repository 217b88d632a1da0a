// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated packet in the overlay network, before ESP encapsulation.
 *
 * @param bytes the packet size in bytes
 * @param content the payload, or null if only the packet's route matters
 */
public record OverlayPacket(
    IpAddress source, IpAddress destination, Kind kind, int bytes, @Nullable Object content) {

  /** Returns whether both addresses are control addresses, which connect different clusters. */
  public boolean isBetweenControlAddresses() {
    return ClusterSetAdmission.CONTROL_RANGE.contains(source)
        && ClusterSetAdmission.CONTROL_RANGE.contains(destination);
  }

  /** Returns this packet with both addresses converted. */
  public OverlayPacket withAddresses(UnaryOperator<IpAddress> convert) {
    return new OverlayPacket(
        convert.apply(source), convert.apply(destination), kind, bytes, content);
  }

  /** The type of an overlay packet, as far as routes and filters distinguish it. */
  public enum Kind {
    /** Traffic between two pods. */
    POD,
    /** Gossip or an encapsulated packet, between two fabric or control addresses. */
    CONTROL,
    /** An IKE or ESP packet of an end-to-end tunnel. */
    END_TO_END,
    /** An ICMP echo request or reply between two fabric addresses. */
    ECHO,
    /**
     * An ICMP echo request or reply that may use only the direct tunnel. Between control addresses,
     * it uses the host's relay instead.
     */
    DIRECT_ECHO,

    /** An ICMP echo request or reply that uses the relay if it can. */
    RELAYED_ECHO
  }
}
