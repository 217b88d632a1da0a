// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import java.security.PrivateKey;
import java.security.interfaces.EdECPrivateKey;
import org.bouncycastle.math.ec.rfc8032.Ed25519;

/** The production {@link Signer}, which signs with an Ed25519 key pair (RFC 8032). Thread-safe. */
public final class RecordSigner implements Signer {
  private final byte[] secret;
  private final RecordPublicKey key;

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
}
