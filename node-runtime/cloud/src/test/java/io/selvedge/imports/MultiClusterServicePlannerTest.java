// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import static io.selvedge.imports.ImportFixture.TILL;
import static io.selvedge.imports.ImportFixture.till;
import static io.selvedge.model.ServiceOptionsBuilder.serviceOptions;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import io.selvedge.imports.ImportedGlobalService.Exporter;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ClusterSetFixture;
import io.selvedge.plan.service.GlobalServiceFixture;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestPayloads;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class MultiClusterServicePlannerTest {
  private final ImportFixture fixture = new ImportFixture();

  private List<String> nearestBackends() {
    return backends(
        fixture.till().derived().stream()
            .filter(each -> each.name().equals(DerivedServiceNames.nearest("till")))
            .findFirst()
            .orElseThrow());
  }

  private static List<String> backends(DerivedClusterIpService service) {
    return service.backends().stream()
        .map(each -> each.address() + " " + each.targets().values())
        .toList();
  }

  private void admitShanghai(List<String> namespaces, String... members) {
    var old = SHANGHAI.admission();
    var communities =
        new TreeMap<String, SortedSet<String>>(Map.of("all", new TreeSet<>(List.of(members))));
    var admission =
        TestPayloads.admission(
            old.name(),
            old.root(),
            old.podCidrs(),
            old.reservedCidrs(),
            old.controlCidr(),
            new TreeSet<>(namespaces),
            communities,
            false);
    fixture.store(BEIJING.admit(admission, 2));
  }

  @Test
  void warnsOfConflictWhileOwnClusterIsAnExporter() {
    var set = new GlobalServiceFixture();
    var planner = new MultiClusterServicePlanner();
    set.export(TestCluster.SUZHOU, ClusterSetFixture.exported(GlobalServiceFixture.till(), 1));
    set.export(
        TestCluster.SHANGHAI, ClusterSetFixture.exported(GlobalServiceFixture.headless(), 2));
    set.put(ClusterSetFixture.exported(GlobalServiceFixture.till(), 3));
    planner.update(set.snapshot(GlobalServiceFixture.CONNECTOR));
    assertThat(planner.problems()).singleElement().asString().contains("differ in their type");

    set.put(GlobalServiceFixture.till());
    planner.update(set.snapshot(GlobalServiceFixture.CONNECTOR));
    assertThat(planner.problems()).isEmpty();
  }

  @Test
  void failsOverFromOwnClusterToZoneToRegion() {
    var old = SUZHOU.profile();
    var sameZone =
        new MemberClusterProfile(
            SHANGHAI.profile().zone(),
            old.region(),
            old.trust(),
            old.connectors(),
            old.members(),
            false);
    fixture.store(SUZHOU.sign(SUZHOU.authority(), sameZone, 2));
    fixture.declare(till(SHANGHAI, 1, 8080));
    fixture.export(BEIJING, till(BEIJING, 0, 8081));
    fixture.export(SUZHOU, till(SUZHOU, 1, 8082));

    assertThat(nearestBackends()).containsExactly("10.101.1.7 [8080]");
    fixture.edgeDown();
    assertThat(nearestBackends()).containsExactly("10.102.1.7 [8082]");
    fixture.down(SUZHOU);
    assertThat(nearestBackends()).containsExactly("10.100.0.7 [8081]");
    fixture.down(SUZHOU, BEIJING);
    assertThat(nearestBackends()).isEmpty();
    assertThat(fixture.till().exporters())
        .extracting(Exporter::staleSince)
        .containsExactly(
            Instant.parse("2026-01-01T00:00:00Z"), null, Instant.parse("2026-01-01T00:00:00Z"));
  }

  @Test
  void usesLastReportOfUnresponsiveConnectorIfNoExporterIsReachable() {
    fixture.export(BEIJING, till(BEIJING, 0, 8081));
    fixture.connectorUnresponsive();
    assertThat(nearestBackends()).containsExactly("10.100.0.7 [8081]");

    fixture.down(BEIJING);
    assertThat(nearestBackends()).isEmpty();
  }

  @Test
  void reportsClusterWhoseExportsExceedBudget() {
    fixture.update();
    fixture.overBudget(SUZHOU, "suzhou exports too much");
    fixture.update();

    assertThat(fixture.planner().problems()).containsExactly("suzhou exports too much");
  }

  @Test
  void givesCloudPodsNoEndpointsThatOnlyEdgesMayReach() {
    admitShanghai(List.of(), "edge1");
    fixture.export(BEIJING, till(BEIJING, 0, 8080));

    assertThat(nearestBackends()).isEmpty();
    assertThat(fixture.till().exporters().getFirst().endpoints()).hasSize(1);
  }

  @Test
  void leadsPortThatOwnClusterLacksToOtherCluster() {
    var remote = till(BEIJING, 0, 8080);
    var ports = new TreeSet<>(remote.ports());
    ports.add(new ServiceSpec.Port("https", "TCP", 443, 8443, 0));
    fixture.declare(till(SHANGHAI, 0, 8080));
    fixture.export(BEIJING, remote.withFrontend(remote.clusterIps(), ports));

    assertThat(nearestBackends()).containsExactly("10.100.0.7 [8443]", "10.101.0.7 [8080]");
    assertThat(fixture.till().conflicts())
        .extracting(ServiceExportConditionReason::reason)
        .containsExactly("PortConflict");
  }

  @Test
  void returnsTheChangesOfAFailedUpdateWithTheNextUpdate() {
    fixture.update();
    var till = till(SHANGHAI, 0, 8080);
    fixture.export(BEIJING, till(BEIJING, 0, 8080));
    fixture.declare(
        new ServiceSpec(
            "shop",
            "warehouse",
            till.clusterIps(),
            till.ports(),
            0,
            ServiceSpec.TrafficDistribution.EVEN,
            till.pods(),
            till.options()));

    assertThatNullPointerException().isThrownBy(fixture::updateWithoutPlan);

    assertThat(fixture.update()).containsExactly(TILL, "shop/warehouse");
    assertThat(fixture.update()).isEmpty();
  }

  @Test
  void isUnusedOnlyWithoutClusterSetAndGlobalServices() {
    fixture.update();
    assertThat(fixture.planner().isUnused()).isFalse();
    fixture.makeStandalone();
    fixture.update();
    assertThat(fixture.planner().isUnused()).isTrue();
    fixture.declare(till(SHANGHAI, 0, 8080));
    fixture.update();
    assertThat(fixture.planner().isUnused()).isFalse();
  }

  @Test
  void returnsOnlyChangedServices() {
    fixture.export(BEIJING, till(BEIJING, 0, 8080));
    assertThat(fixture.update()).containsExactly(TILL);
    fixture.down(SUZHOU);
    assertThat(fixture.update()).isEmpty();

    var address = List.of(IpAddress.parse("10.96.200.1"));
    fixture.declare(fixture.till().derived().getLast().spec(address));
    assertThat(fixture.update()).containsExactly(TILL);
    assertThat(fixture.till().exporters().getFirst().clusterIps()).isEqualTo(address);

    fixture.withdraw(BEIJING);
    assertThat(fixture.update()).containsExactly(TILL);
    assertThat(fixture.planner().get(TILL)).isNull();
  }

  @Test
  void hostNetworkEndpointIsSharedIfThePodsOfItsNodeAreShared() {
    var endpoint =
        new ServiceSpec.Pod(
            SHANGHAI.subject(1),
            "till-0",
            IpAddress.parse("192.168.5.9"),
            ServiceSpec.PodAttributes.DEFAULT);
    fixture.declare(till(SHANGHAI, 1, 8080).withPods(List.of(endpoint)));

    admitShanghai(List.of(), "edge1");
    assertThat(fixture.till().exportProblem()).isNull();

    admitShanghai(List.of(), "connector");
    assertThat(fixture.till().exportProblem())
        .extracting(ServiceExportConditionReason::reason)
        .isEqualTo("NoSharedEndpoints");
  }

  @Test
  void communityWithoutAnotherClusterSharesNoEndpoints() {
    fixture.declare(till(SHANGHAI, 0, 8080));
    var old = SHANGHAI.admission();
    var communities = new TreeMap<String, SortedSet<String>>();
    communities.put("all", new TreeSet<>(List.of("edge1")));
    communities.put("alone", new TreeSet<>(List.of("connector")));
    fixture.store(
        BEIJING.admit(
            TestPayloads.admission(
                old.name(),
                old.root(),
                old.podCidrs(),
                old.reservedCidrs(),
                old.controlCidr(),
                old.exportNamespaces(),
                communities,
                false),
            2));

    assertThat(fixture.till().exportProblem())
        .extracting(ServiceExportConditionReason::reason)
        .isEqualTo("NoSharedEndpoints");
  }

  @Test
  void reportsOwnServicesThatCannotBeExported() {
    var own = till(SHANGHAI, 0, 8080);
    fixture.declare(own);
    assertThat(fixture.till().exportProblem()).isNull();
    assertThat(fixture.till().derived()).isEmpty();

    admitShanghai(List.of(), "edge1");
    assertThat(fixture.till().exportProblem())
        .extracting(ServiceExportConditionReason::reason)
        .isEqualTo("NoSharedEndpoints");
    admitShanghai(List.of("other"), "connector");
    assertThat(fixture.till().exportProblem())
        .extracting(ServiceExportConditionReason::reason)
        .isEqualTo("NamespaceNotPermitted");

    var alias = serviceOptions().withExternalName("example.org").global().build();
    fixture.declare(
        new ServiceSpec(
            "shop", "till", List.of(), own.ports(), 0, own.distribution(), new TreeSet<>(), alias));
    fixture.update();
    assertThat(fixture.planner().problems())
        .singleElement()
        .asString()
        .contains(TILL, "ExternalName");

    fixture.declare(ServiceSpec.tombstone("shop", "till"));
    fixture.update();
    assertThat(fixture.planner().problems()).isEmpty();
  }

  private void exportMany(TestCluster cluster, String prefix, int count) {
    var till = till(cluster, 0, 8080);
    for (int number = 0; number < count; number++) {
      fixture.export(
          cluster,
          new ServiceSpec(
              "shop",
              prefix + "-" + number,
              till.clusterIps(),
              till.ports(),
              0,
              till.distribution(),
              till.pods(),
              till.options()));
    }
    fixture.update();
  }

  private List<DerivedClusterIpService> derivedOf(String prefix) {
    return fixture.planner().derivedServices().stream()
        .filter(each -> each.name().contains("-" + prefix + "-"))
        .toList();
  }

  @Test
  void dividesLimitOnDerivedServicesAmongExporters() {
    exportMany(BEIJING, "flood", 2_501);
    assertThat(derivedOf("flood")).hasSize(5_000);
    assertThat(fixture.planner().problems())
        .singleElement()
        .asString()
        .contains("limit of derived Services", "cluster beijing");

    exportMany(SUZHOU, "till", 10);
    assertThat(derivedOf("till")).hasSize(20);
    assertThat(derivedOf("flood")).hasSize(4_980);

    exportMany(SUZHOU, "till", 1_300);
    assertThat(derivedOf("till")).hasSize(2_500);
    assertThat(derivedOf("flood")).hasSize(2_500);

    fixture.withdraw(SUZHOU);
    fixture.update();
    assertThat(derivedOf("flood")).hasSize(5_000);
  }

  @Test
  void prefersExistingDerivedServicesButNeverExceedsLimit() {
    exportMany(BEIJING, "old", 2_500);
    var address = List.of(IpAddress.parse("10.96.200.1"));
    derivedOf("old").forEach(each -> fixture.declare(each.spec(address)));
    fixture.withdraw(BEIJING);
    exportMany(BEIJING, "new", 2_500);
    exportMany(BEIJING, "old", 2_500);
    assertThat(fixture.planner().derivedServices()).hasSize(5_000);

    fixture.restart();
    fixture.update();
    assertThat(derivedOf("old")).hasSize(5_000);
    assertThat(derivedOf("new")).isEmpty();
  }

  @Test
  void plansNoObjectsForStandaloneFabricWithoutLabeledServices() {
    fixture.makeStandalone();
    var labeled = till(SHANGHAI, 0, 8080);
    fixture.declare(
        new ServiceSpec(
            "shop",
            "plain",
            labeled.clusterIps(),
            labeled.ports(),
            0,
            labeled.distribution(),
            labeled.pods(),
            ServiceSpec.Options.DEFAULT));
    assertThat(fixture.update()).isEmpty();
    assertThat(fixture.planner().dnsService(List.of(), 1053)).isNull();
    assertThat(fixture.planner().problems()).isEmpty();

    fixture.declare(labeled);
    assertThat(fixture.till().derived()).isEmpty();
    assertThat(fixture.planner().dnsService(List.of(), 1053)).isNotNull();
  }

  @Test
  void leadsDnsServiceToConnectorGateway() {
    fixture.update();

    assertThat(backends(Objects.requireNonNull(fixture.planner().dnsService(List.of(), 1053))))
        .containsExactly("10.101.0.1 [1053, 1053]");
    assertThat(fixture.planner().dnsService(List.of(), 0)).isNull();
  }
}
