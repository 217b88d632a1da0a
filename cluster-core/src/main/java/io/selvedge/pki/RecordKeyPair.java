// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.pki;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.interfaces.EdECPrivateKey;
import java.util.Arrays;

/** The Ed25519 key pair (RFC 8032) with which a node or the authority signs its records. */
public record RecordKeyPair(PrivateKey privateKey, RecordPublicKey recordKey) {
  private static final String ALGORITHM = "Ed25519";
  private static final int KEY_BYTES = 32;

  public static RecordKeyPair generate(SecureRandom random) {
    try {
      var generator = KeyPairGenerator.getInstance(ALGORITHM);
      generator.initialize(255, random);
      var pair = generator.generateKeyPair();
      return new RecordKeyPair(pair.getPrivate(), recordKey(pair.getPublic()));
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("this JDK does not support Ed25519 keys", missing);
    }
  }

  /** Returns the key pair for a secret of 32 bytes. */
  public static RecordKeyPair fromSeed(Bytes seed) {
    return generate(new FixedSeed(seed.toArray()));
  }

  public static RecordKeyPair fromPem(String pem) {
    var key = Pkcs8.fromPem(pem, ALGORITHM);
    if (!(key instanceof EdECPrivateKey edwards)) {
      throw new IllegalArgumentException("not an Ed25519 key");
    }
    var regenerated = generate(new FixedSeed(edwards.getBytes().orElseThrow()));
    if (!key.equals(regenerated.privateKey())) {
      throw new IllegalStateException("this JDK does not derive Ed25519 keys from the seed alone");
    }
    return regenerated;
  }

  /**
   * A random source that returns a fixed seed, used to recover the public key of an existing
   * private key. An Ed25519 private key is 32 random bytes (RFC 8032, section 5.1.5), and the JDK
   * exposes the public key only for pairs that it generates.
   */
  private static final class FixedSeed extends SecureRandom {
    private static final long serialVersionUID = 1;

    private final byte[] seed;

    FixedSeed(byte[] seed) {
      super(null, null);
      this.seed = seed;
    }

    @Override
    public void nextBytes(byte[] bytes) {
      System.arraycopy(seed, 0, bytes, 0, bytes.length);
    }
  }

  public String toPem() {
    return Pkcs8.toPem(privateKey);
  }

  /**
   * Extracts the record key from an Ed25519 public key: the last 32 bytes of its
   * SubjectPublicKeyInfo (RFC 8410).
   */
  public static RecordPublicKey recordKey(PublicKey key) {
    byte[] spki = key.getEncoded();
    return new RecordPublicKey(
        Bytes.of(Arrays.copyOfRange(spki, spki.length - KEY_BYTES, spki.length)));
  }

  @Override
  public String toString() {
    return "RecordKeys[" + recordKey + "]";
  }
}
