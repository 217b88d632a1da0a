// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.plan.service.DnsFallbackPlan.Mode;
import io.selvedge.plan.service.DnsFallbackPlan.Redirect;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.service.TrustedServiceExports;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests the selection of fallback servers and clients, with the nodes of {@link ServiceFixture}.
 */
class DnsFallbackPlanTest {
  private static final List<IpAddress> DNS = List.of(IpAddress.parse("169.254.25.10"));

  private final ServiceFixture fabric = new ServiceFixture();

  @Test
  void trustsOnlyConnectorsByDefault() {
    assertThat(plan(1, Mode.CONNECTOR).redirects())
        .containsExactly(
            new Redirect(DNS.getFirst(), gateway(0), DnsFallbackPlan.PORT, gateway(1)));
    assertThat(plan(1, Mode.CONNECTOR).listeners()).isEmpty();
    assertThat(plan(0, Mode.CONNECTOR).listeners()).containsExactly(gateway(0));
    assertThat(plan(0, Mode.SITE).redirects()).as("a connector uses no edge").isEmpty();

    fabric.link(0, FlapDampedLinkState.State.DOWN, 0);

    assertThat(plan(1, Mode.CONNECTOR).redirects()).isEmpty();
    assertThat(plan(1, Mode.CONNECTOR).addresses()).isEqualTo(DNS);
  }

  @Test
  void prefersReachableCommunityPeerOfSameSiteOnRequest() {
    assertThat(plan(1, Mode.SITE).redirects())
        .extracting(Redirect::server)
        .containsExactly(gateway(2));
    assertThat(plan(1, Mode.SITE).listeners()).containsExactly(gateway(1));

    fabric.link(2, FlapDampedLinkState.State.DOWN, 0);

    assertThat(plan(1, Mode.SITE).redirects())
        .extracting(Redirect::server)
        .containsExactly(gateway(0));
  }

  @Test
  void connectorUsesOnlyAReadyCoreDnsPodOfItsOwnNode() {
    var own = ServiceFixture.pod(0);
    var onEdge = ServiceFixture.pod(1);
    var unready =
        own.withAttributes(
            new ServiceSpec.PodAttributes(
                ServiceSpec.EndpointCondition.UNREADY,
                "",
                "",
                List.of(),
                List.of(),
                new TreeMap<>(),
                new TreeSet<>()));
    putKubeDns(unready, onEdge);
    assertThat(plan(0, Mode.CONNECTOR).redirects()).isEmpty();

    putKubeDns(own, onEdge);
    assertThat(plan(0, Mode.CONNECTOR).redirects())
        .containsExactly(
            new Redirect(DNS.getFirst(), IpAddress.parse("10.244.0.7"), 53, gateway(0)));
    assertThat(plan(0, Mode.DROP).redirects()).isEmpty();
  }

  private void putKubeDns(ServiceSpec.Pod... pods) {
    var like = ServiceFixture.till(pods);
    fabric.putService(
        new ServiceSpec(
            "kube-system",
            "kube-dns",
            like.clusterIps(),
            like.ports(),
            0,
            like.distribution(),
            like.pods(),
            like.options()));
  }

  @Test
  void usesNoAddressThatCalicoMayGiveToPod() {
    fabric.settings(
        new CloudPodNetworkSettings(
            CloudPodNetworkSettings.Cni.CALICO, new TreeSet<>(), new TreeMap<>(), new TreeMap<>()),
        FabricDnsSettings.DEFAULT);

    assertThat(plan(1, Mode.CONNECTOR).redirects()).isEmpty();
    assertThat(plan(0, Mode.CONNECTOR).listeners()).isEmpty();
  }

  @Test
  void listensOnConnectorWithFlannel() {
    fabric.settings(
        new CloudPodNetworkSettings(
            CloudPodNetworkSettings.Cni.FLANNEL, new TreeSet<>(), new TreeMap<>(), new TreeMap<>()),
        FabricDnsSettings.DEFAULT);

    assertThat(plan(0, Mode.CONNECTOR).listeners()).containsExactly(gateway(0));
  }

  @Test
  void redirectsAddressOfKubeDns() {
    var path = NodeDnsServerAddresses.of(facts(1), DNS);

    assertThat(DnsFallbackPlan.of(facts(1), Mode.CONNECTOR, path).redirects())
        .extracting(Redirect::address)
        .containsExactly(DNS.getFirst(), IpAddress.parse("10.96.0.10"));
  }

  @Test
  void redirectsNothingIfDisabled() {
    assertThat(plan(1, Mode.DROP))
        .isEqualTo(new DnsFallbackPlan("cni0", DNS, List.of(), List.of()));
    assertThat(plan(0, Mode.OFF)).isEqualTo(DnsFallbackPlan.NONE);
  }

  @Test
  void admitsOnlyNodesThatMayUseThisServer() {
    assertThat(DnsFallbackPlan.clientNode(facts(0), IpAddress.parse("10.244.3.7")))
        .isEqualTo(TestRecords.grant(3).fabricAddress());
    assertThat(DnsFallbackPlan.clientNode(facts(0), IpAddress.parse("192.0.2.1"))).isNull();
    assertThat(ServiceFixture.NODES)
        .filteredOn(node -> DnsFallbackPlan.clientNode(facts(1), gateway(node)) != null)
        .containsExactly(2);
  }

  private DnsFallbackPlan plan(int node, Mode mode) {
    return DnsFallbackPlan.of(
        facts(node), mode, new NodeDnsServerAddresses(List.of(), DNS, List.of()));
  }

  private ServiceDnsSnapshot facts(int node) {
    var host = hostSettings().withNameServers(DNS).build();
    var plan = NodeNetworkPlanner.plan(TestRecords.node(node), fabric.view, host);
    return new ServiceDnsSnapshot(
        fabric.services, fabric.view, plan, fabric.links, TrustedServiceExports.NONE);
  }

  private static IpAddress gateway(int node) {
    return TestRecords.grant(node).podCidrs().getFirst().gateway();
  }
}
