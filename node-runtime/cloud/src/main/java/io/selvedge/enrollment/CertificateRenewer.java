// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.EmbeddedAuthority;
import io.selvedge.node.renewal.CertificateRenewal;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Renews node certificates when their {@link CertificateLifetime} or a {@link CaRollover} requires
 * it. A new certificate is saved only after the node has confirmed its receipt, so an unconfirmed
 * renewal is retried in a later round. Not thread-safe; blocks while it waits for nodes.
 */
public final class CertificateRenewer {
  /**
   * The maximum number of renewals per round. Each renewal costs several signature operations on
   * both nodes.
   */
  private static final int MAX_RENEWALS_PER_ROUND = 32;

  private final AuthorityDirectory authority;
  private final CaRollover rollover;
  private final CertificateLifetime lifetime;
  private final EmbeddedAuthority.RenewalSender sender;
  private final Path enrollmentDir;
  private final Map<RecordPublicKey, Instant> expiries = new HashMap<>();
  private boolean caVerified;
  private boolean idle;

  /**
   * Creates a renewer.
   *
   * @param enrollmentDir the enrollment directory of the local node
   */
  public CertificateRenewer(
      AuthorityDirectory authority,
      CertificateLifetime lifetime,
      EmbeddedAuthority.RenewalSender sender,
      Path enrollmentDir) {
    this.authority = authority;
    this.rollover = new CaRollover(authority);
    this.lifetime = lifetime;
    this.sender = sender;
    this.enrollmentDir = enrollmentDir;
  }

  /**
   * Renews the due certificates of reachable nodes, and advances a CA rollover if all nodes have
   * completed its current step.
   *
   * @param granted supplies the current grants of all nodes in the fabric
   * @return the responses of the nodes that rejected their renewal, by node name
   */
  public SortedMap<String, String> renewDue(
      Supplier<List<NodeGrant>> granted, Predicate<String> isReachable, Instant now)
      throws IOException {
    rollover.promoteNewCa();
    var step = rollover.step();
    var due = new ArrayList<NodeGrant>();
    for (var node : granted.get()) {
      if (isReachable.test(node.name())
          && (rollover.waitsFor(node, step)
              || lifetime.isRenewalDue(expiry(node), node.recordKey().hashCode(), now))) {
        due.add(node);
      }
    }
    idle = due.isEmpty() && step == CaRollover.RolloverStep.NONE;
    if (!caVerified || !due.isEmpty()) {
      rollover.requireTrustedBy(enrollmentDir);
      caVerified = true;
    }
    Collections.shuffle(due); // A round renews a limited number of nodes. Shuffle, so that the
    // same unresponsive nodes do not fill every round.
    var rejections =
        due.isEmpty()
            ? new TreeMap<String, String>()
            : renew(due.subList(0, Math.min(due.size(), MAX_RENEWALS_PER_ROUND)), step, now);
    if (step != CaRollover.RolloverStep.NONE) {
      var all = granted.get();
      if (!all.isEmpty() && all.stream().noneMatch(node -> rollover.waitsFor(node, step))) {
        rollover.advance();
      }
    }
    return rejections;
  }

  /** Returns whether the last round had nothing to do. */
  public boolean isIdle() {
    return idle;
  }

  private record PendingRenewal(
      NodeGrant node,
      X509Certificate certificate,
      String receipt,
      CompletableFuture<String> answer) {}

  private SortedMap<String, String> renew(
      List<NodeGrant> nodes, CaRollover.RolloverStep step, Instant now) throws IOException {
    var trusted = rollover.trusted();

    var all = new ArrayList<PendingRenewal>();
    for (var node : nodes) {
      var certificate =
          authority.issue(node, new CertificateAuthority.Validity(now, lifetime.expiryFrom(now)));
      var line =
          new CertificateRenewal(certificate, trusted).line(authority.signer(), authority.issuer());
      all.add(
          new PendingRenewal(
              node,
              certificate,
              CertificateRenewal.receipt(line),
              sender
                  .deliver(node.fabricAddress(), line)
                  .exceptionally(_ -> "")
                  .toCompletableFuture()));
    }
    var rejections = new TreeMap<String, String>();
    for (var sent : all) {
      var answer = sent.answer().join();
      if (answer.equals(sent.receipt())) {
        authority.saveCertificate(sent.node().name(), sent.certificate());
        expiries.remove(sent.node().recordKey());
        rollover.markCompleted(sent.node(), step);
      } else if (!answer.isEmpty()) {
        rejections.put(sent.node().name(), "%.200s".formatted(answer).replaceAll("[^ -~]", "?"));
      }
    }
    return rejections;
  }

  private Instant expiry(NodeGrant node) throws IOException {
    var expiry = expiries.get(node.recordKey());
    if (expiry == null) {
      expiry =
          authority
              .certificateOf(node.name())
              .filter(stored -> IkeKeys.ikeKey(stored.getPublicKey()).equals(node.ikeKey()))
              .map(stored -> stored.getNotAfter().toInstant())
              .orElse(Certificates.NO_EXPIRY);
      expiries.put(node.recordKey(), expiry);
    }
    return expiry;
  }
}
