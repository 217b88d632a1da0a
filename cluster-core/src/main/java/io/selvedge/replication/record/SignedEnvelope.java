// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a message between nodes with the sender's key and a signature that is valid for only one
 * kind of message.
 *
 * <p>To read a message, call {@link #parse}, check {@link #sender}, and then call {@link #open}.
 * Messages from unknown senders can thus be rejected cheaply, and unverified content is never
 * decoded.
 */
public final class SignedEnvelope {
  /** The maximum number of bytes that an envelope adds to a message. */
  public static final int OVERHEAD = 32 + 64 + 12;

  /**
   * The maximum datagram size in bytes, enough for one record of maximum size or several small
   * records.
   */
  public static final int SIZE_MAX = RecordCodec.RECORD_SIZE_MAX + OVERHEAD + 16;

  private final Kind kind;
  private final GossipCodec.Datagram parts;

  /**
   * The kind of message in an envelope. Each kind has its own signature context, so a signature
   * cannot be reused for another kind or for a record.
   */
  public enum Kind {
    GOSSIP("selvedge datagram 1\0"),
    REPORTS("selvedge reports 1\0");

    private final String context;

    Kind(String context) {
      this.context = context;
    }
  }

  private SignedEnvelope(Kind kind, GossipCodec.Datagram parts) {
    this.kind = kind;
    this.parts = parts;
  }

  /** Signs a message body and returns the datagram to send. */
  public static Bytes sign(Kind kind, Signer sender, Bytes body) {
    var signature = sender.sign(signingInput(kind, sender.key(), body));
    return GossipCodec.encode(new GossipCodec.Datagram(sender.key(), signature, body));
  }

  /**
   * Parses a datagram without verifying its signature.
   *
   * @throws MalformedRecordException if the datagram is larger than {@link #SIZE_MAX} or is not a
   *     valid envelope
   */
  public static SignedEnvelope parse(Kind kind, Bytes datagram) throws MalformedRecordException {
    if (datagram.size() > SIZE_MAX) {
      throw new MalformedRecordException(
          "datagram", "has %d bytes; the limit is %d".formatted(datagram.size(), SIZE_MAX));
    }
    return new SignedEnvelope(kind, GossipCodec.decodeDatagram(datagram));
  }

  public RecordPublicKey sender() {
    return parts.sender();
  }

  /** Verifies the signature and returns the message body, or null if the signature is invalid. */
  public @Nullable Bytes open(SignatureVerifier verifier) {
    var body = parts.body();
    return verifier.verify(sender(), signingInput(kind, sender(), body), parts.signature())
        ? body
        : null;
  }

  private static Bytes signingInput(Kind kind, RecordPublicKey sender, Bytes body) {
    byte[] context = kind.context.getBytes(StandardCharsets.US_ASCII);
    var bytes = ByteBuffer.allocate(context.length + 32 + body.size());
    bytes.put(context).put(sender.bytes().toArray()).put(body.toArray());
    return Bytes.of(bytes.array());
  }
}
