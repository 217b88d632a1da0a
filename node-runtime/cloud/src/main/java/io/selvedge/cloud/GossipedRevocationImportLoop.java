// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adopts the prepared revocations that arrive by gossip. Runs until interrupted. */
record GossipedRevocationImportLoop(
    NodeEnrollmentAdmin enrollment, Supplier<TrustedFabricView> view) implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(GossipedRevocationImportLoop.class);
  private static final FailureReporter FAILURE =
      new FailureReporter("revocations", "check that the disk is writable and has free space");
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

  @Override
  public void run() {
    List<?> checked = List.of();
    try {
      while (true) {
        try {
          var current = view.get();
          var records = current.stored(new ReplicationScope.Fabric());
          if (!records.equals(checked)) {
            enrollment
                .adoptRevocations(current)
                .forEach(node -> LOG.info("adopted the prepared revocation of {}", node));
          }
          checked = records;
          FAILURE.clear();
          Thread.sleep(INTERVAL);
        } catch (IOException | RuntimeException failed) {
          FAILURE.occurred("failed to adopt a prepared revocation", failed);
          Thread.sleep(RETRY_DELAY);
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
