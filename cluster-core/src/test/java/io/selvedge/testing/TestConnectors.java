// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testing;

import static io.selvedge.testing.TestCluster.BEIJING;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.NodeRole;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Builds the plans of a cluster set with the host Beijing and the members Shanghai and Suzhou. Each
 * cluster has the edge {@code edge1} (node 1) and the connector {@code cloud1} (node 0), and
 * optionally the connector {@code cloud2} (node 2). The members share a Community.
 */
public final class TestConnectors {
  public static final List<TestCluster> CLUSTERS =
      List.of(BEIJING, TestCluster.SHANGHAI, TestCluster.SUZHOU);

  private static final Cidr FABRIC = Cidr.parse("100.71.0.0/16");
  private static final RecordVersion VERSION = new RecordVersion(1, 1);

  private final List<Integer> connectors;
  private final Map<RecordSubjectId, IkeKey> keys = new HashMap<>();
  private final Map<TestCluster, List<IpAddress>> addresses = new HashMap<>();
  private final Map<RecordSubjectId, RemoteClusterRoutes> reports = new HashMap<>();
  private int publicPort;

  public TestConnectors(boolean twoConnectors) {
    connectors = twoConnectors ? List.of(0, 2) : List.of(0);
  }

  public static IpAddress fabricAddress(int node) {
    return FABRIC.address(10L + node);
  }

  public static IpAddress controlAddress(TestCluster cluster, int node) {
    return cluster.admission().controlCidr().address(10L + node);
  }

  public void setKey(TestCluster cluster, int node, IkeKey key) {
    keys.put(cluster.subject(node), key);
  }

  /** Sets the public addresses that a cluster's profile lists for its connectors. */
  public void setAddresses(TestCluster cluster, String... listed) {
    addresses.put(cluster, List.of(listed).stream().map(IpAddress::parse).toList());
  }

  public void setPublicPort(int port) {
    publicPort = port;
  }

  /** Sets the record that a connector has published. */
  public void setReport(TestCluster cluster, int node, RemoteClusterRoutes routes) {
    reports.put(cluster.subject(node), routes);
  }

  public NodeNetworkPlan plan(TestCluster cluster, int node) {
    return NodeNetworkPlanner.plan(cluster.subject(node), view(cluster), Fabrics.DEFAULTS);
  }

  public TrustedFabricView view(TestCluster own) {
    var records = new ArrayList<>(List.of(own.bundle(1, own.authority())));
    var listed = new TreeMap<RecordSubjectId, List<IpAddress>>();
    connectors.forEach(node -> listed.put(own.subject(node), List.of(own.publicAddress())));
    var settings =
        TestPayloads.settings(
            own.name(),
            setOf(own.podCidr()),
            setOf(Cidr.parse("10.96.0.0/16")),
            FABRIC,
            listed,
            1400);
    records.add(
        own.authority()
            .sign(
                new RecordSubjectId(own.name(), "fabric"),
                new ReplicationScope.Fabric(),
                VERSION,
                settings));
    records.add(
        own.authority()
            .sign(
                new RecordSubjectId(own.name(), "membership"),
                new ReplicationScope.Fabric(),
                VERSION,
                new ClusterSetMembership(
                    BEIJING.name(),
                    BEIJING.root().key(),
                    true,
                    new TreeSet<>(),
                    new TreeSet<>(),
                    new TreeSet<>(),
                    0)));
    records.add(grant(own, 1));
    for (int node : connectors) {
      records.add(grant(own, node));
      var report = reports.get(own.subject(node));
      if (report != null) {
        records.add(
            own.signer(node)
                .sign(
                    own.subject(node),
                    new ReplicationScope.OfNode(own.subject(node)),
                    VERSION,
                    report));
      }
    }
    for (var cluster : CLUSTERS) {
      records.add(
          BEIJING.admit(
              cluster.equals(BEIJING) ? cluster.admission() : cluster.admission("members"), 1));
      records.add(cluster.sign(cluster.authority(), profile(cluster), 1));
    }
    return TrustedFabricView.of(
        records.stream().map(each -> each.decode().orElseThrow()).toList(), own.root().key());
  }

  private MemberClusterProfile profile(TestCluster cluster) {
    var base = cluster.profile();
    var publicAddresses = addresses.getOrDefault(cluster, List.of(cluster.publicAddress()));
    var listed =
        connectors.stream()
            .map(node ->
                new MemberClusterProfile.Connector(
                    name(node),
                    cluster.signer(node).key(),
                    key(cluster, node),
                    10 + node,
                    publicAddresses,
                    publicPort))
            .toList();
    return new MemberClusterProfile(
        base.zone(), base.region(), base.trust(), listed, base.members(), false);
  }

  private SignedRecord grant(TestCluster cluster, int node) {
    var roles =
        new TreeSet<>(
            node == 1 ? List.of(NodeRole.EDGE) : List.of(NodeRole.CLOUD, NodeRole.CONNECTOR));
    var grant =
        TestPayloads.grant(
            name(node),
            roles,
            name(node),
            "",
            "",
            fabricAddress(node),
            setOf(cluster.pods(node)),
            List.of(),
            new TreeSet<>(),
            new TreeSet<>(),
            cluster.signer(node).key(),
            key(cluster, node));
    return cluster
        .authority()
        .sign(
            cluster.subject(node),
            new ReplicationScope.OfNode(cluster.subject(node)),
            VERSION,
            grant);
  }

  private IkeKey key(TestCluster cluster, int node) {
    return keys.getOrDefault(
        cluster.subject(node), Fabrics.ikeKey(1_000 + 5 * cluster.number() + node));
  }

  private static String name(int node) {
    return List.of("cloud1", "edge1", "cloud2").get(node);
  }

  private static SortedSet<Cidr> setOf(Cidr cidr) {
    return new TreeSet<>(List.of(cidr));
  }
}
