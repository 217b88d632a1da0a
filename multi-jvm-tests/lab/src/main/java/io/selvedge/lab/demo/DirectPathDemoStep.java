// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.PingReport;
import io.selvedge.plan.HostNetworkSettings;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The demo step that unblocks the direct paths between edge nodes while pings are running, and
 * verifies that traffic moves from the relay to direct tunnels without loss.
 */
record DirectPathDemoStep() implements DemoStep {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Override
  public String name() {
    return "traffic moves to direct tunnels without packet loss";
  }

  @Override
  public String run(DemoContext context) {
    var pingers = context.ping(PingStream.of(context.lab(), context.pairs().allowed()));
    Await.sleep(Duration.ofSeconds(1));
    long healedAt = System.nanoTime();
    context.lab().healAll();
    boolean direct = Await.until(TIMEOUT, () -> TunnelPathTypeReader.notDirect(context).isEmpty());
    double seconds = (System.nanoTime() - healedAt) / 1e9;
    Await.sleep(Duration.ofSeconds(2));
    var notDirect = TunnelPathTypeReader.notDirect(context);
    var reports = context.stopAndRequireNoLoss(pingers);
    if (!direct || !notDirect.isEmpty()) {
      throw new LabException(
          "some tunnels are still not direct after %.0f s: %s".formatted(seconds, notDirect));
    }
    requireTtlChange(context, reports);
    context.progress().printRaw(context.lab().snapshot().table());
    return ("%d direct tunnels in use %.1f s after unblocking; %d pings, none lost,"
            + " longest gap %d ms")
        .formatted(
            context.pairs().direct().size(),
            seconds,
            DemoContext.totalSent(reports),
            DemoContext.longestGap(reports));
  }

  /**
   * Confirms the direct paths independently of the nodes' status. Bypassing the relay removes one
   * hop between the fabric addresses, which changes the TTL. Pods never see that hop, so their
   * routes are checked.
   */
  private static void requireTtlChange(DemoContext context, List<PingReport> reports) {
    Set<String> direct = new HashSet<>();
    for (var pair : context.pairs().direct()) {
      direct.add(PingStream.betweenFabricAddresses(context.lab(), pair.b(), pair.a()).name());
      var pod = context.lab().podAddress(PingStream.firstPod(context.lab(), pair.b()));
      var route = context.lab().netns(pair.a()).runOrThrow("ip", "route", "get", pod);
      if (!route.contains(HostNetworkSettings.DIRECT_DEVICE)) {
        throw new LabException(
            "the pods of %s do not use the direct tunnel: %s".formatted(pair, route));
      }
    }
    var unchanged =
        reports.stream()
            .filter(report -> direct.contains(report.flow()) && report.ttlChanges().isEmpty())
            .map(PingReport::flow)
            .toList();
    if (!unchanged.isEmpty()) {
      throw new LabException(
          "these flows are reported as direct, but their TTL never"
              + " changed, so they may still use the relay: "
              + unchanged);
    }
  }
}
