// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.REMOTES;
import static io.selvedge.plan.service.GlobalServiceFixture.headless;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.testing.TestCluster;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.constraints.StringLength;

class GlobalServiceProperties {
  @Property(tries = 25)
  void incrementalResultsEqualFullResults(
      @ForAll @Size(min = 10, max = 25) List<@IntRange(max = 9_999) Integer> steps) {
    var set = new GlobalServiceFixture();
    set.put(service("shop", DerivedServiceNames.nearest("till"), "10.96.0.9"));
    set.put(service("shop", DerivedServiceNames.inCluster("till", "suzhou"), "10.96.0.10"));
    var planner = set.planner(EDGE);
    var frontends = new HashSet<ServiceFrontend>();
    planner.forEach(frontends::add);
    var exporter = new ServiceExporter(-ServiceExporter.STARTUP_GRACE_MILLIS);
    var exported = TrustedServices.NONE;
    for (int step : steps) {
      change(set, step % 7, step / 7);
      var full = set.planner(EDGE);
      var change = planner.next(set.services, full.locality());
      if (change == null) {
        frontends.clear();
        planner.forEach(frontends::add);
      } else {
        change.before().forEach(frontends::remove);
        frontends.addAll(change.after());
      }
      var expected = new HashSet<ServiceFrontend>();
      full.forEach(expected::add);
      assertThat(frontends).isEqualTo(expected);

      var inputs = set.snapshot(CONNECTOR);
      exported = Objects.requireNonNullElse(exporter.next(inputs, Map.of(), 0), exported);
      var all =
          new ServiceExporter(-ServiceExporter.STARTUP_GRACE_MILLIS).next(inputs, Map.of(), 0);
      assertThat(exported.changedPartsSince(Objects.requireNonNull(all))).isEmpty();
    }
  }

  private static void change(GlobalServiceFixture set, int kind, int choice) {
    var remote = REMOTES.get(choice % 3);
    int node = choice / 3 % 2;
    boolean flag = choice / 6 % 2 == 0;
    switch (kind) {
      case 0, 1 ->
          set.export(
              remote, kind == 0 || flag ? till(pod(remote, node)) : headless(pod(remote, node)));
      case 2 -> set.put(flag ? till(pod(BEIJING, node)) : ServiceSpec.tombstone("shop", "till"));
      case 3 -> set.down(flag ? new TestCluster[] {remote} : new TestCluster[0]);
      case 4 -> set.link(node, List.of(FlapDampedLinkState.State.values()).get(choice / 6 % 4));
      case 5 ->
          set.share(
              flag ? remote : BEIJING, node == EDGE ? "edge1" : ClusterSetAdmission.CLOUD_MEMBER);
      default ->
          set.publish(
              EDGE,
              new LocalServicePods(
                  new TreeSet<>(
                      Set.of(
                          ServiceFixture.entry(
                              "till-1",
                              "10.100.1.7",
                              flag
                                  ? LocalServicePods.ReportedState.GONE
                                  : LocalServicePods.ReportedState.READY))),
                  false));
    }
  }

  @Property(tries = 200)
  void derivedNamesAreDistinctLabelsThatLeadBackToService(
      @ForAll @Chars({'a', '-'}) @StringLength(max = 60) String middle,
      @ForAll @Chars({'a', '-'}) @StringLength(max = 60) String clusterMiddle) {
    var cluster = "a" + clusterMiddle + "a";
    var services = List.of("a" + middle + "a", "a" + middle + "b", "a" + middle + "a-a");
    var names = new ArrayList<String>();
    for (var service : services) {
      for (var name :
          List.of(
              DerivedServiceNames.nearest(service),
              DerivedServiceNames.inCluster(service, cluster),
              DerivedServiceNames.inCluster(service, cluster + "b"))) {
        names.add(name);
        assertThat(name).matches("[a-z]([-a-z0-9]{0,61}[a-z0-9])?");
        assertThat(
                DerivedServiceNames.serviceOf(
                    name, prefix -> services.stream().filter(each -> each.startsWith(prefix))))
            .isEqualTo(service);
      }
    }
    assertThat(names).doesNotHaveDuplicates();
  }
}
