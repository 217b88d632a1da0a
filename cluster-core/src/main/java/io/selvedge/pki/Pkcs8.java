// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.pki;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;

/**
 * Converts private keys to and from unencrypted PKCS#8 PEM text, a format that strongSwan's charon
 * daemon also reads.
 */
final class Pkcs8 {
  private Pkcs8() {}

  static String toPem(PrivateKey key) {
    return Pem.PRIVATE_KEY.encode(key.getEncoded());
  }

  /** Parses a PEM-encoded private key, which must use the given algorithm. */
  static PrivateKey fromPem(String pem, String algorithm) {
    try {
      var der = new PKCS8EncodedKeySpec(Pem.PRIVATE_KEY.decode(pem));
      return KeyFactory.getInstance(algorithm).generatePrivate(der);
    } catch (GeneralSecurityException | IllegalArgumentException malformed) {
      throw new IllegalArgumentException(
          "not a PKCS#8 %s key: %s".formatted(algorithm, malformed.getMessage()), malformed);
    }
  }
}
