// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.model.IpFamily.IPV4;
import static io.selvedge.model.IpFamily.IPV6;
import static io.selvedge.plan.service.ClusterSetFixture.export;
import static io.selvedge.plan.service.ClusterSetFixture.exported;
import static io.selvedge.plan.service.ClusterSetFixture.withBothAddresses;
import static io.selvedge.plan.service.GlobalServiceFixture.BERLIN;
import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.TILL;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.plan.service.GlobalServiceFixture.withPorts;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.replication.service.TrustedServiceExports;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ClusterSetServicePlannerTest {
  private static final String DERIVED = DerivedServiceNames.clusterSet("till");
  private static final String OWN_EDGE = "10.100.1.7:8080";
  private static final String OWN_CLOUD = "10.100.0.7:8080";
  private static final String IN_SHANGHAI = "10.101.0.7:8080";
  private static final String IN_SUZHOU = "10.102.0.7:8080";

  private final GlobalServiceFixture set = new GlobalServiceFixture();

  ClusterSetServicePlannerTest() {
    set.put(service("shop", DERIVED, "10.96.0.9"));
    for (var each : List.of(SHANGHAI, SUZHOU)) {
      set.export(each, exported(till(pod(each, CONNECTOR)), 5));
    }
  }

  @Test
  void spreadsOverAllReachableClusters() {
    var hinted = pod(BEIJING, EDGE);
    hinted = hinted.withAttributes(hinted.attributes().withHints(List.of("edge1"), List.of()));
    set.put(exported(till(hinted), 1));
    assertThat(backends(80)).containsExactly(OWN_EDGE, IN_SHANGHAI, IN_SUZHOU);

    set.down(SHANGHAI);
    assertThat(backends(80)).containsExactly(OWN_EDGE, IN_SUZHOU);
    set.link(CONNECTOR, FlapDampedLinkState.State.DOWN);
    assertThat(backends(80)).containsExactly(OWN_EDGE);
  }

  @Test
  void prefersNearestEndpointsWithTrafficDistribution() {
    var local = till(pod(BEIJING, CONNECTOR), pod(BEIJING, EDGE));
    set.put(exported(local, export(1, false, "PreferSameNode")));
    assertThat(backends(80)).containsExactly(OWN_EDGE);

    set.put(exported(till(pod(BEIJING, CONNECTOR)), export(1, false, "PreferClose")));
    assertThat(backends(80)).containsExactly(OWN_CLOUD);
    set.put(exported(till(), export(1, false, "PreferClose")));
    assertThat(backends(80)).containsExactly(IN_SHANGHAI);
    set.down(SHANGHAI);
    assertThat(backends(80)).containsExactly(IN_SUZHOU);
  }

  @Test
  void neverLeavesNodeWithLocalTrafficPolicy() {
    var policy = export(1, true, "");
    set.put(exported(till(pod(BEIJING, CONNECTOR), pod(BEIJING, EDGE)), policy));
    assertThat(backends(80)).containsExactly(OWN_EDGE);

    set.put(exported(till(pod(BEIJING, CONNECTOR)), policy));
    assertThat(backends(80)).isEmpty();
  }

  @Test
  void leadsEachPortOnlyToClustersThatHaveIt() {
    var other = new Port("admin", "TCP", 81, 8081, 0);
    set.put(exported(withPorts(till(pod(BEIJING, EDGE)), other), 9));

    assertThat(backends(80)).containsExactly(IN_SHANGHAI, IN_SUZHOU);
    assertThat(backends(81)).containsExactly("10.100.1.7:8081");
  }

  @Test
  void leadsEachIpFamilyOnlyToClustersThatExportIt() {
    List.of(BEIJING, SHANGHAI, SUZHOU).forEach(each -> set.setFamilies(each, IPV4, IPV6));
    var derived = service("shop", DERIVED, "10.96.0.9");
    var addresses = List.of(IpAddress.parse("10.96.0.9"), IpAddress.parse("fd00:96::9"));
    set.put(derived.withFrontend(addresses, derived.ports()));
    set.put(withBothAddresses(BEIJING, IPV4));
    set.export(SHANGHAI, withBothAddresses(SHANGHAI, IPV4));
    set.export(SUZHOU, withBothAddresses(SUZHOU, IPV6, IPV4));

    assertThat(frontends(DERIVED))
        .map(each ->
            each.backends().stream().map(backend -> backend.address().toCanonicalString()).toList())
        .containsExactly(
            List.of("10.100.1.7", "10.101.1.7", "10.102.1.7"), List.of("fd00:102:0:1::7"));
  }

  @Test
  void usesSessionAffinityOfOldestExport() {
    set.put(ClusterSetFixture.withAffinity(exported(till(), 9), 99));
    set.export(BERLIN, ClusterSetFixture.withAffinity(exported(till(), 1), 10));

    assertThat(frontends(DERIVED)).extracting(ServiceFrontend::affinitySeconds).containsExactly(10);
  }

  @Test
  void keepsZonesSeparate() {
    var nearest = DerivedServiceNames.nearest("till");
    set.put(service("shop", nearest, "10.96.0.10"));
    set.put(till(pod(BEIJING, EDGE)));
    set.export(BERLIN, till(pod(BERLIN, CONNECTOR)));
    assertThat(backends(80)).containsExactly(IN_SHANGHAI, IN_SUZHOU);

    set.put(exported(till(pod(BEIJING, EDGE)), 1));
    assertThat(frontends(nearest).getFirst().backends()).hasToString("[10.103.0.7:8080]");

    set.export(SUZHOU, till(pod(SUZHOU, CONNECTOR)).withExport(export(5)));
    assertThat(frontends(nearest).getFirst().backends()).hasToString("[" + IN_SUZHOU + "]");
    assertThat(backends(80)).contains(IN_SUZHOU);
  }

  @Test
  void servesOwnExportAloneAndNothingAfterUnexport() {
    set.exports = TrustedServiceExports.NONE;
    set.put(exported(till(pod(BEIJING, EDGE)), 1));
    var planner = set.planner(EDGE);
    planner.forEach(_ -> {});
    assertThat(backends(80)).containsExactly(OWN_EDGE);

    set.put(till(pod(BEIJING, EDGE)));
    var change = Objects.requireNonNull(planner.next(set.services, planner.locality()));
    assertThat(change.before())
        .extracting(ServiceFrontend::service)
        .containsExactly("shop/" + DERIVED);
    assertThat(change.after()).flatExtracting(ServiceFrontend::backends).isEmpty();
  }

  @Test
  void omitsOwnExportThatOtherClustersDoNotReceive() {
    set.put(exported(service("kube-system", "dns", "10.96.0.10"), 1));

    assertThat(set.planner(EDGE).clusterSet("kube-system/dns")).isNull();
  }

  @Test
  void backdatedExportChangesNeitherLocalServiceNorGlobalService() {
    var nearest = DerivedServiceNames.nearest("till");
    set.put(service("shop", nearest, "10.96.0.10"));
    set.put(till(pod(BEIJING, CONNECTOR)).withExport(export(2)));
    var before = List.of(frontends("till"), frontends(nearest));

    set.export(BERLIN, exported(till(pod(BERLIN, EDGE)), export(1, true, "")));

    assertThat(List.of(frontends("till"), frontends(nearest))).isEqualTo(before);
    assertThat(Objects.requireNonNull(set.planner(EDGE).clusterSet(TILL)).service().conflicts())
        .asString()
        .contains("cluster berlin (oldest export, created 1970-01-01T00:00:01Z) has Local");
  }

  private List<ServiceFrontend> frontends(String name) {
    return Objects.requireNonNull(set.planner(EDGE).planner("shop/" + name)).frontends();
  }

  private List<String> backends(int port) {
    return frontends(DERIVED).stream()
        .filter(each -> each.entry().port() == port)
        .flatMap(each -> each.backends().stream())
        .map(Object::toString)
        .toList();
  }
}
