// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Pinger;
import io.selvedge.sim.link.LinkProfile;
import java.time.Duration;
import java.util.List;

/** Gives the site of an edge a poor mobile link, and checks that the edge keeps its tunnels. */
record PoorLinkDemoStep() implements DemoStep {
  private static final String PROFILE = "poor-4g";
  private static final int SECONDS = 15;

  @Override
  public String name() {
    return "an edge stays healthy on a poor mobile link";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var pairs = context.pairs();
    var edge = pairs.edges().getFirst();
    var cloud = pairs.cloudNodes().getFirst();
    var site = lab.topology().site(lab.topology().node(edge).site());
    Await.require(
        Duration.ofMinutes(1), edge + " is not healthy", () -> lab.requireStatus(edge).isHealthy());
    var before = tunnels(context, edge);
    lab.links().shape(site.name(), LinkProfile.parse(PROFILE));
    try {
      var pingers = context.ping(List.of(PingStream.betweenFabricAddresses(lab, edge, cloud)));
      for (int second = 0; second < SECONDS; second++) {
        Await.sleep(Duration.ofSeconds(1));
        var now = tunnels(context, edge);
        if (!now.equals(before)) {
          throw new LabException(
              "the tunnels of %s changed from %s to %s".formatted(edge, before, now));
        }
      }
      var report = Pinger.stop(pingers).getFirst();
      if (2 * report.lost() >= report.sent()) {
        throw new LabException("far more pings were lost than the link drops: " + report);
      }
      return "with the profile %s, %d of %d pings were lost; all tunnels of %s stayed healthy on their paths"
          .formatted(PROFILE, report.lost(), report.sent(), edge);
    } finally {
      lab.links().shape(site.name(), site.link());
    }
  }

  private static List<String> tunnels(DemoContext context, String node) {
    return context.lab().requireStatus(node).tunnels().stream()
        .map(each -> String.join(" ", each.peer(), each.path(), each.health(), each.ids()))
        .toList();
  }
}
