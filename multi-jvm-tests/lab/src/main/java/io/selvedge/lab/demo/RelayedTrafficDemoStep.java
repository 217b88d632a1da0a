// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.RelayPacketCapture;
import java.time.Duration;

/**
 * The demo step that prints the tunnels and verifies that edge nodes reach each other through the
 * relay, which cannot read their pods' traffic.
 */
record RelayedTrafficDemoStep() implements DemoStep {
  @Override
  public String name() {
    return "edges reach each other through the relay";
  }

  @Override
  public String run(DemoContext context) {
    context.progress().printRaw(context.lab().snapshot().table());
    var pingers = context.ping(PingStream.of(context.lab(), context.pairs().direct()));
    Await.sleep(Duration.ofSeconds(1));
    var reports = context.stopAndRequireNoLoss(pingers);
    requireUnreadable(context.lab(), context.pairs().direct().getFirst());
    return "pinged pod and fabric addresses of %s through the relay: %d pings, none lost; a capture on the connector does not contain the pods' data"
        .formatted(context.pairs().direct(), DemoContext.totalSent(reports));
  }

  private static void requireUnreadable(Lab lab, DemoNodePairs.Pair pair) {
    var connectors =
        lab.fabric().members().keySet().stream()
            .filter(node -> !lab.fabric().member(node).isEdge())
            .toList();
    try (var capture = new RelayPacketCapture(lab, connectors)) {
      if (!capture.sees(
          "between-nodes", lab.netns(pair.a()), lab.fabric().member(pair.b()).fabricAddress())) {
        throw new LabException("the capture on the connector missed a ping between two nodes");
      }
      if (capture.sees(
          "between-pods",
          lab.netns(PingStream.firstPod(lab, pair.a())),
          lab.podAddress(PingStream.firstPod(lab, pair.b())))) {
        throw new LabException("the connector can read the traffic between the pods of " + pair);
      }
    }
  }
}
