// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.file.SecretFile;
import io.selvedge.pki.TlsIdentity;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;

/** The PKCS#12 key store and trust store in a node's enrollment directory, and their password. */
public record TlsStores(Path keyStore, Path trustStore, String password) {
  private static final String KEY_STORE = "node.p12";
  private static final String TRUST_STORE = "ca.p12";
  private static final String PASSWORD = "store.password";

  /**
   * Returns the stores in the given enrollment directory.
   *
   * @throws IOException if the key store is not private to its owner or the password cannot be read
   */
  public static TlsStores in(Path enrollmentDir) throws IOException {
    var keyStore = enrollmentDir.resolve(KEY_STORE);
    SecretFile.requirePrivate(keyStore);
    return new TlsStores(
        keyStore,
        enrollmentDir.resolve(TRUST_STORE),
        SecretFile.text(enrollmentDir.resolve(PASSWORD)));
  }

  /**
   * Writes an identity to the enrollment directory with a new random password. Only the owner can
   * read the files.
   */
  public static TlsStores write(Path enrollmentDir, TlsIdentity identity, SecureRandom random)
      throws IOException {
    var password = TlsIdentity.password(random);
    write(enrollmentDir.resolve(PASSWORD), (password + "\n").getBytes(StandardCharsets.US_ASCII));
    write(enrollmentDir.resolve(KEY_STORE), identity.keyStore(password));
    write(enrollmentDir.resolve(TRUST_STORE), identity.trustStore(password));
    return in(enrollmentDir);
  }

  @Override
  public String toString() {
    return "TlsStores[" + keyStore + ", " + trustStore + "]";
  }

  private static void write(Path file, byte[] bytes) throws IOException {
    try (var out = Channels.newOutputStream(SecretFile.create(file))) {
      out.write(bytes);
    }
  }
}
