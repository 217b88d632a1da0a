// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.replication.record.Envelope;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.record.Verifier;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecord;
import org.jspecify.annotations.Nullable;

/**
 * A message of gossip in its {@link Envelope}, signed by the node that sends it.
 *
 * <p>A datagram may be replayed: whatever gossip says is safe to hear twice, and late.
 */
public final class SignedDatagram {
    /** What the envelope adds to an encoded message, in bytes, at most. */
    public static final int OVERHEAD = Envelope.OVERHEAD;

    /** What one counts at least, in bytes, between two nodes: a small one costs signatures, too. */
    public static final int COST_MIN = 1_024;

    /** Returns the bytes that rate limits charge for a datagram of the given size. */
    public static int cost(int bytes) {
        return Math.max(COST_MIN, bytes);
    }

    private final Envelope envelope;

    private SignedDatagram(Envelope envelope) {
        this.envelope = envelope;
    }

    /** The bytes to send. */
    public static Bytes seal(Signer sender, GossipMessage message) {
        return Envelope.seal(Envelope.Kind.GOSSIP, sender, GossipCodec.encode(message));
    }

    public static SignedDatagram parse(Bytes datagram) throws MalformedRecord {
        return new SignedDatagram(Envelope.parse(Envelope.Kind.GOSSIP, datagram));
    }

    public RecordKey sender() {
        return envelope.sender();
    }

    /** What it says, or null when the sender did not sign it. */
    public @Nullable GossipMessage message(Verifier verifier) throws MalformedRecord {
        var body = envelope.open(verifier);
        return body == null ? null : GossipCodec.decode(body);
    }

    /** Whether it claims to begin a conversation; nothing is proven, and nothing decoded. */
    public static boolean seemsToOpen(Bytes datagram) {
        try {
            return GossipCodec.seemsSummary(GossipCodec.decodeDatagram(datagram).body());
        } catch (MalformedRecord garbage) {
            return false;
        }
    }
}
