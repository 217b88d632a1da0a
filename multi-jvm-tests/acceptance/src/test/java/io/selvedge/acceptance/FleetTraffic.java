// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.selvedge.lab.Lab;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProgressPrinter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Lets each pod of a ring ping and connect to the next one, and resolve a name, continuously. */
final class FleetTraffic implements AutoCloseable {
  private final List<Pinger> pingers = new ArrayList<>();
  private final Map<String, DnsGapMeter> resolvers = new TreeMap<>();
  private final ConnectionMeter connections;

  FleetTraffic(Lab lab, List<String> pods) {
    this(lab, pods, pods);
  }

  /** Resolves names only in some pods, because another CNI plugin's pods use the cluster's DNS. */
  FleetTraffic(Lab lab, List<String> pods, List<String> resolving) {
    var pairs = new HashMap<String, String>();
    for (var pod : pods) {
      var next = pods.get((pods.indexOf(pod) + 1) % pods.size());
      pairs.put(pod, next);
      pingers.add(Pinger.start(pod + "->" + next, lab.netns(pod), null, lab.podAddress(next)));
    }
    resolving.forEach(pod -> resolvers.put(pod, new DnsGapMeter(lab.netns(pod))));
    connections = new ConnectionMeter(lab, pairs);
  }

  /** Stops the traffic, and asserts that no ping, connection or lookup has failed. */
  void assertUninterrupted(ProgressPrinter progress) throws InterruptedException {
    var pings = Pinger.stop(pingers);
    var failures = connections.stop();
    var lookups = new TreeMap<String, DnsGapMeter.Result>();
    resolvers.forEach((pod, resolver) -> lookups.put(pod, resolver.stop()));
    progress.print(
        "FIGURE %s; %d connections, %d failed; %s"
            .formatted(pings, connections.count(), failures.size(), lookups));
    assertSoftly(softly -> {
      pings.forEach(report -> softly.assertThat(report.lostAt()).as("%s", report).isEmpty());
      softly.assertThat(connections.count()).isGreaterThan(pingers.size());
      softly.assertThat(failures).isEmpty();
      lookups.forEach((pod, result) -> {
        softly.assertThat(result.lookups()).as("lookups of " + pod).isPositive();
        softly.assertThat(result.failed()).as("failed lookups of " + pod).isZero();
      });
    });
  }

  @Override
  public void close() {
    pingers.forEach(Pinger::close);
    connections.close();
    resolvers.values().forEach(DnsGapMeter::close);
  }
}
