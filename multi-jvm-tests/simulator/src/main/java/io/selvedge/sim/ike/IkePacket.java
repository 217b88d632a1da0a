// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import io.selvedge.sim.net.SimUnderlay;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** An IKE message (RFC 7296) or ESP packet (RFC 4303) exchanged between simulated IKE daemons. */
public sealed interface IkePacket {
  /** Returns the approximate size of the packet on the wire, in bytes. */
  default int size() {
    return switch (this) {
      case InitRequest _, InitReply _, CreateChild _ -> 300;
      case AuthRequest _ -> 600;
      case AuthReply _ -> 500;
      case Dpd _, Delete _ -> 80;
      case Probe _ -> 60;
      case Esp esp -> esp.inner().bytes() + 60;
    };
  }

  record InitRequest(long initiatorSpi) implements IkePacket {}

  record InitReply(long initiatorSpi) implements IkePacket {}

  /**
   * An IKE_AUTH request, which authenticates the initiator and proposes a CHILD_SA.
   *
   * @param initiatorKey the initiator's public key; no signature is needed, because the simulation
   *     lets only the key's owner create this packet
   */
  record AuthRequest(
      long initiatorSpi,
      String initiatorId,
      String responderId,
      IkeKey initiatorKey,
      IkeKey responderKey,
      SortedSet<Cidr> initiatorSelectors,
      SortedSet<Cidr> responderSelectors)
      implements IkePacket {}

  /**
   * The reply to an IKE_AUTH request.
   *
   * @param responderSpi zero if authentication failed
   * @param initiatorSelectors the part of the proposed selectors that the CHILD_SA covers; empty if
   *     no CHILD_SA was created
   */
  record AuthReply(
      long initiatorSpi,
      long responderSpi,
      SortedSet<Cidr> initiatorSelectors,
      SortedSet<Cidr> responderSelectors)
      implements IkePacket {}

  /**
   * A CREATE_CHILD_SA request or reply. It either rekeys a CHILD_SA or creates the additional
   * (transit) CHILD_SA through which connectors forward traffic to each other.
   *
   * @param selectors the traffic selectors from the sender's point of view; null in a rejection
   */
  record CreateChild(long spi, @Nullable TrafficSelectors selectors, boolean isReply)
      implements IkePacket {}

  /** An IKE dead peer detection (DPD) request or reply. */
  record Dpd(long spi, boolean isReply) implements IkePacket {}

  /** An IKE probe or its reply. The reply shows only that an IKE daemon is listening. */
  record Probe(boolean isReply) implements IkePacket {}

  record Delete(long spi) implements IkePacket {}

  /** An ESP packet that contains one encrypted overlay packet. */
  record Esp(long spi, OverlayPacket inner) implements IkePacket, SimUnderlay.EspPayload {}
}
