// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.enrollment.CertificateRenewer;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.node.EmbeddedAuthority;
import io.selvedge.plan.ConnectorRanker;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Periodically runs a {@link CertificateRenewer} to renew node certificates, and reports its
 * failures as faults. Runs until interrupted.
 */
record CertificateRenewalLoop(
    CertificateRenewer renewer, EmbeddedAuthority.AuthorityDependencies host) implements Runnable {
  private static final String FAULT_KEY = "renewal";
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final long IDLE_MILLIS_PER_NODE = 10;

  /**
   * The maximum time since a node's last response for which a certificate renewal is still
   * attempted. Other nodes are skipped, because a connection to an unreachable node takes a long
   * time to fail.
   */
  private static final Duration MAX_LAST_SEEN_AGE = Duration.ofSeconds(30);

  @Override
  public void run() {
    try {
      while (true) {
        // Each round examines all nodes, and a renewal is never urgent.
        int nodes = renewer.isIdle() ? host.view().get().grants().size() : 0;
        Thread.sleep(INTERVAL.plusMillis(IDLE_MILLIS_PER_NODE * nodes));
        round();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void round() {
    var now = Instant.now();
    var seen = host.lastSeen().get();
    var settings = host.view().get().fabricSettings();
    boolean probesAll =
        host.identity().grant().isConnector()
            && settings != null
            && settings.connectors().size() <= ConnectorRanker.PER_EDGE;
    try {
      var rejections =
          renewer.renewDue(this::grants, node -> isReachable(probesAll, seen.get(node), now), now);
      if (rejections.isEmpty()) {
        host.problems().clear(FAULT_KEY);
      } else {
        host.problems()
            .set(
                FAULT_KEY,
                Problem.error(
                    "failed to renew the certificate of %s: %s"
                        .formatted(rejections.firstKey(), rejections.get(rejections.firstKey()))));
      }
    } catch (IOException | RuntimeException failed) {
      host.problems()
          .set(FAULT_KEY, Problem.error("failed to renew certificates: " + failed.getMessage()));
    }
  }

  /**
   * Returns whether to attempt a renewal. Only a connector that has tunnels to all nodes receives
   * regular responses. Any other cloud node assumes that every node is reachable, because it may
   * not have queried a node since the node came back online.
   */
  static boolean isReachable(boolean probesAll, @Nullable Instant lastSeen, Instant now) {
    return !probesAll || (lastSeen != null && lastSeen.isAfter(now.minus(MAX_LAST_SEEN_AGE)));
  }

  private List<NodeGrant> grants() {
    return host.view().get().nodeGrants().toList();
  }
}
