// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import static io.selvedge.model.TransportProtocol.TCP;
import static io.selvedge.model.TransportProtocol.UDP;
import static io.selvedge.plan.HostSettingsBuilder.hostSettings;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.plan.policy.PolicyNatAddressMap.RelayedPort;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.service.TrustedServices;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests a fabric with the connector 0 and the edges 1 and 2, which share a Community. */
class PolicyNatAddressMapBuilderTest {
  private static final IpAddress API_SERVER = IpAddress.parse("172.31.0.10");
  private static final IpAddress CLOUD_HOST = IpAddress.parse("172.31.0.2");
  private static final IpAddress DNS = IpAddress.parse("169.254.25.10");
  private static final HostNetworkSettings HOST =
      hostSettings().withNameServers(List.of(DNS)).build();

  private final PolicyNatAddressMapBuilder finder = new PolicyNatAddressMapBuilder();

  @Test
  void edgeReachesApiServerDnsFallbackAndCloudHostAtGateways() {
    var found = find(1, TrustedServices.NONE);

    var peers = List.of(gateway(0), gateway(2));
    assertThat(found.relays())
        .containsExactly(
            new RelayedPort(List.of(gateway(0)), TCP, 7950, Map.of(API_SERVER, 6443), false),
            new RelayedPort(peers, TCP, 1054, Map.of(DNS, 53), true),
            new RelayedPort(peers, UDP, 1054, Map.of(DNS, 53), true));
    assertThat(found.hosts()).isEqualTo(Map.of(gateway(0), Set.of(CLOUD_HOST)));
  }

  /** A connector also has an address in the second cluster CIDR, which is no DNS server. */
  @Test
  void connectorSubstitutesOnlyItsDnsServer() {
    assertThat(find(0, Fabrics.withConnector(2, records()), TrustedServices.NONE).relays())
        .extracting(RelayedPort::servers)
        .containsOnly(Map.of(DNS, 53));
  }

  @Test
  void followsEndpointsInTheHostNetworkOfOtherNodes() {
    var host = IpAddress.parse("192.168.5.2");
    var spec =
        ServiceSpec.tombstone("shop", "agent")
            .withFrontend(List.of(IpAddress.parse("172.16.0.9")), new TreeSet<>())
            .withPods(
                List.of(
                    endpoint(1, IpAddress.parse("192.168.5.1")),
                    endpoint(2, host),
                    endpoint(2, Fabrics.pods(2).address(7))));
    var services =
        TrustedServices.NONE.toBuilder().put(spec.id(), spec, new RecordVersion(1, 1)).build();

    assertThat(find(1, services).hosts())
        .isEqualTo(Map.of(gateway(0), Set.of(CLOUD_HOST), gateway(2), Set.of(host)));
    assertThat(find(1, TrustedServices.NONE).hosts()).containsOnlyKeys(gateway(0));
  }

  private static ServiceSpec.Pod endpoint(int node, IpAddress address) {
    return new ServiceSpec.Pod(
        Fabrics.subject(node), "", address, ServiceSpec.PodAttributes.DEFAULT);
  }

  private static IpAddress gateway(int node) {
    return Fabrics.pods(node).gateway();
  }

  private static List<DecodedRecord> records() {
    var edges =
        List.of(new NodeShape(1, "a", Attachment.PUBLIC), new NodeShape(2, "b", Attachment.PUBLIC));
    return Fabrics.of(edges, Map.of("line", List.of(1, 2)));
  }

  private PolicyNatAddressMap find(int node, TrustedServices services) {
    return find(node, records(), services);
  }

  private PolicyNatAddressMap find(
      int node, List<DecodedRecord> records, TrustedServices services) {
    var view =
        Fabrics.view(records.stream().map(PolicyNatAddressMapBuilderTest::withCloud).toList());
    return finder.find(view, NodeNetworkPlanner.plan(Fabrics.subject(node), view, HOST), services);
  }

  private static DecodedRecord withCloud(DecodedRecord record) {
    if (!(record.payload() instanceof FabricSettings old)) {
      return record;
    }
    var cidrs = new TreeSet<>(old.clusterCidrs());
    cidrs.add(Cidr.parse("11.0.0.0/16"));
    var cloud =
        new CloudPodNetworkSettings(
            CloudPodNetworkSettings.Cni.SELVEDGE,
            new TreeSet<>(),
            new TreeMap<>(Map.of(CLOUD_HOST, gateway(0))),
            new TreeMap<>(Map.of(API_SERVER, 6443)));
    return Fabrics.decoded(
        record.header().subject(),
        Fabrics.AUTHORITY,
        new ReplicationScope.Fabric(),
        new FabricSettings(
            old.cluster(),
            cidrs,
            old.serviceCidrs(),
            old.fabricCidr(),
            old.connectors(),
            1400,
            cloud,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false),
        1);
  }
}
