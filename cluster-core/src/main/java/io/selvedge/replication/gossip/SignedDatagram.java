// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignatureVerifier;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.Signer;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import org.jspecify.annotations.Nullable;

/**
 * A gossip message in an {@link SignedEnvelope} that the sending node has signed.
 *
 * <p>There is no replay protection, because every gossip message is safe to receive twice or late.
 */
public final class SignedDatagram {
  /** The maximum number of bytes that the envelope adds to an encoded message. */
  public static final int OVERHEAD = SignedEnvelope.OVERHEAD;

  /**
   * The minimum size in bytes that rate limits charge per datagram, because even a small datagram
   * must be signed and verified.
   */
  public static final int COST_MIN = 1_024;

  /** Returns the bytes that rate limits charge for a datagram of the given size. */
  public static int cost(int bytes) {
    return Math.max(COST_MIN, bytes);
  }

  private final SignedEnvelope envelope;

  private SignedDatagram(SignedEnvelope envelope) {
    this.envelope = envelope;
  }

  /** Encodes and signs a message, and returns the datagram to send. */
  public static Bytes sign(Signer sender, GossipMessage message) {
    return SignedEnvelope.sign(SignedEnvelope.Kind.GOSSIP, sender, GossipCodec.encode(message));
  }

  public static SignedDatagram parse(Bytes datagram) throws MalformedRecordException {
    return new SignedDatagram(SignedEnvelope.parse(SignedEnvelope.Kind.GOSSIP, datagram));
  }

  public RecordPublicKey sender() {
    return envelope.sender();
  }

  /** Verifies the signature and decodes the message. Returns null if the signature is invalid. */
  public @Nullable GossipMessage message(SignatureVerifier verifier)
      throws MalformedRecordException {
    var body = envelope.open(verifier);
    return body == null ? null : GossipCodec.decode(body);
  }

  /**
   * Returns whether a datagram appears to contain a summary, which starts an exchange. Does not
   * verify the signature or decode the message.
   */
  public static boolean looksLikeSummary(Bytes datagram) {
    try {
      return GossipCodec.looksLikeSummary(GossipCodec.decodeDatagram(datagram).body());
    } catch (MalformedRecordException malformed) {
      return false;
    }
  }
}
