// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import io.selvedge.model.Bytes;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Optional;
import org.bouncycastle.crypto.InvalidCipherTextException;
import org.bouncycastle.crypto.engines.AESEngine;
import org.bouncycastle.crypto.generators.SCrypt;
import org.bouncycastle.crypto.modes.GCMBlockCipher;
import org.bouncycastle.crypto.params.AEADParameters;
import org.bouncycastle.crypto.params.KeyParameter;

/**
 * A secret that is encrypted with a passphrase. The cipher is AES-256-GCM, and its key is derived
 * with scrypt (RFC 7914, r = 8, p = 1). The ciphertext reveals only the length of the secret.
 *
 * @param cost the scrypt parameter N; at the default {@link #COST}, each passphrase attempt needs
 *     128 MiB of memory
 * @param sealed the ciphertext, including the authentication tag
 */
public record PassphraseEncryptedSecret(int cost, Bytes salt, Bytes nonce, Bytes sealed) {
  public static final int COST = 1 << 17;

  /** The highest accepted scrypt cost, so that a crafted file cannot exhaust the host's memory. */
  private static final int MAX_COST = 1 << 20;

  private static final int SCRYPT_BLOCK_SIZE = 8;
  private static final int SALT_SIZE = 16;
  private static final int NONCE_SIZE = 12;
  private static final int KEY_SIZE = 32;
  private static final int TAG_BITS = 128;

  public PassphraseEncryptedSecret {
    if (cost < 2 || cost > MAX_COST || Integer.bitCount(cost) != 1) {
      throw new IllegalArgumentException(
          "the scrypt cost must be a power of two no greater than %d, but is %d"
              .formatted(MAX_COST, cost));
    }
    if (nonce.size() != NONCE_SIZE) {
      throw new IllegalArgumentException("the AES-GCM nonce must be 12 bytes long");
    }
  }

  /**
   * Encrypts a secret with a passphrase.
   *
   * @param purpose additional authenticated data; decryption fails with a different purpose
   */
  public static PassphraseEncryptedSecret encrypt(
      Bytes secret, char[] passphrase, Bytes purpose, SecureRandom random) {
    return encrypt(secret, passphrase, purpose, random, COST);
  }

  static PassphraseEncryptedSecret encrypt(
      Bytes secret, char[] passphrase, Bytes purpose, SecureRandom random, int cost) {
    byte[] salt = new byte[SALT_SIZE];
    byte[] nonce = new byte[NONCE_SIZE];
    random.nextBytes(salt);
    random.nextBytes(nonce);
    var empty = new PassphraseEncryptedSecret(cost, Bytes.of(salt), Bytes.of(nonce), Bytes.EMPTY);
    try {
      var ciphertext = empty.run(true, secret, passphrase, purpose);
      return new PassphraseEncryptedSecret(cost, empty.salt, empty.nonce, ciphertext);
    } catch (InvalidCipherTextException impossible) {
      throw new AssertionError(impossible);
    }
  }

  /**
   * Decrypts the secret. Returns empty if the passphrase or the purpose is wrong, or if the
   * ciphertext was modified.
   */
  public Optional<Bytes> decrypt(char[] passphrase, Bytes purpose) {
    try {
      return Optional.of(run(false, sealed, passphrase, purpose));
    } catch (InvalidCipherTextException invalid) {
      return Optional.empty();
    }
  }

  private Bytes run(boolean encrypting, Bytes text, char[] passphrase, Bytes purpose)
      throws InvalidCipherTextException {
    byte[] password = new String(passphrase).getBytes(StandardCharsets.UTF_8);
    byte[] key = SCrypt.generate(password, salt.toArray(), cost, SCRYPT_BLOCK_SIZE, 1, KEY_SIZE);
    var cipher = GCMBlockCipher.newInstance(AESEngine.newInstance());
    cipher.init(
        encrypting,
        new AEADParameters(new KeyParameter(key), TAG_BITS, nonce.toArray(), purpose.toArray()));
    byte[] in = text.toArray();
    byte[] out = new byte[cipher.getOutputSize(in.length)];
    int length = cipher.processBytes(in, 0, in.length, out, 0);
    cipher.doFinal(out, length);
    return Bytes.of(out);
  }
}
