// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Pinger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The demo step that reconnects the cloud, restores the manifests, and verifies that cloud and edge
 * pods can communicate again within five seconds.
 */
record CloudRecoveryDemoStep() implements DemoStep {
  private static final Duration MAX_RECOVERY_TIME = Duration.ofSeconds(5);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @Override
  public String name() {
    return "cloud connectivity recovers within 5 s";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var flows = new ArrayList<PingStream>();
    for (var cloud : context.pairs().cloudNodes()) {
      for (var edge : context.pairs().edges()) {
        var cloudPod = PingStream.firstPod(lab, cloud);
        var edgePod = PingStream.firstPod(lab, edge);
        flows.add(PingStream.betweenPods(lab, cloudPod, edgePod));
        flows.add(PingStream.betweenPods(lab, edgePod, cloudPod));
      }
    }
    lab.restoreIntentSource();
    var pingers = context.ping(flows);
    long healedAt = System.nanoTime();
    lab.healAll();
    boolean recovered = Await.until(TIMEOUT, () -> unresponsive(pingers, flows).isEmpty());
    double seconds = (System.nanoTime() - healedAt) / 1e9;
    var unresponsive = unresponsive(pingers, flows);
    Pinger.stop(pingers);
    if (!recovered || seconds > MAX_RECOVERY_TIME.toSeconds()) {
      throw new LabException(
          "%.1f s after reconnecting the cloud: %s"
              .formatted(
                  seconds,
                  unresponsive.isEmpty()
                      ? "all flows recovered, but later than the limit"
                      : "no ping replies on " + unresponsive));
    }
    if (!lab.awaitHealthy(TIMEOUT)) {
      throw new LabException(
          "the pods respond, but some nodes are still unhealthy: " + lab.unhealthyNodes());
    }
    return "all %d ping flows between cloud and edge pods recovered %.1f s after reconnecting"
        .formatted(flows.size(), seconds);
  }

  private static List<String> unresponsive(List<Pinger> pingers, List<PingStream> flows) {
    var names = new ArrayList<String>();
    for (int i = 0; i < pingers.size(); i++) {
      if (!pingers.get(i).answeredAfter(0)) {
        names.add(flows.get(i).name());
      }
    }
    return names;
  }
}
