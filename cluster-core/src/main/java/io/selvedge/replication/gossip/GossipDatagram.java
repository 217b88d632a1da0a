// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.Signer;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A gossip message on the wire: a message authentication code, followed by the encoded message.
 * Only the holders of the sender's and the receiver's record keys can compute the code. Unlike a
 * signature, it is cheap enough for a connector with thousands of neighbours.
 *
 * <p>There is no replay protection, because every gossip message is safe to receive twice or late.
 */
public final class GossipDatagram {
  /** The size of the code in bytes. */
  public static final int OVERHEAD = 16;

  /**
   * The minimum size in bytes that rate limits charge per datagram, for the work that it causes.
   */
  public static final int COST_MIN = 1_024;

  private GossipDatagram() {}

  /** Returns the bytes that rate limits charge for a datagram of the given size. */
  public static int cost(int bytes) {
    return Math.max(COST_MIN, bytes);
  }

  /** Returns the datagram for a message. If the receiver's key is invalid, no node can open it. */
  public static Bytes seal(Signer sender, RecordPublicKey receiver, GossipMessage message) {
    var body = GossipCodec.encode(message);
    return Bytes.concat(List.of(Bytes.of(code(sender, receiver, sender.key(), body)), body));
  }

  /**
   * Authenticates a datagram and then decodes it. Returns null if it is not from the sender, or not
   * for the receiver.
   */
  public static @Nullable GossipMessage open(
      Signer receiver, RecordPublicKey sender, Bytes datagram) throws MalformedRecordException {
    if (datagram.size() > SignedEnvelope.SIZE_MAX) {
      throw new MalformedRecordException(
          "datagram",
          "has %d bytes; the limit is %d".formatted(datagram.size(), SignedEnvelope.SIZE_MAX));
    }
    var body = body(datagram);
    var code = Arrays.copyOf(datagram.toArray(), OVERHEAD);
    return MessageDigest.isEqual(code, code(receiver, sender, sender, body))
        ? GossipCodec.decode(body)
        : null;
  }

  /** Returns the encoded message, without authenticating it. */
  public static Bytes body(Bytes datagram) {
    var bytes = datagram.toArray();
    return Bytes.of(Arrays.copyOfRange(bytes, Math.min(OVERHEAD, bytes.length), bytes.length));
  }

  /** The code covers the sender's key, so that a datagram cannot be reflected to its sender. */
  private static byte[] code(Signer own, RecordPublicKey peer, RecordPublicKey sender, Bytes body) {
    var mac = own.authenticate(peer, Bytes.concat(List.of(sender.bytes(), body)));
    return mac == null ? new byte[0] : Arrays.copyOf(mac.toArray(), OVERHEAD);
  }
}
