// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.pki;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's TLS private key and certificate, and the CA certificate that it trusts. Exports them as
 * PKCS#12 stores (RFC 7292), whose password must come from {@link #password}.
 */
public record TlsIdentity(
    PrivateKey privateKey, X509Certificate certificate, X509Certificate authority) {
  private static final int PASSWORD_BYTES = 16;

  static {
    // Key derivation is slow in order to protect guessable passwords. The passwords of these
    // stores have 128 random bits, so the JDK's 10,000 iterations would only delay each start.
    // The JDK offers these settings only as properties, and reads them when it writes a store.
    for (var use : List.of("keyPbe", "certPbe", "mac")) {
      System.setProperty("keystore.pkcs12." + use + "IterationCount", "1");
    }
  }

  /**
   * Returns a PKCS#12 key store with the private key and certificate chain under the alias {@code
   * node}.
   */
  public byte[] keyStore(String password) {
    char[] secret = password.toCharArray();
    return store(
        secret,
        store ->
            store.setKeyEntry(
                "node", privateKey, secret, new Certificate[] {certificate, authority}));
  }

  /** Returns a PKCS#12 trust store with the CA certificate under the alias {@code ca}. */
  public byte[] trustStore(String password) {
    return store(password.toCharArray(), store -> store.setCertificateEntry("ca", authority));
  }

  /**
   * Returns a PKCS#12 trust store with the CA certificate and a second CA certificate, for use
   * during CA rotation.
   */
  public byte[] trustStore(String password, X509Certificate second) {
    return store(
        password.toCharArray(),
        store -> {
          store.setCertificateEntry("ca", authority);
          store.setCertificateEntry("second", second);
        });
  }

  public static String password(SecureRandom random) {
    byte[] bytes = new byte[PASSWORD_BYTES];
    random.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  @Override
  public String toString() {
    return "TlsIdentity[" + certificate.getSubjectX500Principal() + "]";
  }

  private interface KeyStorePopulator {
    void addTo(KeyStore store) throws GeneralSecurityException;
  }

  private static byte[] store(char[] password, KeyStorePopulator content) {
    try {
      var store = KeyStore.getInstance("PKCS12");
      char @Nullable [] none = null;
      store.load(null, none);
      content.addTo(store);
      var out = new ByteArrayOutputStream();
      store.store(out, password);
      return out.toByteArray();
    } catch (GeneralSecurityException | IOException impossible) {
      throw new IllegalStateException("cannot write a PKCS#12 store", impossible);
    }
  }
}
