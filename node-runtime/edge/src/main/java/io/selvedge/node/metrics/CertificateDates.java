// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import io.selvedge.membership.TlsStores;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the validity periods of a node's certificates. The key store is read on the first
 * request and again only when the file changes, because opening it takes tens of milliseconds on an
 * edge node. Thread-safe.
 */
public final class CertificateDates {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateDates.class);

  private final Path enrollment;
  private @Nullable FileTime modifiedAt;
  private SortedMap<String, Validity> cached = new TreeMap<>();

  /** The start and the end of a certificate's validity period. */
  record Validity(Instant issued, Instant expires) {
    private static Validity of(Certificate certificate) {
      var dated = (X509Certificate) certificate;
      return new Validity(dated.getNotBefore().toInstant(), dated.getNotAfter().toInstant());
    }
  }

  public CertificateDates(Path enrollment) {
    this.enrollment = enrollment;
  }

  /**
   * Returns the validity periods under the keys {@code node} and {@code authority}, or an empty map
   * if the key store cannot be read.
   */
  synchronized SortedMap<String, Validity> current() {
    try {
      var stores = TlsStores.in(enrollment);
      var latest = Files.getLastModifiedTime(stores.keyStore());
      if (!latest.equals(modifiedAt)) {
        cached = read(stores);
        modifiedAt = latest;
      }
      return cached;
    } catch (IOException | GeneralSecurityException unreadable) {
      LOG.debug("failed to read the validity periods of the certificates", unreadable);
      return new TreeMap<>();
    }
  }

  /** Reads the dates of both certificates from the chain in the key store. */
  private static SortedMap<String, Validity> read(TlsStores stores)
      throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance(stores.keyStore().toFile(), stores.password().toCharArray());
    var dates = new TreeMap<String, Validity>();
    for (var alias : Collections.list(store.aliases())) {
      var chain = store.getCertificateChain(alias);
      if (chain != null && chain.length == 2) {
        dates.put("node", Validity.of(chain[0]));
        dates.put("authority", Validity.of(chain[1]));
      }
    }
    return dates;
  }
}
