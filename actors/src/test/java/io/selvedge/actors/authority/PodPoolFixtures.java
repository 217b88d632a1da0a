// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.ReferenceAuthority.DesiredState;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.PodPool;
import io.selvedge.model.PolicyIntent;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Adds IPv4 and IPv6 pod pools to a desired state, and makes a random subset of the nodes get their
 * pod CIDRs from those pools.
 */
final class PodPoolFixtures {
  private PodPoolFixtures() {}

  static DesiredState withPools(DesiredState desired, Random random) {
    var old = desired.intent().fabric();
    var pools =
        List.of(
            new PodPool(Cidr.parse("10.244.0.0/21"), random.nextBoolean() ? 24 : 25),
            new PodPool(Cidr.parse("10.250.0.0/20"), 24),
            new PodPool(Cidr.parse("fd00:244::/48"), 64));
    var fabric =
        new FabricIntent(
            old.cluster(),
            old.clusterCidrs(),
            old.serviceCidrs(),
            old.connectors(),
            new TreeSet<>(pools),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    var nodes = new TreeMap<String, NodeIntent>();
    desired
        .intent()
        .nodes()
        .forEach((name, node) -> nodes.put(name, random.nextBoolean() ? node : withoutPods(node)));
    return new DesiredState(
        new Intent(
            fabric,
            nodes,
            desired.intent().communities(),
            new TreeMap<>(),
            ClusterSetIntent.NONE,
            PolicyIntent.EMPTY),
        desired.registrations(),
        desired.localRoutes());
  }

  private static NodeIntent withoutPods(NodeIntent node) {
    return new NodeIntent(
        node.name(),
        node.uid(),
        node.roles(),
        node.site(),
        node.zone(),
        node.region(),
        new TreeSet<>(),
        node.publicAddresses(),
        new TreeSet<>(),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }
}
