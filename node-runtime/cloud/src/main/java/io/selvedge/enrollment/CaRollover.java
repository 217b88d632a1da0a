// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.file.SecretFile;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the replacement of the CA for node certificates. The state is stored in the {@code
 * rollover} subdirectory of the authority directory. Each step ends with a single atomic file
 * change, and only after all nodes have completed the step.
 */
public record CaRollover(AuthorityDirectory authority) {
  private static final String NEXT_KEY = "next.key";
  private static final String NEXT_CERTIFICATE = "next.crt";
  private static final String PREVIOUS_CERTIFICATE = "previous.crt";

  /** The steps of a rollover, in order. */
  public enum RolloverStep {
    /** Nodes add the new CA to the CAs that they trust. */
    ADD,
    /** Nodes receive certificates from the new CA. */
    REISSUE,
    /** Nodes stop trusting the old CA. */
    DROP,
    /** No rollover is in progress. */
    NONE
  }

  public RolloverStep step() {
    if (has(PREVIOUS_CERTIFICATE)) {
      return RolloverStep.REISSUE;
    }
    if (has(NEXT_CERTIFICATE)) {
      return RolloverStep.ADD;
    }
    return Files.exists(directory()) ? RolloverStep.DROP : RolloverStep.NONE;
  }

  /**
   * Creates the new CA, unless a rollover is already in progress. The running authority performs
   * the remaining steps.
   */
  public void start(Instant now) throws IOException {
    try (var _ = authority.lock()) {
      if (step() == RolloverStep.NONE) {
        var next = CertificateAuthority.create(authority.fabric(), now, new SecureRandom());
        var created = SecretDirectory.begin(directory());
        created.put(NEXT_KEY, next.keyPem());
        created.put(NEXT_CERTIFICATE, next.certificatePem());
        created.finish();
      }
    }
  }

  /** Completes the current step and moves to the next one. */
  void advance() throws IOException {
    switch (step()) {
      case ADD ->
          AtomicFile.writeSecret(
              directory().resolve(PREVIOUS_CERTIFICATE), authority.issuer().certificatePem());
      case REISSUE -> {
        promoteNewCa();
        AtomicFile.delete(directory().resolve(PREVIOUS_CERTIFICATE));
      }
      case DROP -> {
        try (var files = Files.list(directory())) {
          for (var file : files.toList()) {
            AtomicFile.delete(file);
          }
        }
        AtomicFile.delete(directory());
      }
      case NONE -> {}
    }
  }

  /**
   * Replaces the authority's CA key and certificate files with those of the new CA, so that backups
   * include the new CA. Does nothing until the new CA has started to issue certificates.
   */
  void promoteNewCa() throws IOException {
    var next = unpromotedCa();
    if (next != null) {
      AtomicFile.writeSecret(authority.path().resolve(AuthorityDirectories.CA_KEY), next.keyPem());
      AtomicFile.writeSecret(
          authority.path().resolve(AuthorityDirectories.CA_CERTIFICATE), next.certificatePem());
      AtomicFile.delete(directory().resolve(NEXT_CERTIFICATE));
    }
  }

  /**
   * Returns the new CA if it already issues certificates but is still stored in the {@code
   * rollover} directory. Returns null otherwise.
   */
  @Nullable CertificateAuthority unpromotedCa() throws IOException {
    return has(PREVIOUS_CERTIFICATE) && has(NEXT_CERTIFICATE)
        ? CertificateAuthority.fromPem(text(NEXT_KEY), text(NEXT_CERTIFICATE))
        : null;
  }

  /**
   * Returns the CA certificates that nodes must trust in the current step. The issuing CA comes
   * first.
   */
  List<X509Certificate> trusted() throws IOException {
    var issuer = authority.issuer().certificate();
    return switch (step()) {
      case ADD -> List.of(issuer, Certificates.fromPem(text(NEXT_CERTIFICATE)));
      case REISSUE -> List.of(issuer, Certificates.fromPem(text(PREVIOUS_CERTIFICATE)));
      case DROP, NONE -> List.of(issuer);
    };
  }

  /**
   * Fails unless the authority's CAs match the CAs that the node with the given enrollment
   * directory trusts. They differ if a lost CA was recreated, or restored from before a rollover.
   * Nodes that received certificates from such a CA could no longer authenticate to the other
   * nodes.
   */
  public void requireTrustedBy(Path enrollmentDir) throws IOException {
    var own = TlsContexts.trusted(TlsStores.in(enrollmentDir));
    var trusted = trusted();
    if (!own.contains(trusted.getFirst())
        || (step() != RolloverStep.DROP && !trusted.containsAll(own))) {
      throw new IOException(
          ("the CAs in %s do not match the CAs that this node trusts; see"
                  + " the section about a lost CA in docs/how-to/back-up-and-restore.md")
              .formatted(authority.path()));
    }
  }

  /**
   * Returns whether a node has not yet completed the given step of the CA rollover. Progress is
   * tracked by key, so a node that gets new keys must complete the step again.
   */
  public boolean waitsFor(NodeGrant node, RolloverStep step) {
    return step != RolloverStep.NONE && !has(markerFile(node, step));
  }

  void markCompleted(NodeGrant node, RolloverStep step) throws IOException {
    if (step != RolloverStep.NONE) {
      AtomicFile.write(directory().resolve(markerFile(node, step)), node.name() + "\n");
    }
  }

  private static String markerFile(NodeGrant node, RolloverStep step) {
    return step + "." + node.recordKey().hex();
  }

  private boolean has(String file) {
    return Files.exists(directory().resolve(file));
  }

  private String text(String file) throws IOException {
    return SecretFile.text(directory().resolve(file));
  }

  private Path directory() {
    return authority.path().resolve("rollover");
  }
}
