// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.NetworkPartition;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The demo step that disconnects the cloud and makes the manifests unavailable. It verifies that
 * edge nodes keep communicating and that their tunnels do not change.
 */
record CloudOutageDemoStep(Duration duration) implements DemoStep {
  @Override
  public String name() {
    return "edges keep communicating during a cloud outage";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var edgePairs = context.pairs().direct();
    var detector = new TunnelChangeDetector(lab, edgePairs);
    var pingers = context.ping(PingStream.of(lab, edgePairs));
    lab.disableIntentSource();
    context.pairs().cloudSites().forEach(site -> lab.cut(NetworkPartition.of(site, null)));
    long end = System.nanoTime() + duration.toNanos();
    while (System.nanoTime() < end) {
      Await.sleep(Duration.ofMillis(500));
      detector.poll();
    }
    var edgesReachingCloud = edgesReachingCloud(context);
    detector.poll();
    var reports = context.stopAndRequireNoLoss(pingers);
    if (!edgesReachingCloud.isEmpty()) {
      throw new LabException(
          "the cloud was not disconnected; it is still reachable from " + edgesReachingCloud);
    }
    detector.check();
    return ("%d s without the cloud and the manifests: %d pings between edges, none"
            + " lost; no IPsec SA was renegotiated; %s; JVM memory: %s")
        .formatted(
            duration.toSeconds(),
            DemoContext.totalSent(reports),
            detector.summary(),
            memory(context));
  }

  private static List<String> edgesReachingCloud(DemoContext context) {
    var lab = context.lab();
    var cloud = lab.podAddress(PingStream.firstPod(lab, context.pairs().cloudNodes().getFirst()));
    return context.pairs().edges().stream()
        .filter(edge -> {
          var pod = lab.netns(PingStream.firstPod(lab, edge));
          return pod.run("ping", "-n", "-c", "1", "-W", "0.5", cloud).code() == 0;
        })
        .toList();
  }

  private static String memory(DemoContext context) {
    return context.lab().topology().nodes().stream()
        .map(node ->
            "%s %d MiB".formatted(node.name(), context.lab().process(node.name()).residentMiB()))
        .collect(Collectors.joining(", "));
  }
}
