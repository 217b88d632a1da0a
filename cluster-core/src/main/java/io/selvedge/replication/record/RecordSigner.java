// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import java.security.PrivateKey;
import java.security.interfaces.EdECPrivateKey;
import org.bouncycastle.math.ec.rfc7748.X25519;
import org.bouncycastle.math.ec.rfc7748.X25519Field;
import org.bouncycastle.math.ec.rfc8032.Ed25519;
import org.jspecify.annotations.Nullable;

/** The production {@link Signer}, which signs with an Ed25519 key pair (RFC 8032). Thread-safe. */
public final class RecordSigner implements Signer {
  private final byte[] secret;
  private final RecordPublicKey key;
  private final BoundedCache<RecordPublicKey, byte[]> sharedKeys =
      new BoundedCache<>(FloodLimits.MAX_SENDERS);

  /**
   * Creates a signer from a private key and its public key.
   *
   * @throws IllegalArgumentException if the private key is not an Ed25519 key
   */
  public RecordSigner(PrivateKey privateKey, RecordPublicKey key) {
    this.secret = secretOf(privateKey);
    this.key = key;
  }

  private static byte[] secretOf(PrivateKey key) {
    var secret = key instanceof EdECPrivateKey known ? known.getBytes().orElse(null) : null;
    if (secret == null || secret.length != Ed25519.SECRET_KEY_SIZE) {
      throw new IllegalArgumentException("the record key cannot sign; it must be an Ed25519 key");
    }
    return secret;
  }

  @Override
  public RecordPublicKey key() {
    return key;
  }

  @Override
  public Bytes sign(Bytes bytes) {
    byte[] signature = new byte[Ed25519.SIGNATURE_SIZE];
    byte[] message = bytes.toArray();
    byte[] own = key.bytes().toArray();
    Ed25519.sign(secret, 0, own, 0, message, 0, message.length, signature, 0);
    return Bytes.of(signature);
  }

  /** Returns the HMAC-SHA-256 (RFC 2104) with a key that is agreed by X25519 (RFC 7748). */
  @Override
  public synchronized @Nullable Bytes authenticate(RecordPublicKey peer, Bytes bytes) {
    var shared = sharedKeys.get(peer, this::sharedKey);
    return shared.length == 0
        ? null
        : Bytes.of(Digests.hmacSha256(shared).doFinal(bytes.toArray()));
  }

  /**
   * Converts both Ed25519 keys to X25519 (RFC 7748, section 4.1), as libsodium does. The result is
   * empty if the peer's key has a small order, because anyone could compute that secret.
   */
  private byte[] sharedKey(RecordPublicKey peer) {
    var hash = Ed25519.createPrehash();
    var scalar = new byte[hash.getDigestSize()];
    hash.update(secret, 0, secret.length);
    hash.doFinal(scalar, 0);
    var y = X25519Field.create();
    var u = X25519Field.create();
    X25519Field.decode255(peer.bytes().toArray(), y);
    X25519Field.negate(y, u);
    X25519Field.addOne(u);
    X25519Field.inv(u, u);
    X25519Field.addOne(y);
    X25519Field.mul(y, u, u); // u = (1 + y) / (1 - y)
    X25519Field.normalize(u);
    var point = new byte[X25519.POINT_SIZE];
    X25519Field.encode(u, point, 0);
    var shared = new byte[X25519.POINT_SIZE];
    return X25519.calculateAgreement(scalar, 0, point, 0, shared, 0)
        ? Digests.hmacSha256(shared).doFinal(Bytes.utf8("selvedge gossip 1").toArray())
        : new byte[0];
  }
}
