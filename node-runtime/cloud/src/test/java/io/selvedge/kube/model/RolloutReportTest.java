// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.status.RolloutReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what the operator reports while a site is offline. It restarts after every round. */
class RolloutReportTest {
  private final FakeFleet fleet = new FakeFleet();
  private final List<RolloutReport> reports = new ArrayList<>();
  private final List<String> history = new ArrayList<>();

  @BeforeEach
  void install() throws IOException {
    fleet.add("cloud1", PodTemplates.CLOUD, "");
    for (var edge : List.of("edge1", "edge2", "edge3")) {
      fleet.add(edge, PodTemplates.EDGE, edge);
    }
    fleet.host("edge3").isOnline = false;
    fleet.crashes = host -> host.image().equals("broken");
    rollOut("one");
    assertThat(reports.getLast().verified()).isTrue();
    assertThat(history).containsExactly("STARTED one", "FINISHED one");
    history.clear();
  }

  @Test
  void neverVerifiesBrokenRelease() throws IOException {
    rollOut("broken");

    assertThat(reports).noneMatch(RolloutReport::verified);
    assertThat(reports.getLast().failures()).containsOnlyKeys("edge1");

    rollOut("one");

    assertThat(reports.getLast().verified()).isTrue();
    assertThat(reports.getLast().failures()).isEmpty();
    assertThat(history)
        .containsExactly("STARTED broken", "STOPPED broken", "ROLLED_BACK one", "FINISHED one");
  }

  @Test
  void verifiesGoodRelease() throws IOException {
    rollOut("two");

    assertThat(reports.getFirst().verified()).isFalse();
    assertThat(reports.getLast().verified()).isTrue();
    assertThat(history).containsExactly("STARTED two", "FINISHED two");
  }

  @Test
  void neverVerifiesReleaseThatCrashesTheAuthority() throws IOException {
    fleet.crashes = host -> host.isConnector() && host.image().equals("two");

    rollOut("two");

    assertThat(fleet.host("cloud1").image()).isEqualTo("two");
    assertThat(reports).noneMatch(RolloutReport::verified);
  }

  @Test
  void neverVerifiesReleaseThatCrashesOnlyConnectors() throws IOException {
    fleet.add("cloud2", PodTemplates.CONNECTOR, "");
    fleet.crashes = host -> host.name.equals("cloud2") && host.image().equals("two");
    rollOut("one");

    fleet.workloads.put("image", "two"); // The authority's pod stays the same.
    observe();

    assertThat(reports.getLast().failures()).containsOnlyKeys("cloud2");
    assertThat(reports).noneMatch(RolloutReport::verified);
  }

  @Test
  void doesNotVerifyFabricThatIsAppliedBeforeItsAuthority() throws IOException {
    fleet.workloads.put("authorityHash", "two");
    observe();
    assertThat(reports).isEmpty();

    rollOut("two");
    assertThat(reports.getLast().verified()).isTrue();
  }

  @Test
  void recreatesBarePodsWhileTheFabricLacksTheHelmRelease() throws IOException {
    fleet.workloads.put("edges", "Pods").put("authorityHash", "one");
    observe();
    var accepted = fleet.workloads.deepCopy();
    fleet.release("rejected");
    fleet.workloads.setAll(accepted);

    fleet.host("edge2").pods.clear();
    observe();

    assertThat(reports).isEmpty();
    assertThat(fleet.host("edge2").image()).isEqualTo("one");
  }

  @Test
  void keepsFailureBetweenTwoCrashes() throws IOException {
    var healthy = reports.getLast();
    fleet.host("edge2").isRestarting = true;
    rollOut("one");
    var crashed = reports.getLast();

    assertThat(healthy.after(crashed, Set.of("edge2")).failures()).containsOnlyKeys("edge2");
    assertThat(healthy.after(crashed, Set.of()).failures()).isEqualTo(Map.of());
    assertThat(history).isEmpty();
  }

  private void rollOut(String image) throws IOException {
    fleet.release(image);
    observe();
  }

  private void observe() throws IOException {
    reports.clear();
    for (int round = 0; round < 100; round++) {
      fleet.now += 5;
      fleet.hosts.values().forEach(fleet::advance);
      if (fleet.host("cloud1").isWorking()) {
        var plan = fleet.round();
        var report = plan.rollout();
        if (report != null) {
          reports.add(report);
          if (plan.isNewStage()) {
            history.add(report.stage() + " " + report.image());
          }
        }
        plan.writes().forEach(fleet::write);
      }
    }
  }
}
