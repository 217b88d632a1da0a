// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds the records of three dual-stack clusters with five nodes each. The Community {@code all}
 * contains the cloud and {@code edge1} of each cluster, but not {@code edge2}.
 */
public record OverlayCluster(
    TestCluster keys, Cni cni, Cidr fabric, ClusterCidrTranslation translation) {
  public static final OverlayCluster HOST =
      new OverlayCluster(TestCluster.BEIJING, Cni.SELVEDGE, Cidr.parse("100.71.0.0/16"));
  public static final OverlayCluster IPV6_FABRIC =
      new OverlayCluster(TestCluster.SHANGHAI, Cni.SELVEDGE, Cidr.parse("fd71::/112"));
  public static final OverlayCluster FLANNEL =
      new OverlayCluster(TestCluster.SUZHOU, Cni.FLANNEL, Cidr.parse("100.71.0.0/16"));

  /** Like {@link #IPV6_FABRIC}, but with the lower half of each pod CIDR of the host. */
  public static final OverlayCluster EQUAL_IPV6_FABRIC =
      IPV6_FABRIC.translating(
          Map.of("10.100.0.0/17", "10.101.128.0/17", "fd40::/49", "fd41:0:0:8000::/49"),
          Map.of("172.20.0.0/16", "10.100.0.0/16", "fd64:0:7::/48", "fd40::/48"));

  /** Like {@link #FLANNEL}, but with the IPv4 pod CIDR of the host. */
  public static final OverlayCluster EQUAL_FLANNEL =
      FLANNEL.translating(
          Map.of("10.100.0.0/16", "10.102.0.0/16"), Map.of("172.21.0.0/16", "10.100.0.0/16"));

  public static final int CONNECTOR = 0;
  public static final int EDGE = 1;
  public static final int OTHER_EDGE = 2;
  public static final int AGENT = 3;
  public static final int STANDBY = 4;

  private static final List<String> NAMES = List.of("cloud1", "edge1", "edge2", "agent", "cloud2");
  private static final RecordVersion VERSION = new RecordVersion(1, 1);

  public OverlayCluster(TestCluster keys, Cni cni, Cidr fabric) {
    this(keys, cni, fabric, ClusterCidrTranslation.NONE);
  }

  private OverlayCluster translating(Map<String, String> own, Map<String, String> aliases) {
    return new OverlayCluster(
        keys, cni, fabric, new ClusterCidrTranslation(parse(own), parse(aliases)));
  }

  private static TreeMap<Cidr, Cidr> parse(Map<String, String> pairs) {
    var parsed = new TreeMap<Cidr, Cidr>();
    pairs.forEach((local, exposed) -> parsed.put(Cidr.parse(local), Cidr.parse(exposed)));
    return parsed;
  }

  /** Returns the pod CIDR of one IP family, as the cluster itself uses it. */
  public Cidr range(boolean v6) {
    return translation.own().keySet().stream()
        .filter(each -> each.isV6() == v6)
        .findFirst()
        .orElse(v6 ? Cidr.parse("fd4%d::/48".formatted(keys.number())) : keys.podCidr());
  }

  /** Returns the form that a prefix of another cluster has in this cluster. */
  public Cidr see(OverlayCluster other, Cidr prefix) {
    return translation.toLocal(other.translation.toExposed(List.of(prefix))).first();
  }

  public IpAddress see(OverlayCluster other, IpAddress address) {
    return see(other, address.asCidr()).base();
  }

  public Cidr pods(int node, boolean v6) {
    return range(v6).block(v6 ? 64 : 24, node);
  }

  public IpAddress fabricAddress(int node) {
    return fabric.address(10L + node);
  }

  public IpAddress controlAddress(int connector) {
    return admission().controlAddress(listed(connector));
  }

  public ClusterSetAdmission admission() {
    var base = keys.admission("all");
    return TestPayloads.admission(
            base.name(),
            base.root(),
            ranges(),
            new TreeSet<>(),
            base.controlCidr(),
            base.exportNamespaces(),
            base.communities(),
            false)
        .withAddresses(translation.toExposed(ranges()), new TreeSet<>(), translation);
  }

  /** Returns the view of this cluster's nodes before the cluster has joined. */
  public TrustedFabricView standalone() {
    var connectors = new TreeMap<RecordSubjectId, List<IpAddress>>();
    List.of(CONNECTOR, STANDBY)
        .forEach(node ->
            connectors.put(keys.subject(node), List.of(IpAddress.parse("192.0.2." + (1 + node)))));
    var settings =
        new Payload.FabricSettings(
            keys.name(),
            ranges(),
            new TreeSet<>(List.of(Cidr.parse("10.96.0.0/16"))),
            fabric,
            connectors,
            1400,
            new CloudPodNetworkSettings(
                cni, podsOf(CONNECTOR, AGENT, STANDBY), new TreeMap<>(), new TreeMap<>()),
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    var records = new ArrayList<SignedRecord>();
    records.add(keys.bundle(1, keys.authority()));
    records.add(
        keys.authority()
            .sign(
                new RecordSubjectId(keys.name(), "fabric"),
                new ReplicationScope.Fabric(),
                VERSION,
                settings));
    IntStream.range(0, NAMES.size()).forEach(node -> records.add(grant(node)));
    return TrustedFabricView.of(
        records.stream().map(each -> each.decode().orElseThrow()).toList(), keys.root().key());
  }

  /** Returns the view of this cluster's nodes after all three clusters have joined. */
  public TrustedFabricView joined() {
    return joined(
        translation.translates()
            ? List.of(EQUAL_IPV6_FABRIC, EQUAL_FLANNEL)
            : List.of(IPV6_FABRIC, FLANNEL));
  }

  /** Returns the view of this cluster's nodes after the given members have joined the host. */
  public TrustedFabricView joined(List<OverlayCluster> members) {
    var membership =
        new ClusterSetMembership(
            HOST.keys.name(),
            HOST.keys.root().key(),
            true,
            new TreeSet<>(),
            new TreeSet<>(),
            new TreeSet<>(),
            0);
    var view =
        standalone()
            .with(
                keys.authority()
                    .sign(
                        new RecordSubjectId(keys.name(), "membership"),
                        new ReplicationScope.Fabric(),
                        VERSION,
                        membership));
    for (var each : Stream.concat(Stream.of(HOST), members.stream()).toList()) {
      view = view.with(HOST.keys.admit(each.admission(), 1)).with(each.profile());
    }
    return view;
  }

  /** Returns the record in which a connector reports its route to one cluster. */
  public SignedRecord route(int connector, OverlayCluster to, RemoteClusterRoutes.State state) {
    var routes =
        new TreeMap<>(Map.of(to.keys.name(), new RemoteClusterRoutes.Route(state, "cloud1", 0)));
    var subject = keys.subject(connector);
    return signer(connector)
        .sign(
            subject,
            new ReplicationScope.OfNode(subject),
            VERSION,
            new RemoteClusterRoutes(routes));
  }

  /** Returns a record of one of this cluster's nodes about itself. */
  public SignedRecord report(int node, Payload payload) {
    var subject = keys.subject(node);
    return signer(node).sign(subject, new ReplicationScope.OfNode(subject), VERSION, payload);
  }

  /** Returns the record in which a connector describes an edge to other clusters. */
  public SignedRecord export(int connector, ExportedEdge edge) {
    return signer(connector)
        .sign(
            ExportedEdge.subject(keys.name(), edge.name()),
            new ReplicationScope.OfExports(keys.name()),
            VERSION,
            edge);
  }

  public IkeKey ikeKey(int node) {
    return Fabrics.ikeKey(keyNumber(node));
  }

  public NodeNetworkPlan plan(int node, TrustedFabricView view) {
    return NodeNetworkPlanner.plan(keys.subject(node), view, Fabrics.DEFAULTS);
  }

  private SignedRecord profile() {
    var members =
        new TreeMap<>(
            Map.of(
                ClusterSetAdmission.CLOUD_MEMBER,
                translation.toExposed(podsOf(CONNECTOR, AGENT, STANDBY)),
                "edge1",
                translation.toExposed(podsOf(EDGE))));
    var connectors = List.of(listed(CONNECTOR), listed(STANDBY));
    return keys.sign(
        keys.authority(),
        new MemberClusterProfile("", "", keys.profile().trust(), connectors, members, false),
        1);
  }

  private MemberClusterProfile.Connector listed(int node) {
    return new MemberClusterProfile.Connector(
        NAMES.get(node),
        signer(node).key(),
        Fabrics.ikeKey(keyNumber(node)),
        10 + node,
        List.of(),
        0);
  }

  private SignedRecord grant(int node) {
    var roles =
        switch (node) {
          case CONNECTOR, STANDBY -> List.of(NodeRole.CLOUD, NodeRole.CONNECTOR);
          case AGENT -> List.of(NodeRole.AGENT);
          default -> List.of(NodeRole.EDGE);
        };
    var grant =
        TestPayloads.grant(
            NAMES.get(node),
            new TreeSet<>(roles),
            NAMES.get(node),
            "",
            "",
            fabricAddress(node),
            podsOf(node),
            List.of(),
            new TreeSet<>(),
            new TreeSet<>(),
            signer(node).key(),
            Fabrics.ikeKey(keyNumber(node)));
    return keys.authority()
        .sign(keys.subject(node), new ReplicationScope.OfNode(keys.subject(node)), VERSION, grant);
  }

  private RecordSigner signer(int node) {
    return TestKeys.signer(keyNumber(node));
  }

  private int keyNumber(int node) {
    return 200 + NAMES.size() * keys.number() + node;
  }

  private SortedSet<Cidr> ranges() {
    return new TreeSet<>(List.of(range(false), range(true)));
  }

  private SortedSet<Cidr> podsOf(int... nodes) {
    var all = new TreeSet<Cidr>();
    for (int node : nodes) {
      all.addAll(List.of(pods(node, false), pods(node, true)));
    }
    return all;
  }
}
