// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.model.ServiceOptionsBuilder.serviceOptions;
import static io.selvedge.plan.service.ServiceFixture.pod;
import static io.selvedge.plan.service.ServiceFixture.till;
import static io.selvedge.replication.gossip.TestRecords.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.PodAttributes;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.gossip.TestRecords;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the frontends of node 1 for external addresses, other proxies and the API server. */
class ServiceLoadBalancingPlannerTest {
  private static final ServiceExposure EXPOSURE =
      new ServiceExposure(
          addresses("203.0.113.1", "203.0.113.4"),
          addresses("203.0.113.2"),
          addresses("203.0.113.3"),
          new TreeSet<>(List.of(Cidr.parse("192.0.2.0/24"), Cidr.parse("fd00::/8"))),
          31_000,
          new TreeSet<>(List.of("203.0.113.4:53/UDP")),
          List.of());

  private ServiceFixture fixture = new ServiceFixture();

  @Test
  void localPolicyAndSourceRangesApplyAsWithKubeProxy() {
    assertThat(externals(local(pod(1), pod(2))))
        .containsExactly(
            "EXTERNAL_FROM_NODE 203.0.113.1 [10.244.1.7:5353, 10.244.2.7:5353] null",
            "EXTERNAL 203.0.113.1 [10.244.1.7:5353] null",
            "EXTERNAL_FROM_NODE 203.0.113.2 [10.244.1.7:5353, 10.244.2.7:5353] null",
            "EXTERNAL 203.0.113.2 [10.244.1.7:5353] [192.0.2.0/24]");
  }

  @Test
  void leavesAddressToNetworkOnlyIfReadyEndpointIsOutOfReach() {
    assertThat(externals(till(pod(3)).withExposure(EXPOSURE)))
        .containsExactly("EXTERNAL 203.0.113.1 [] null", "EXTERNAL 203.0.113.2 [] [192.0.2.0/24]");
    assertThat(externals(till().withExposure(EXPOSURE)))
        .contains("EXTERNAL_FROM_NODE 203.0.113.1 [] null");
  }

  @Test
  void outageOfNodeChangesNeitherExternalAddressesNorHealthCheckNorDns() {
    var unknown =
        PodAttributes.DEFAULT
            .withCondition(EndpointCondition.UNREADY)
            .withFlag(ServiceSpec.EndpointFlag.NODE_UNKNOWN);
    for (int node : List.of(1, 2, 3)) {
      assertThat(externals(local(pod(node, unknown))))
          .as("a pod on node %d", node)
          .isEqualTo(externals(local(pod(node))));
    }
    var planner = fixture.planner(local(pod(1, unknown), pod(2, unknown)));
    assertThat(planner.healthCheck())
        .isEqualTo(fixture.planner(local(pod(1), pod(2))).healthCheck());
    assertThat(planner.dnsEndpoints(false)).hasSize(2).allMatch(DnsRankedEndpoint::isPublished);
  }

  @ParameterizedTest
  @ValueSource(strings = {"100.71.0.1", "10.244.2.7", "10.96.0.1", "169.254.25.10", "192.0.2.53"})
  void rejectsFabricPodServiceAndDnsAddressesWithWarning(String address) {
    var service =
        till(pod(1))
            .withExposure(
                new ServiceExposure(
                    addresses(address),
                    addresses(),
                    addresses(),
                    new TreeSet<>(),
                    0,
                    new TreeSet<>(),
                    List.of()));
    assertThat(externals(service)).isEmpty();

    var all = new ServiceFrontendPlanner(fixture.services, fixture.locality());
    all.forEach(_ -> {});
    assertThat(all.warning())
        .asString()
        .startsWith("Service shop/till: external address " + address + " is not served");
    fixture.putService(till(pod(1)));
    assertThat(all.next(fixture.services, fixture.locality())).isNotNull();
    assertThat(all.warning()).isNull();
  }

  @Test
  void opensHostNetworkEndpointToOtherClustersOnlyForGlobalService() {
    var local =
        till(
            new Pod(
                node(1),
                "host",
                IpAddress.parse("192.168.0.1"),
                ServiceSpec.PodAttributes.DEFAULT));
    fixture.putService(local);
    var all = new ServiceFrontendPlanner(fixture.services, fixture.locality());
    all.forEach(_ -> {});

    fixture.putService(
        new ServiceSpec(
            local.namespace(),
            local.name(),
            local.clusterIps(),
            local.ports(),
            0,
            local.distribution(),
            local.pods(),
            serviceOptions().global().build()));
    var change = Objects.requireNonNull(all.next(fixture.services, fixture.locality()));

    assertThat(change.before().getLast().entry().kind()).isEqualTo(ServiceFrontend.Kind.HOST_PORT);
    assertThat(change.before().getLast().sources()).isEmpty();
    assertThat(change.after().getLast().sources()).isNull();
  }

  @Test
  void healthCheckCountsOnlyReadyLocalEndpoints() {
    var draining = pod(1, PodAttributes.DEFAULT.withCondition(EndpointCondition.DRAINING));
    assertThat(fixture.planner(local(pod(1), pod(2))).healthCheck())
        .isEqualTo(new ServiceLoadBalancingPlanner.HealthCheckResponse("shop/till", 31_000, 1));
    assertThat(fixture.planner(local(draining, pod(2))).healthCheck())
        .isEqualTo(new ServiceLoadBalancingPlanner.HealthCheckResponse("shop/till", 31_000, 0));
  }

  @Test
  void serviceOfAnotherProxyHasDnsEndpointsButNoBackends() {
    var till = till(pod(1));
    var planner =
        fixture.planner(
            new ServiceSpec(
                till.namespace(),
                till.name(),
                till.clusterIps(),
                till.ports(),
                0,
                till.distribution(),
                till.pods(),
                serviceOptions().externalLocal(true).withExposure(EXPOSURE).otherProxy().build()));
    assertThat(planner.frontends())
        .map(each -> each.entry().kind() + " " + each.backends())
        .containsExactly("OTHER_PROXY []");
    assertThat(planner.healthCheck()).isNull();
    assertThat(planner.dnsEndpoints(false)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "172.31.0.10, false, STABLE, [10.244.0.1:7950], false",
    "198.51.100.9, false, STABLE, [10.244.0.1:7950], false",
    "172.31.0.10, false, DOWN, [], false",
    "198.51.100.9, false, DOWN, [198.51.100.9:6443], false",
    "172.31.0.10, true, STABLE, [172.31.0.10:6443], true",
    "198.51.100.9, true, STABLE, [198.51.100.9:6443], false"
  })
  void reachesApiServerThroughConnectorUnlessIsolated(
      String server,
      boolean isolated,
      FlapDampedLinkState.State link,
      String backends,
      boolean warns) {
    var address = IpAddress.parse(server);
    fixture =
        new ServiceFixture(
            settings(address), new CloudToEdgeAccessSettings(isolated, new TreeSet<>()));
    fixture.link(0, link, 0);
    var planner = fixture.planner(service("kubernetes", address));

    assertThat(planner.frontends().getFirst().backends()).hasToString(backends);
    assertThat(planner.warnings())
        .hasSize(warns ? 1 : 0)
        .allMatch(warning -> warning.fix().contains("remove its cloud-access label"));
  }

  @Test
  void onlyConnectorsRelayAndOnlyForApiServerService() {
    var address = IpAddress.parse("172.31.0.10");
    fixture = new ServiceFixture(settings(address), CloudToEdgeAccessSettings.PODS_ONLY);

    assertThat(fixture.planner(service("other", address)).frontends().getFirst().backends())
        .hasToString("[172.31.0.10:6443]");
    assertThat(relayGateways(0)).containsExactly(IpAddress.parse("10.244.0.1"));
    assertThat(relayGateways(1)).isEmpty();
  }

  private List<IpAddress> relayGateways(int node) {
    return NodeNetworkPlanner.plan(TestRecords.node(node), fixture.view, ServiceFixture.DEFAULTS)
        .cloud()
        .hosts()
        .apiRelay()
        .gateways();
  }

  private static ServiceSpec service(String name, IpAddress endpoint) {
    return ServiceSpec.tombstone("default", name)
        .withFrontend(
            List.of(IpAddress.parse("10.96.0.1")),
            new TreeSet<>(List.of(new ServiceSpec.Port("https", "TCP", 443, 6443, 0))))
        .withPods(List.of(new Pod(null, "", endpoint, ServiceSpec.PodAttributes.DEFAULT)));
  }

  private static Payload.FabricSettings settings(IpAddress server) {
    var plain = TestRecords.settings("beijing");
    return new Payload.FabricSettings(
        plain.cluster(),
        plain.clusterCidrs(),
        plain.serviceCidrs(),
        plain.fabricCidr(),
        plain.connectors(),
        plain.mtu(),
        new CloudPodNetworkSettings(
            CloudPodNetworkSettings.Cni.SELVEDGE,
            new TreeSet<>(),
            new TreeMap<>(),
            new TreeMap<>(Map.of(server, 6443))),
        ConnectorPorts.DEFAULT,
        FabricDnsSettings.DEFAULT,
        false);
  }

  private static ServiceSpec local(Pod... pods) {
    return ServiceFixture.service("till", 5, List.of(), true, List.of(pods)).withExposure(EXPOSURE);
  }

  private List<String> externals(ServiceSpec service) {
    return fixture.planner(service).frontends().stream()
        .filter(each -> each.entry().kind().isExternalAddress())
        .map(each ->
            "%s %s %s %s"
                .formatted(
                    each.entry().kind(), each.entry().address(), each.backends(), each.sources()))
        .toList();
  }

  private static SortedSet<IpAddress> addresses(String... all) {
    return new TreeSet<>(Stream.of(all).map(IpAddress::parse).toList());
  }
}
