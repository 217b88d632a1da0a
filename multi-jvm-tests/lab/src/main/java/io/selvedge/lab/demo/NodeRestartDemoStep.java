// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.NodeStatusReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The demo step that kills and restarts a node's JVM while pings are running. It verifies that no
 * ping is lost and that the node adopts its existing tunnels without changing anything.
 */
record NodeRestartDemoStep(String node) implements DemoStep {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Override
  public String name() {
    return "killing and restarting the JVM of " + node + " does not disrupt traffic";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var before = saIds(lab);
    var pingers = context.ping(PingStream.of(lab, context.pairs().allowed()));
    Await.sleep(Duration.ofSeconds(1));
    lab.process(node).kill();
    if (lab.status(node) != null) {
      throw new LabException(node + " still responds after its JVM was killed");
    }
    Await.sleep(Duration.ofSeconds(1));
    long started = System.nanoTime();
    lab.process(node).start();
    boolean recovered = Await.until(TIMEOUT, () -> lab.unhealthyNodes().isEmpty());
    double seconds = (System.nanoTime() - started) / 1e9;
    Await.sleep(Duration.ofSeconds(2));
    // Probes can show that the node is healthy before it has read its existing IKE SAs.
    Await.until(TIMEOUT, () -> !lab.requireStatus(node).tunnels().isEmpty());
    var after = saIds(lab);
    var reports = context.stopAndRequireNoLoss(pingers);
    if (!recovered) {
      throw new LabException(
          "some nodes are still unhealthy after the restart: " + lab.unhealthyNodes());
    }
    if (!before.equals(after)) {
      throw new LabException("the IPsec SA ids changed from %s to %s".formatted(before, after));
    }
    requireNoOperations(lab.requireStatus(node));
    return ("healthy again after %.1f s; %d pings, none lost; no IPsec SA was"
            + " renegotiated and no host configuration changed")
        .formatted(seconds, DemoContext.totalSent(reports));
  }

  /** Returns the IPsec SA ids of the node's tunnels, as reported by both ends. */
  private Map<String, String> saIds(Lab lab) {
    var saIds = new TreeMap<String, String>();
    for (var other : lab.topology().nodes()) {
      for (var tunnel : lab.requireStatus(other.name()).tunnels()) {
        if (other.name().equals(node) || tunnel.peer().equals(node)) {
          saIds.put(other.name() + "-" + tunnel.peer(), tunnel.ids());
        }
      }
    }
    return saIds;
  }

  private void requireNoOperations(NodeStatusReply status) {
    List<String> changes = new ArrayList<>();
    status
        .operations()
        .forEach((driver, operations) -> {
          if (operations.count() != 0) {
            changes.add(
                "%s: %d operations, last cause '%s'"
                    .formatted(driver, operations.count(), operations.lastCause()));
          }
        });
    if (!changes.isEmpty() || status.operations().isEmpty()) {
      throw new LabException(
          "expected all driver operation counters to be 0 after the restart, but got: " + changes);
    }
  }
}
