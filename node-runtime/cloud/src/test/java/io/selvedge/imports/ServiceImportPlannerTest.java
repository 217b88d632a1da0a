// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import static io.selvedge.imports.ImportFixture.TILL;
import static io.selvedge.imports.ImportFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TranslatedCluster;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ServiceImportPlannerTest {
  private static final String DERIVED = DerivedServiceNames.clusterSet("till");

  private final ImportFixture fixture = new ImportFixture();

  /** Returns a Service that has a ServiceExport and not the label of a global service. */
  private static ServiceSpec service(
      TestCluster cluster, IpFamily family, String distribution, int... ports) {
    var till = till(cluster, 0, 8080);
    var all = new TreeSet<ServiceSpec.Port>();
    for (int port : ports) {
      all.add(new ServiceSpec.Port("p" + port, "TCP", port, port + 8000, 0));
    }
    return new ServiceSpec(
            "shop",
            "till",
            till.clusterIps(),
            all,
            0,
            till.distribution(),
            till.pods(),
            ServiceSpec.Options.DEFAULT)
        .withExport(
            new ServiceExportSettings(
                1,
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>(),
                List.of(family),
                false,
                distribution));
  }

  private static ServiceSpec service(TestCluster cluster) {
    return service(cluster, IpFamily.IPV4, "", 80);
  }

  private List<String> endpoints() {
    return fixture.tillImport().endpoints().stream()
        .map(each ->
            "%s %s %s"
                .formatted(
                    each.cluster(),
                    each.targets().values(),
                    each.ready() ? "ready" : each.serving() ? "serving" : "down"))
        .toList();
  }

  @Test
  void remoteExportTakesNoDerivedServiceIfTheApiIsDisabled() {
    fixture.export(BEIJING, service(BEIJING));
    fixture.update();
    assertThat(fixture.planner().derivedServices()).hasSize(1);

    fixture.restartWithoutMcs();
    fixture.update();
    assertThat(fixture.planner().derivedServices()).isEmpty();

    fixture.export(BEIJING, till(BEIJING, 0, 8080));
    assertThat(fixture.till().derived()).isNotEmpty();
  }

  @Test
  void usesAllReachableClustersWithoutTrafficDistribution() {
    fixture.declare(service(SHANGHAI));
    fixture.export(BEIJING, service(BEIJING));
    fixture.export(SUZHOU, service(SUZHOU));
    fixture.down(SUZHOU);

    assertThat(endpoints())
        .containsExactly("beijing [8080] ready", "shanghai [8080] ready", "suzhou [8080] down");
    assertThat(fixture.tillImport().endpoints())
        .extracting(each -> each.location().node())
        .containsExactly("", "cloud1", "");
    assertThat(fixture.planner().get(TILL)).isNull();
    assertThat(fixture.planner().hasImports()).isFalse();
  }

  /** The export contains the address of the local pod, which is the exposed form of suzhou's. */
  @Test
  void slicesListTheAliasOfAClusterThatHasTheSamePodCidr() {
    var own =
        TranslatedCluster.of(
            SHANGHAI, "10.192.0.0/16", Map.of("10.193.0.0/16", SHANGHAI.podCidr()));
    var equal = TranslatedCluster.of(SUZHOU, SHANGHAI.podCidr().toString(), Map.of());
    List.of(own, equal).forEach(each -> each.records(2).forEach(fixture::store));
    var service = ImportFixture.exported(till(SHANGHAI, 0, 8080), 1, Map.of());
    fixture.declare(service);
    fixture.receive(SUZHOU, service);

    assertThat(fixture.tillImport().endpoints())
        .map(each -> "%s %s %s".formatted(each.cluster(), each.address(), each.ready()))
        .containsExactly("shanghai 10.101.0.7 true", "suzhou 10.193.0.7 true");
    assertThat(fixture.till().derived())
        .filteredOn(each -> each.name().equals(DerivedServiceNames.inCluster("till", "suzhou")))
        .flatMap(DerivedClusterIpService::backends)
        .map(each -> each.address().toString())
        .containsExactly("10.193.0.7");
  }

  @Test
  void usesFartherClusterOnlyForPortsThatNearestClusterLacks() {
    fixture.declare(service(SHANGHAI, IpFamily.IPV4, "PreferClose", 80));
    fixture.export(BEIJING, service(BEIJING, IpFamily.IPV4, "PreferClose", 80, 443));

    assertThat(endpoints())
        .containsExactly("beijing [8080] serving", "beijing [8443] ready", "shanghai [8080] ready");
    assertThat(fixture.tillImport().conflicts())
        .extracting(ServiceExportConditionReason::reason)
        .containsExactly("PortConflict");
  }

  @Test
  void retainsClusterSetIpWhileExportersChange() {
    fixture.declare(service(SHANGHAI));
    var pending = fixture.tillImport();
    assertThat(pending.notReady())
        .extracting(ServiceExportConditionReason::reason)
        .isEqualTo("Pending");
    var derived = fixture.planner().derivedServices().getFirst();
    assertThat(derived.name()).isEqualTo(DERIVED);

    var address = List.of(IpAddress.parse("10.96.200.1"));
    fixture.declare(derived.spec(address));
    assertThat(fixture.tillImport().ips()).isEqualTo(address);
    assertThat(fixture.tillImport().notReady()).isNull();

    fixture.export(BEIJING, service(BEIJING));
    fixture.declare(service(SHANGHAI).withExport(null));
    assertThat(fixture.tillImport().clusters()).containsExactly("beijing");
    assertThat(fixture.tillImport().ips()).isEqualTo(address);

    fixture.withdraw(BEIJING);
    assertThat(fixture.update()).containsExactly(TILL);
    assertThat(fixture.planner().derivedServices()).isEmpty();
  }

  @Test
  void allocatesNoAddressWithoutCommonIpFamily() {
    fixture.export(BEIJING, service(BEIJING, IpFamily.IPV6, "", 80));

    var planned = fixture.tillImport();
    assertThat(planned.notReady())
        .extracting(ServiceExportConditionReason::reason)
        .isEqualTo("IPFamilyNotSupported");
    assertThat(planned.derived()).isNull();
    assertThat(planned.endpoints()).isEmpty();
  }

  @Test
  void listsPodsOfHeadlessServiceWithoutPorts() {
    fixture.export(BEIJING, service(BEIJING).withFrontend(List.of(), new TreeSet<>()));

    assertThat(endpoints()).containsExactly("beijing [] ready");
    assertThat(fixture.planner().derivedServices()).isEmpty();
  }

  @Test
  void reportsExportThatOtherClustersWouldReject() {
    fixture.declare(service(SHANGHAI, IpFamily.IPV4, "", IntStream.rangeClosed(1, 101).toArray()));

    assertThat(fixture.update()).containsExactly(TILL);
    assertThat(fixture.planner().serviceImport(TILL)).isNull();
    assertThat(fixture.planner().exportFailure(TILL)).contains("more than 100 ports");
    assertThat(fixture.planner().problems()).containsExactly(fixture.planner().exportFailure(TILL));
  }

  @Test
  void importsOwnExportOutsideClusterSet() {
    fixture.makeStandalone();
    fixture.declare(service(SHANGHAI));

    assertThat(endpoints()).containsExactly("shanghai [8080] ready");
    assertThat(fixture.planner().dnsService(List.of(), 1053)).isNotNull();
  }

  @Test
  void retainsBothClusterSetIpsWhileExportsLoseOneFamily() {
    fixture.makeDualStack();
    fixture.export(BEIJING, service(BEIJING, IpFamily.IPV4, "", 80));
    fixture.export(SUZHOU, service(SUZHOU, IpFamily.IPV6, "", 80));
    var derived = Objects.requireNonNull(fixture.tillImport().derived());
    var addresses = List.of(IpAddress.parse("10.96.200.1"), IpAddress.parse("fd00:96::9"));
    fixture.declare(derived.spec(addresses));
    assertThat(fixture.tillImport().ips()).isEqualTo(addresses);
    assertThat(fixture.tillImport().families()).containsExactly(IpFamily.IPV4, IpFamily.IPV6);

    fixture.withdraw(BEIJING);

    assertThat(fixture.tillImport().derived()).isEqualTo(derived);
    assertThat(fixture.tillImport().ips()).containsExactly(addresses.getLast());
    assertThat(fixture.tillImport().families()).containsExactly(IpFamily.IPV6);
  }
}
