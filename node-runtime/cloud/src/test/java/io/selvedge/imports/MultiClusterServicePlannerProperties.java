// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import static io.selvedge.imports.ImportFixture.TILL;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpFamily;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.FlapDampedLinkState;
import io.selvedge.testing.TestCluster;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class MultiClusterServicePlannerProperties {
  private static final ServiceExportSettings EXPORT =
      new ServiceExportSettings(
          1, new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), List.of(IpFamily.IPV4), false, "");

  @Property(tries = 20)
  void incrementalPlansEqualFullPlans(
      @ForAll @Size(min = 10, max = 20) List<@IntRange(max = 9_999) Integer> steps) {
    var incremental = new ImportFixture();
    var full = new ImportFixture();
    for (var fixture : List.of(incremental, full)) {
      fixture.declare(till(SHANGHAI, 1));
    }
    incremental.update();
    for (int step : steps) {
      var before = plans(incremental.planner());
      change(incremental, step % 7, step / 7);
      change(full, step % 7, step / 7);
      var changed = incremental.update();
      full.restart();
      full.update();

      assertThat(plans(incremental.planner())).isEqualTo(plans(full.planner()));
      assertThat(changed.contains(TILL)).isEqualTo(!before.equals(plans(full.planner())));
    }
  }

  private static List<?> plans(MultiClusterServicePlanner planner) {
    return Arrays.asList(
        planner.get(TILL), planner.serviceImport(TILL), planner.exportFailure(TILL));
  }

  private static void change(ImportFixture fixture, int kind, int choice) {
    int node = choice % 2;
    boolean flag = choice / 2 % 2 == 0;
    switch (kind) {
      case 0 -> fixture.declare(till(SHANGHAI, node));
      case 1 -> fixture.export(SUZHOU, till(SUZHOU, node));
      case 2 -> fixture.down(flag ? new TestCluster[] {SUZHOU} : new TestCluster[0]);
      case 3, 4 -> fixture.link(1, List.of(FlapDampedLinkState.State.values()).get(choice % 4));
      default ->
          fixture.report(
              node,
              flag ? LocalServicePods.ReportedState.GONE : LocalServicePods.ReportedState.READY,
              7 + choice / 4 % 2);
    }
  }

  private static ServiceSpec till(TestCluster cluster, int node) {
    return ImportFixture.till(cluster, node, 8080).withExport(EXPORT);
  }
}
