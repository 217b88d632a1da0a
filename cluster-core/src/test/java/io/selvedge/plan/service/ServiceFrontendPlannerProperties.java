// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.gossip.TestRecords;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Tests that incremental changes to the frontend table produce the same result as a full rebuild.
 */
class ServiceFrontendPlannerProperties {
  @Property(tries = 60)
  void incrementalChangesMatchFullRebuild(@ForAll long seed) {
    var random = new SplittableRandom(seed);
    var fixture = new ServiceFixture();
    var incremental = new ServiceFrontendPlanner(fixture.services, fixture.locality());
    var table = all(incremental);
    for (int step = 0; step < 40; step++) {
      applyRandomChange(fixture, random);
      var change = incremental.next(fixture.services, fixture.locality());
      if (change == null) {
        table = all(incremental);
      } else {
        assertThat(table).containsAll(change.before().isEmpty() ? table : change.before());
        table.removeAll(new HashSet<>(change.before()));
        table.addAll(change.after());
      }
      assertThat(table)
          .isEqualTo(all(new ServiceFrontendPlanner(fixture.services, fixture.locality())));
    }
  }

  private static Set<ServiceFrontend> all(ServiceFrontendPlanner incremental) {
    var all = new HashSet<ServiceFrontend>();
    incremental.forEach(all::add);
    return all;
  }

  private static void applyRandomChange(ServiceFixture fixture, SplittableRandom random) {
    int node = ServiceFixture.NODES.get(random.nextInt(ServiceFixture.NODES.size()));
    int service = random.nextInt(4);
    switch (random.nextInt(8)) {
      case 0 ->
          fixture.link(
              node,
              List.of(FlapDampedLinkState.State.values()).get(random.nextInt(4)),
              random.nextInt(4));
      case 1 ->
          fixture.community(
              ServiceFixture.NODES.stream()
                  .filter(each -> each != 0 && random.nextInt(4) != 0)
                  .toArray(Integer[]::new));
      case 2 ->
          fixture.publish(
              node,
              new PeerLatencies(new TreeMap<>(Map.of(TestRecords.node(1), random.nextInt(4)))));
      case 3 -> fixture.putService(ServiceSpec.tombstone("shop", "s" + service));
      case 4, 5 ->
          fixture.claims(
              node,
              new LocalServicePods.Entry(
                  "shop/s" + service,
                  "till-" + node,
                  IpAddress.parse("10.244.%d.%d".formatted(node, 7 + random.nextInt(2))),
                  List.of(LocalServicePods.ReportedState.values()).get(random.nextInt(4)),
                  0,
                  false));
      default ->
          fixture.putService(
              ServiceFixture.service(
                  "s" + service,
                  service + 1,
                  random.nextBoolean() ? List.of() : List.of(ServiceSpec.TopologyLevel.values()),
                  random.nextInt(5) == 0,
                  ServiceFixture.NODES.stream()
                      .filter(_ -> random.nextInt(3) == 0)
                      .map(each ->
                          random.nextInt(4) == 0
                              ? new ServiceSpec.Pod(
                                  TestRecords.node(each),
                                  "host",
                                  IpAddress.parse("192.168.0." + each),
                                  ServiceSpec.PodAttributes.DEFAULT)
                              : ServiceFixture.pod(each)
                                  .withNode(random.nextInt(4) == 0 ? null : TestRecords.node(each)))
                      .toList()));
    }
  }
}
