// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import static io.selvedge.plan.service.ClusterSetFixture.export;
import static io.selvedge.plan.service.ClusterSetFixture.exported;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.WEB;
import static io.selvedge.plan.service.GlobalServiceFixture.headless;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.plan.service.GlobalServiceFixture.withPorts;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.plan.service.ClusterSetFixture;
import io.selvedge.replication.service.GlobalService.Exporter;
import io.selvedge.replication.service.GlobalService.Proximity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ClusterSetServiceTest {
  private static final Port TCP = new Port("tcp", "TCP", 42, 42, 0);
  private static final Port UDP = new Port("udp", "UDP", 42, 42, 0);

  @Test
  void ordersExportsByAgeThenByNameRegardlessOfObserver() {
    var exporters =
        new ArrayList<>(
            List.of(
                exporter("a", exported(till(), 0)),
                exporter("b", exported(till(), 20)),
                exporter("c", exported(till(), 20)),
                new Exporter("d", "", "", Proximity.CLUSTER, exported(till(), 30)),
                exporter("e", exported(headless(), 10))));
    var expected = new ClusterSetService(exporters);
    assertThat(expected.exporters())
        .extracting(Exporter::cluster)
        .containsExactly("e", "b", "c", "d", "a");
    for (int seed = 0; seed < 20; seed++) {
      Collections.shuffle(exporters, new Random(seed));
      assertThat(new ClusterSetService(exporters)).isEqualTo(expected);
    }
  }

  @Test
  void reportsNoConflictForDifferentTargetPortsAndAges() {
    var other = withPorts(till(), new Port("web", "TCP", 80, 9090, 0));

    assertThat(merge(exported(till(), 1), exported(other, 2)).conflicts()).isEmpty();
  }

  @Test
  void unitesPortsAndReportsConflict() {
    var sctp = new Port("stcp", "SCTP", 142, 142, 0);
    var merged = mergePorts(List.of(TCP, UDP), List.of(TCP, sctp));

    assertThat(merged.ports()).containsExactly(TCP, UDP, sctp);
    assertThat(merged.conflicts())
        .singleElement()
        .extracting(ServiceExportConditionReason::message)
        .asString()
        .contains(
            "cluster old (oldest export, created 1970-01-01T00:00:01Z) has [tcp:42/TCP,"
                + " udp:42/UDP]",
            "cluster new has [tcp:42/TCP, stcp:142/SCTP]");
  }

  @Test
  void givesNameAndNumberThatAreUsedTwiceToOldestExport() {
    var sameName = mergePorts(List.of(TCP), List.of(new Port("tcp", "TCP", 4242, 42, 0)));
    assertThat(sameName.ports()).containsExactly(TCP);
    assertThat(sameName.endpoints()).extracting(each -> each.target(TCP)).containsExactly(42, 0);

    var sameNumber = mergePorts(List.of(TCP), List.of(new Port("other", "TCP", 42, 43, 0)));
    assertThat(sameNumber.ports()).containsExactly(TCP);
    assertThat(sameNumber.endpoints()).extracting(each -> each.target(TCP)).containsExactly(42, 43);
  }

  @Test
  void namesUnnamedPortOnlyIfThereAreSeveralPorts() {
    var unnamed = new Port("", "TCP", 80, 80, 0);

    assertThat(mergePorts(List.of(unnamed), List.of(new Port("", "TCP", 81, 81, 0))).ports())
        .containsExactly(unnamed);
    assertThat(mergePorts(List.of(unnamed), List.of(new Port("tcp-80", "TCP", 81, 81, 0))).ports())
        .extracting(Port::name)
        .containsExactly("tcp-80-1", "tcp-80");
  }

  @Test
  void takesAllOtherPropertiesFromOldestExportAndReportsEachConflict() {
    var oldest =
        new ServiceExportSettings(
            1,
            new TreeMap<>(Map.of("tier", "gold")),
            new TreeMap<>(Map.of("note", "a")),
            new TreeMap<>(Map.of("web", "http")),
            List.of(IpFamily.IPV6),
            true,
            "PreferClose");
    var merged =
        merge(
            ClusterSetFixture.withAffinity(exported(till(), oldest), 10), exported(headless(), 2));

    assertThat(merged.isHeadless()).isFalse();
    assertThat(merged.affinitySeconds()).isEqualTo(10);
    assertThat(merged.internalLocal()).isTrue();
    assertThat(merged.trafficDistribution()).isEqualTo("PreferClose");
    assertThat(merged.labels()).isEqualTo(Map.of("tier", "gold"));
    assertThat(merged.annotations()).isEqualTo(Map.of("note", "a"));
    assertThat(merged.appProtocols()).isEqualTo(Map.of(WEB, "http"));
    assertThat(merged.families()).containsExactly(IpFamily.IPV6, IpFamily.IPV4);
    assertThat(merged.conflicts())
        .extracting(ServiceExportConditionReason::reason)
        .containsExactly(
            "PortConflict",
            "TypeConflict",
            "SessionAffinityConflict",
            "InternalTrafficPolicyConflict",
            "TrafficDistributionConflict",
            "LabelsConflict",
            "AnnotationsConflict",
            "IPFamilyConflict");
  }

  @Test
  void comparesAffinityTimeoutsUnlessServiceIsHeadless() {
    for (var service : List.of(till(), headless())) {
      var merged =
          merge(
              ClusterSetFixture.withAffinity(exported(service, 1), 10),
              ClusterSetFixture.withAffinity(exported(service, 2), 20));

      assertThat(merged.conflicts().stream().map(ServiceExportConditionReason::reason).toList())
          .isEqualTo(merged.isHeadless() ? List.of() : List.of("SessionAffinityConfigConflict"));
    }
  }

  @Test
  void boundsMessagesAndOmitsAnnotationValues() {
    var exporters = new ArrayList<Exporter>();
    for (int i = 0; i < 100; i++) {
      var annotations = Map.of("note", "secret" + i);
      exporters.add(exporter("c" + i, exported(till(), export(Map.of(), annotations, Map.of()))));
    }

    assertThat(new ClusterSetService(exporters).conflicts().getFirst().message())
        .contains("differences in [note]", "96 more clusters differ")
        .doesNotContain("secret");
  }

  private static ClusterSetService mergePorts(List<Port> older, List<Port> newer) {
    return merge(
        exported(withPorts(till(pod(SHANGHAI, EDGE)), older.toArray(Port[]::new)), 1),
        exported(withPorts(till(pod(SUZHOU, EDGE)), newer.toArray(Port[]::new)), 2));
  }

  private static ClusterSetService merge(ServiceSpec older, ServiceSpec newer) {
    return new ClusterSetService(List.of(exporter("new", newer), exporter("old", older)));
  }

  private static Exporter exporter(String cluster, ServiceSpec spec) {
    return new Exporter(cluster, "", "", Proximity.ALL, spec);
  }
}
