// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Builds the records of a fabric whose cloud nodes use Flannel. Node 0 is the connector, node 1 is
 * a cloud agent, and all other nodes are edges.
 */
public final class FlannelFabric {

  public static final HostNetworkSettings DEFAULTS = hostSettings().inCloud().build();

  /** The host network of the cloud agent. */
  public static final UnderlayPrefixesAndRoutes HOST =
      new UnderlayPrefixesAndRoutes(
          new TreeSet<>(),
          new TreeMap<>(
              Map.of(pods(0), new UnderlayPrefixesAndRoutes.Router(pods(0).base(), "flannel.1"))));

  private FlannelFabric() {}

  public static Cidr pods(int number) {
    return Cidr.parse("10.0.0.0/8").block(24, number);
  }

  public static TrustedFabricView view(int edges) {
    return view(edges, Cni.FLANNEL);
  }

  static TrustedFabricView view(int edges, Cni cni) {
    var cloud =
        new CloudPodNetworkSettings(
            cni, Cidr.merged(List.of(pods(0), pods(1))), new TreeMap<>(), new TreeMap<>());
    var settings =
        new Payload.FabricSettings(
            "beijing",
            new TreeSet<>(Set.of(Cidr.parse("10.0.0.0/8"))),
            new TreeSet<>(Set.of(Cidr.parse("172.16.0.0/16"))),
            Cidr.parse("100.71.0.0/16"),
            new TreeMap<>(Map.of(Fabrics.subject(0), List.of(IpAddress.parse("192.0.2.1")))),
            1400,
            cloud,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    var all =
        new ArrayList<>(
            List.of(
                Fabrics.decoded(
                    new RecordSubjectId("beijing", "fabric"),
                    Fabrics.AUTHORITY,
                    new ReplicationScope.Fabric(),
                    settings,
                    1)));
    IntStream.range(0, edges + 2).forEach(number -> all.add(grant(number, pods(number), false, 1)));
    return Fabrics.view(all);
  }

  /**
   * Returns the argument for {@link TrustedFabricView#update} after an edge has received a new
   * grant.
   */
  public static Map<ReplicationScope, List<DecodedRecord>> regranted(
      int number, Cidr pods, boolean denied) {
    return Map.of(
        new ReplicationScope.OfNode(Fabrics.subject(number)),
        List.of(grant(number, pods, denied, 2)));
  }

  private static DecodedRecord grant(int number, Cidr pods, boolean denied, int version) {
    var roles =
        number == 0
            ? Set.of(NodeRole.CLOUD, NodeRole.CONNECTOR)
            : Set.of(number == 1 ? NodeRole.AGENT : NodeRole.EDGE);
    var node = Fabrics.subject(number);
    return Fabrics.decoded(
        node,
        Fabrics.AUTHORITY,
        new ReplicationScope.OfNode(node),
        new Payload.NodeGrant(
            "node" + number,
            new TreeSet<>(roles),
            "site" + number,
            "",
            "",
            Fabrics.fabricAddress(number),
            new TreeSet<>(Set.of(pods)),
            List.of(),
            new TreeSet<>(),
            new TreeSet<>(),
            Fabrics.key(256 + number),
            Fabrics.ikeKey(number),
            new CloudToEdgeAccessSettings(denied, new TreeSet<>()),
            0),
        version);
  }
}
