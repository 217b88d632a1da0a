// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testing;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/** Creates record payloads whose optional fields have their defaults. */
public final class TestPayloads {
  private TestPayloads() {}

  /** Returns the settings of a fabric whose cloud consists only of connectors. */
  public static FabricSettings settings(
      String cluster,
      SortedSet<Cidr> clusterCidrs,
      SortedSet<Cidr> serviceCidrs,
      Cidr fabricCidr,
      SortedMap<RecordSubjectId, List<IpAddress>> connectors,
      int mtu) {
    return new FabricSettings(
        cluster,
        clusterCidrs,
        serviceCidrs,
        fabricCidr,
        connectors,
        mtu,
        CloudPodNetworkSettings.NONE,
        ConnectorPorts.DEFAULT,
        FabricDnsSettings.DEFAULT,
        false);
  }

  public static NodeGrant grant(
      String name,
      SortedSet<NodeRole> roles,
      String site,
      String zone,
      String region,
      IpAddress fabricAddress,
      SortedSet<Cidr> podCidrs,
      List<IpAddress> publicAddresses,
      SortedSet<String> communities,
      SortedSet<RecordSubjectId> backbone,
      RecordPublicKey recordKey,
      IkeKey ikeKey) {
    return new NodeGrant(
        name,
        roles,
        site,
        zone,
        region,
        fabricAddress,
        podCidrs,
        publicAddresses,
        communities,
        backbone,
        recordKey,
        ikeKey,
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  /** Returns an admission of generation 0, without retained CIDRs or translation. */
  public static ClusterSetAdmission admission(
      String name,
      RecordPublicKey root,
      SortedSet<Cidr> podCidrs,
      SortedSet<Cidr> reservedCidrs,
      Cidr controlCidr,
      SortedSet<String> exportNamespaces,
      SortedMap<String, SortedSet<String>> communities,
      boolean removed) {
    return new ClusterSetAdmission(
        name,
        root,
        podCidrs,
        reservedCidrs,
        controlCidr,
        exportNamespaces,
        communities,
        removed,
        new TreeSet<>(),
        false,
        0,
        ClusterCidrTranslation.NONE);
  }
}
