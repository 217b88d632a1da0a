// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.MalformedRecord;
import io.selvedge.wire.RecordCodec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A message between nodes in its envelope: who sends it, and a signature that holds for one kind of
 * message alone. Reading goes in steps, so that a stranger's costs nothing: {@link #parse}, look at
 * {@link #sender}, and {@link #open}, which alone gives what is in it: nobody decodes the unproven.
 */
public final class Envelope {
    /** What it adds to a message, in bytes, at most. */
    public static final int OVERHEAD = 32 + 64 + 12;

    /** No datagram is larger: it holds one record of any size, or a few that are small. */
    public static final int SIZE_MAX = RecordCodec.RECORD_SIZE_MAX + OVERHEAD + 16;

    private final Kind kind;
    private final GossipCodec.Datagram parts;

    /** What is in an envelope; a signature over one kind is none over another, or over a record. */
    public enum Kind {
        GOSSIP("selvedge datagram 1\0"),
        REPORTS("selvedge reports 1\0");

        private final String context;

        Kind(String context) {
            this.context = context;
        }
    }

    private Envelope(Kind kind, GossipCodec.Datagram parts) {
        this.kind = kind;
        this.parts = parts;
    }

    /** The bytes to send. */
    public static Bytes seal(Kind kind, Signer sender, Bytes body) {
        var signature = sender.sign(signed(kind, sender.key(), body));
        return GossipCodec.encode(new GossipCodec.Datagram(sender.key(), signature, body));
    }

    public static Envelope parse(Kind kind, Bytes datagram) throws MalformedRecord {
        if (datagram.size() > SIZE_MAX) {
            throw new MalformedRecord(
                    "datagram", "has %d bytes; at most %d".formatted(datagram.size(), SIZE_MAX));
        }
        return new Envelope(kind, GossipCodec.decodeDatagram(datagram));
    }

    public RecordKey sender() {
        return parts.sender();
    }

    /** The message, or null when the sender did not sign it. */
    public @Nullable Bytes open(Verifier verifier) {
        var body = parts.body();
        return verifier.verify(sender(), signed(kind, sender(), body), parts.signature())
                ? body
                : null;
    }

    private static Bytes signed(Kind kind, RecordKey sender, Bytes body) {
        byte[] context = kind.context.getBytes(StandardCharsets.US_ASCII);
        var bytes = ByteBuffer.allocate(context.length + 32 + body.size());
        bytes.put(context).put(sender.bytes().toArray()).put(body.toArray());
        return Bytes.of(bytes.array());
    }
}
