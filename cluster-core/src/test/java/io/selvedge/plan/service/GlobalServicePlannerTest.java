// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.plan.service.GlobalServiceFixture.BERLIN;
import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.REMOTES;
import static io.selvedge.plan.service.GlobalServiceFixture.TILL;
import static io.selvedge.plan.service.GlobalServiceFixture.headless;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.plan.service.GlobalServiceFixture.withPorts;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GlobalServicePlannerTest {
  private static final String NEAREST = DerivedServiceNames.nearest("till");

  private final GlobalServiceFixture set = new GlobalServiceFixture();

  GlobalServicePlannerTest() {
    set.put(service("shop", NEAREST, "10.96.0.9"));
    REMOTES.forEach(each -> set.export(each, till(pod(each, CONNECTOR))));
  }

  @Test
  void failsOverFromOwnClusterToZoneRegionAndAll() {
    set.put(till(pod(BEIJING, EDGE)));
    assertThat(backends(NEAREST, 80)).containsExactly("10.100.1.7:8080");

    set.publish(
        EDGE,
        new LocalServicePods(
            new TreeSet<>(
                Set.of(
                    ServiceFixture.entry(
                        "till-1", "10.100.1.7", LocalServicePods.ReportedState.GONE))),
            false));
    assertThat(backends(NEAREST, 80)).containsExactly("10.101.0.7:8080");
    set.down(SHANGHAI);
    assertThat(backends(NEAREST, 80)).containsExactly("10.102.0.7:8080");
    set.down(SHANGHAI, SUZHOU);
    assertThat(backends(NEAREST, 80)).containsExactly("10.103.0.7:8080");
    set.down(SHANGHAI, SUZHOU, BERLIN);
    assertThat(backends(NEAREST, 80)).isEmpty();
  }

  @Test
  void treatsAllClustersAsDownWithoutConnector() {
    set.link(CONNECTOR, FlapDampedLinkState.State.DOWN);

    assertThat(backends(NEAREST, 80)).isEmpty();
  }

  @Test
  void usesEndpointsOfDirectlyReachableEdgeWithoutConnector() {
    set.export(SUZHOU, till(pod(SUZHOU, CONNECTOR), pod(SUZHOU, EDGE)));
    set.offerTunnel(SUZHOU);
    set.link(CONNECTOR, FlapDampedLinkState.State.DOWN);
    assertThat(backends(NEAREST, 80)).isEmpty();
    set.publish(
        EDGE, new RemoteEdgeTunnels(new TreeSet<>(Set.of(new RecordSubjectId("suzhou", "edge1")))));
    assertThat(backends(NEAREST, 80)).containsExactly("10.102.1.7:8080");
  }

  @Test
  void ignoresEndpointSlicesOfDerivedService() {
    set.put(service("shop", NEAREST, "10.96.0.9").withPods(List.of(pod(BEIJING, EDGE))));
    assertThat(backends(NEAREST, 80)).containsExactly("10.101.0.7:8080");

    set.exports = TrustedServiceExports.NONE;
    assertThat(backends(NEAREST, 80)).isEmpty();
    set.put(till(pod(BEIJING, CONNECTOR)));
    assertThat(backends(NEAREST, 80)).containsExactly("10.100.0.7:8080");
  }

  @Test
  void retainsEndpointsOfServiceWhoseNameOnlyResemblesDerivedService() {
    for (var end : List.of("till", "a-service-with-a-very-long-name")) {
      var name = "global-0123456789abcdef-" + end;
      set.put(service("shop", name, "10.96.0.12").withPods(List.of(pod(BEIJING, EDGE))));

      assertThat(backends(name, 80)).as(name).containsExactly("10.100.1.7:8080");
    }
    assertThat(DerivedServiceNames.isDerived("global-0123456789abcdef-till")).isFalse();
  }

  @Test
  void usesOnlyEndpointsThatShareCommunityWithNode() {
    set.share(SHANGHAI, "edge1");
    assertThat(backends(NEAREST, 80)).containsExactly("10.102.0.7:8080");

    set.share(BEIJING, ClusterSetAdmission.CLOUD_MEMBER);
    assertThat(backends(NEAREST, 80)).isEmpty();
  }

  @Test
  void leadsEachPortOnlyToClustersThatHaveIt() {
    set.export(BERLIN, withPorts(till(pod(BERLIN, EDGE)), new Port("web", "TCP", 443, 8443, 0)));

    assertThat(backends(NEAREST, 443)).containsExactly("10.103.1.7:8443");
    assertThat(backends(NEAREST, 80)).containsExactly("10.101.0.7:8080");
    set.down(SHANGHAI, SUZHOU);
    assertThat(backends(NEAREST, 80)).isEmpty();
  }

  @Test
  void neverFailsOverFromNamedCluster() {
    var name = DerivedServiceNames.inCluster("till", "berlin");
    set.put(service("shop", name, "10.96.0.10"));
    set.put(till(pod(BEIJING, EDGE)));
    assertThat(backends(name, 80)).containsExactly("10.103.0.7:8080");

    set.down(BERLIN);
    assertThat(backends(name, 80)).isEmpty();
  }

  @Test
  void findsServiceWhoseNameWasShortened() {
    var name = "a-service-with-a-very-long-name";
    set.export(SUZHOU, service("shop", name, "10.96.0.5").withPods(List.of(pod(SUZHOU, EDGE))));
    set.export(
        SHANGHAI, service("shop", name + "2", "10.96.0.6").withPods(List.of(pod(SHANGHAI, EDGE))));
    set.put(service("shop", DerivedServiceNames.nearest(name), "10.96.0.11"));

    assertThat(backends(DerivedServiceNames.nearest(name), 80)).containsExactly("10.102.1.7:8080");
  }

  @Test
  void ownClusterDecidesTypeAndConflictsNameClusters() {
    set.put(till(pod(BEIJING, EDGE)));
    set.export(BERLIN, headless(pod(BERLIN, EDGE)));
    set.export(SUZHOU, withPorts(till(), new Port("web", "TCP", 443, 8443, 0)));
    var merged = Objects.requireNonNull(set.planner(EDGE).global(TILL)).service();

    assertThat(merged.isHeadless()).isFalse();
    assertThat(merged.endpoints())
        .extracting(each -> each.exporter().cluster())
        .containsExactly("beijing", "shanghai");
    assertThat(merged.ports()).extracting(Port::name).containsExactly("web", "tcp-443");
    assertThat(merged.conflicts())
        .extracting(
            ServiceExportConditionReason::reason,
            each ->
                Pattern.compile("cluster (\\w+) has")
                    .matcher(each.message())
                    .results()
                    .map(found -> found.group(1))
                    .toList())
        .containsExactly(
            tuple("TypeConflict", List.of("beijing", "berlin")),
            tuple("PortConflict", List.of("beijing", "suzhou")));
  }

  @Test
  void limitsPortsAndAffinityOfOtherClusters() {
    var ports =
        IntStream.rangeClosed(1, 101).mapToObj(port -> new Port("p" + port, "TCP", port, port, 0));
    set.export(SHANGHAI, withPorts(till(pod(SHANGHAI, EDGE)), ports.toArray(Port[]::new)));
    var plain = till();
    set.export(
        BERLIN,
        new ServiceSpec(
            "shop",
            "till",
            plain.clusterIps(),
            plain.ports(),
            Integer.MAX_VALUE,
            plain.distribution(),
            plain.pods(),
            plain.options()));

    assertThat(backends(NEAREST, 80)).containsExactly("10.102.0.7:8080");
    assertThat(Objects.requireNonNull(set.planner(EDGE).global(TILL)).service().affinitySeconds())
        .isEqualTo(86_400);
  }

  @Test
  void usesCopyOfConnectorOnRoute() {
    var stale =
        TrustedServices.NONE.toBuilder()
            .put("shop/old", service("shop", "old", "10.96.0.6"), new RecordVersion(1, 1));
    set.exports = set.exports.with("shanghai", "cloud0", stale.build());

    assertThat(set.planner(EDGE).locality().imports().names()).containsExactly(TILL);
  }

  private List<String> backends(String derived, int port) {
    return Objects.requireNonNull(set.planner(EDGE).planner("shop/" + derived)).frontends().stream()
        .filter(each -> each.entry().port() == port)
        .flatMap(each -> each.backends().stream())
        .map(Object::toString)
        .toList();
  }
}
