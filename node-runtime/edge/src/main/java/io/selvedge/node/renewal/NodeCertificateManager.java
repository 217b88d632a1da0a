// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.renewal;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Manages a node's certificate. Installs each {@link CertificateRenewal} in the enrollment
 * directory, and raises a fault when the certificate has expired. Thread-safe.
 */
public final class NodeCertificateManager {
  /**
   * The name of the PEM copy of the certificate, which is written at each renewal because opening
   * the key stores is slow on an edge node.
   */
  public static final String FILE = "node.crt";

  private static final String COMPONENT = "certificate";

  /**
   * The maximum interval between two checks of the certificate's expiry. A single timer for the
   * expiry time is not enough, because the host's clock may be changed.
   */
  private static final Duration MAX_CHECK_INTERVAL = Duration.ofHours(1);

  private final Path enrollment;
  private final Predicate<RecordPublicKey> isAuthority;
  private final ActiveProblems problems;
  private CompletableFuture<Void> nextCheck = new CompletableFuture<>();

  public NodeCertificateManager(
      Path enrollment, Predicate<RecordPublicKey> isAuthority, ActiveProblems problems) {
    this.enrollment = enrollment;
    this.isAuthority = isAuthority;
    this.problems = problems;
  }

  /**
   * Verifies and installs a renewal. Returns the {@linkplain CertificateRenewal#receipt receipt},
   * or an error message if the renewal was rejected.
   */
  public synchronized String install(String line) {
    try {
      write(CertificateRenewal.read(line, isAuthority, this::trustedCas));
      checkExpiry();
      return CertificateRenewal.receipt(line);
    } catch (IOException | UncheckedIOException | IllegalArgumentException rejected) {
      return "the node rejected the renewed certificate: " + rejected.getMessage();
    }
  }

  /**
   * Writes the trust store, the key store and the PEM copy. A crash between two writes is harmless,
   * because no step of a CA rollover changes both the trusted CAs and the issuer.
   */
  private void write(CertificateRenewal renewal) throws IOException {
    var keys = IkeKeys.fromPem(SecretFile.text(enrollment.resolve("ike.key")));
    if (!IkeKeys.ikeKey(renewal.certificate().getPublicKey()).equals(keys.ikeKey())) {
      throw new IllegalArgumentException("the certificate is not for this node's key");
    }
    var stores = TlsStores.in(enrollment);
    var password = stores.password();
    var trusted = renewal.trusted();
    var identity = new TlsIdentity(keys.privateKey(), renewal.certificate(), trusted.getFirst());
    AtomicFile.writeSecret(
        stores.trustStore(),
        trusted.size() == 1
            ? identity.trustStore(password)
            : identity.trustStore(password, trusted.getLast()));
    AtomicFile.writeSecret(stores.keyStore(), identity.keyStore(password));
    AtomicFile.writeSecret(enrollment.resolve(FILE), Certificates.toPem(renewal.certificate()));
  }

  /**
   * Checks now whether the certificate has expired, and schedules the next check for its expiry or
   * within an hour.
   */
  public synchronized void checkExpiry() {
    nextCheck.cancel(false);
    var file = enrollment.resolve(FILE);
    if (Files.notExists(file)) {
      return;
    }
    var delay = MAX_CHECK_INTERVAL;
    try {
      var expiresAt = Certificates.fromPem(SecretFile.text(file)).getNotAfter().toInstant();
      var left = Duration.between(Instant.now(), expiresAt);
      if (left.isPositive()) {
        problems.clear(COMPONENT);
        delay = left.compareTo(delay) < 0 ? left : delay;
      } else {
        problems.set(
            COMPONENT,
            Problem.error(
                    "this node's certificate expired at " + expiresAt,
                    "check this host's clock and its connection to the authority")
                .withDetails(
                    "tunnels are not affected, and the authority renews it when it reaches the"
                        + " node"));
      }
    } catch (IOException | IllegalArgumentException damaged) {
      problems.set(
          COMPONENT,
          Problem.error(
                  "cannot read the certificate " + file.getFileName(),
                  "run: mv %s %<s.damaged"
                      .formatted(TextFormatting.shellWord(file.toAbsolutePath())))
              .withDetails(TextFormatting.message(damaged)));
    }
    nextCheck =
        CompletableFuture.runAsync(
            this::checkExpiry,
            CompletableFuture.delayedExecutor(delay.toMillis() + 1, TimeUnit.MILLISECONDS));
  }

  private Set<X509Certificate> trustedCas() {
    try {
      return TlsContexts.trusted(TlsStores.in(enrollment));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
