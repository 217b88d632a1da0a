// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests planning when the cloud nodes use another CNI plugin. */
class CloudEdgeAccessPlannerTest {

  private static final String ROUTE =
      "route 10.0.2.0/24 table 223 dev flannel.1 via 10.0.0.0 onlink src 10.0.1.1";
  private static final String UNREACHABLE = "route unreachable 10.0.2.0/24 table 223";

  private final TrustedFabricView view = FlannelFabric.view(2);

  @Test
  void routesEdgesViaConnectorWhileItResponds() {
    var plan = plan(1, view);
    assertThat(FlannelFabric.HOST.withEdgeRoutes(plan, Set.of()).ip())
        .containsKey(ROUTE)
        .doesNotContainKey(UNREACHABLE);
    assertThat(FlannelFabric.HOST.withEdgeRoutes(plan, Set.of(IpAddress.parse("10.0.0.1"))).ip())
        .containsKey(UNREACHABLE)
        .doesNotContainKey(ROUTE);
    assertThat(UnderlayPrefixesAndRoutes.UNKNOWN.withEdgeRoutes(plan, Set.of()).ip())
        .containsKey(UNREACHABLE);
  }

  /** Edges probe this address, and the connector's routes use it as their source. */
  @Test
  void assignsCalicoTunnelAddressToOwnDevice() {
    var calico =
        FlannelFabric.view(2, CloudPodNetworkSettings.Cni.CALICO)
            .update(FlannelFabric.regranted(0, Cidr.parse("10.0.0.67/32"), false));
    var address =
        new KernelIpResource.Address(
            IpAddress.parse("10.0.0.67"), HostNetworkSettings.OWN_DEVICE_WITH_CALICO);
    assertThat(plan(0, calico).ip()).containsKey(address.key());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 9})
  void leavesCloudPodsAndServicesUnmanagedWithOrWithoutGrant(int node) {
    var plan = plan(node, view);
    assertThat(plan.cni()).isEmpty();
    assertThat(plan.ip().keySet())
        .noneMatch(key -> key.matches("(bridge|probe) .*|route \\S+ dev .*"));
    assertThat(plan.filter().keySet())
        .noneMatch(key -> key.matches("(own|services) .*|cluster 10.0.[01].0/.*"));
  }

  @Test
  void cloudAgentTunnelCoversOnlyFabricAddresses() {
    var onAgent =
        Objects.requireNonNull(plan(1, view).peers().firstEntry().getValue().connection());
    var onConnector =
        Objects.requireNonNull(plan(0, view).peers().firstEntry().getValue().connection());
    assertThat(onAgent.remoteSelectors())
        .isEqualTo(onConnector.localSelectors())
        .containsExactly(Cidr.parse("100.71.0.0/16"));
    assertThat(onAgent.localSelectors())
        .isEqualTo(onConnector.remoteSelectors())
        .containsExactly(Fabrics.fabricAddress(1).asCidr());
  }

  @Test
  void enforcesCloudIsolationOnEdgeConnectorAndAgent() {
    var isolated = view.update(FlannelFabric.regranted(2, FlannelFabric.pods(2), true));
    assertThat(plan(2, view).filter()).containsKey("pair 10.0.2.0/24 10.0.0.0/23");
    assertThat(plan(2, isolated).filter().keySet())
        .filteredOn(key -> key.startsWith("pair"))
        .containsExactly("pair 10.0.2.0/24 10.0.2.0/24");
    assertThat(plan(0, isolated).filter())
        .containsKeys("cluster 10.0.2.0/24", "open 10.0.3.0/24")
        .doesNotContainKey("open 10.0.2.0/24");
    assertThat(FlannelFabric.HOST.withEdgeRoutes(plan(1, isolated), Set.of()).ip())
        .containsKey(UNREACHABLE);
    assertThat(plan(2, isolated).relay().keySet())
        .as("the edge keeps its tunnel")
        .isEqualTo(plan(2, view).relay().keySet());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void incrementalPlanMatchesFullPlan(int node) {
    var planner = new IncrementalPlanner(Fabrics.subject(node), FlannelFabric.DEFAULTS);
    var current = view;
    for (var change :
        List.of(
            FlannelFabric.regranted(2, FlannelFabric.pods(7), false),
            FlannelFabric.regranted(3, FlannelFabric.pods(2), true),
            Map.<ReplicationScope, List<DecodedRecord>>of(
                new ReplicationScope.OfNode(Fabrics.subject(0)), List.of()))) {
      assertThat(planner.next(current)).isSameAs(planner.next(current));
      current = current.update(change);
      assertThat(planner.next(current)).isEqualTo(plan(node, current));
    }
  }

  @Test
  void mergedPrefixesCoverSameAddresses() {
    var prefixes =
        Stream.of(
                "10.0.1.0/24",
                "10.0.2.0/24",
                "10.0.3.0/25",
                "10.0.3.128/25",
                "10.0.3.130/32",
                "10.0.4.0/24",
                "fd00::/24")
            .map(Cidr::parse)
            .toList();
    assertThat(Cidr.merged(prefixes))
        .containsExactlyInAnyOrder(
            prefixes.getFirst(),
            Cidr.parse("10.0.2.0/23"),
            Cidr.parse("10.0.4.0/24"),
            prefixes.getLast());
  }

  private static NodeNetworkPlan plan(int node, TrustedFabricView view) {
    return NodeNetworkPlanner.plan(Fabrics.subject(node), view, FlannelFabric.DEFAULTS);
  }
}
