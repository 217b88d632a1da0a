// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.plan.IpsecResource.Selectors;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** What IKE daemons say to each other, and what their tunnels carry (RFC 7296, RFC 4303). */
public sealed interface IkePacket {
    /** Rough length on the wire, in bytes. */
    default int size() {
        return switch (this) {
            case InitRequest _, InitReply _, CreateChild _ -> 300;
            case AuthRequest _ -> 600;
            case AuthReply _ -> 500;
            case Alive _, Delete _ -> 80;
            case Knocking _ -> 60;
            case Esp esp -> esp.inner().bytes() + 60;
        };
    }

    record InitRequest(long initiatorSpi) implements IkePacket {}

    record InitReply(long initiatorSpi) implements IkePacket {}

    /**
     * Proves a key and proposes a child.
     *
     * @param initiatorKey proven, because only its holder can make this packet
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
     * The answer.
     *
     * @param responderSpi zero when authentication failed
     * @param initiatorSelectors what the child was made for, of what was proposed; empty when there
     *     is none
     */
    record AuthReply(
            long initiatorSpi,
            long responderSpi,
            SortedSet<Cidr> initiatorSelectors,
            SortedSet<Cidr> responderSelectors)
            implements IkePacket {}

    /**
     * Asks for the second child, or for its successor; or answers.
     *
     * @param selectors as the sender has them; null in a refusal
     */
    record CreateChild(long spi, @Nullable Selectors selectors, boolean answer)
            implements IkePacket {}

    /** Dead peer detection. */
    record Alive(long spi, boolean answer) implements IkePacket {}

    /** Whether anybody is there; the answer says so, and no more. */
    record Knocking(boolean answer) implements IkePacket {}

    record Delete(long spi) implements IkePacket {}

    /** A packet of the overlay, encrypted. */
    record Esp(long spi, OverlayPacket inner) implements IkePacket {}
}
