// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a report message with the sender's key and a signature.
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

  /** Prevents the reuse of a signature for a record. */
  private static final Bytes CONTEXT = Bytes.utf8("selvedge reports 1\0");

  private final GossipCodec.Datagram parts;

  private SignedEnvelope(GossipCodec.Datagram parts) {
    this.parts = parts;
  }

  /** Signs a message body and returns the datagram to send. */
  public static Bytes sign(Signer sender, Bytes body) {
    var signature = sender.sign(signingInput(sender.key(), body));
    return GossipCodec.encode(new GossipCodec.Datagram(sender.key(), signature, body));
  }

  /**
   * Parses a datagram without verifying its signature.
   *
   * @throws MalformedRecordException if the datagram is larger than {@link #SIZE_MAX} or is not a
   *     valid envelope
   */
  public static SignedEnvelope parse(Bytes datagram) throws MalformedRecordException {
    if (datagram.size() > SIZE_MAX) {
      throw new MalformedRecordException(
          "datagram", "has %d bytes; the limit is %d".formatted(datagram.size(), SIZE_MAX));
    }
    return new SignedEnvelope(GossipCodec.decodeDatagram(datagram));
  }

  public RecordPublicKey sender() {
    return parts.sender();
  }

  /** Verifies the signature and returns the message body, or null if the signature is invalid. */
  public @Nullable Bytes open(SignatureVerifier verifier) {
    var body = parts.body();
    return verifier.verify(sender(), signingInput(sender(), body), parts.signature()) ? body : null;
  }

  private static Bytes signingInput(RecordPublicKey sender, Bytes body) {
    return Bytes.concat(List.of(CONTEXT, sender.bytes(), body));
  }
}
