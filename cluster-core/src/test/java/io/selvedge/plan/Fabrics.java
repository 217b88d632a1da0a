// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestPayloads;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Builds the records of test fabrics. Node 0 is the connector, and the other nodes are edges. The
 * records are unsigned and are treated as verified.
 */
public final class Fabrics {
  public static final RecordPublicKey AUTHORITY = key(255);
  public static final HostNetworkSettings DEFAULTS = hostSettings().build();

  private final List<DecodedRecord> records = new ArrayList<>();
  private final Map<String, SortedSet<Integer>> communities = new TreeMap<>();
  private final Map<Integer, SortedSet<Integer>> backbone = new TreeMap<>();
  private long sequence;

  /** The type of an edge's attachment to the underlay network. */
  public enum Attachment {
    NATED,
    PUBLIC,
    ANNOTATED
  }

  /** The number, site and attachment of a node to create. */
  public record NodeShape(int number, String site, Attachment attachment) {}

  public static RecordSubjectId subject(int number) {
    return new RecordSubjectId("beijing", "uid-%03d".formatted(number));
  }

  public static RecordPublicKey key(int number) {
    var bytes = new byte[32];
    bytes[31] = (byte) number;
    bytes[30] = (byte) (number >> 8);
    return new RecordPublicKey(Bytes.of(bytes));
  }

  public static IkeKey ikeKey(int number) {
    var bytes = new byte[91];
    bytes[90] = (byte) number;
    bytes[89] = (byte) (number >> 8);
    return new IkeKey(Bytes.of(bytes));
  }

  public static IpAddress fabricAddress(int number) {
    return Cidr.parse("100.71.0.0/16").address(10 + number);
  }

  public static IpAddress underlay(int number) {
    return IpAddress.parse("10.99.%d.2".formatted(octet(number)));
  }

  public static Cidr pods(int number) {
    return Cidr.parse("10.244.%d.0/24".formatted(octet(number)));
  }

  /**
   * Returns the address octet of a node. Nodes from 255 up share one octet, so a fabric may contain
   * only one of them.
   */
  private static int octet(int number) {
    return Math.min(number, 255);
  }

  /**
   * Returns the records of a fabric with the given edges and Communities. Members are given as node
   * numbers.
   */
  public static List<DecodedRecord> of(
      Collection<NodeShape> edges, Map<String, ? extends Collection<Integer>> communities) {
    return of(edges, communities, Map.of());
  }

  /**
   * Returns the records of a fabric that also has a backbone, given as the peer numbers in each
   * node's grant.
   */
  public static List<DecodedRecord> of(
      Collection<NodeShape> edges,
      Map<String, ? extends Collection<Integer>> communities,
      Map<Integer, ? extends Collection<Integer>> backbone) {
    var fabric = new Fabrics();
    backbone.forEach((node, peers) -> fabric.backbone.put(node, new TreeSet<>(peers)));
    communities.forEach((name, numbers) -> fabric.communities.put(name, new TreeSet<>(numbers)));
    fabric.settings();
    fabric.node(new NodeShape(0, "cloud", Attachment.ANNOTATED), true);
    edges.forEach(edge -> fabric.node(edge, false));
    fabric.communities.forEach(fabric::community);
    return fabric.records;
  }

  /** Returns a copy of the records in which the connectors run IKE workers. */
  public static List<DecodedRecord> withWorkers(List<DecodedRecord> records) {
    return withPorts(records, ports -> new ConnectorPorts(ports.udp(), ports.tcp(), true));
  }

  /** Returns a copy of the records in which the connectors have other ports. */
  public static List<DecodedRecord> withPorts(
      List<DecodedRecord> records, UnaryOperator<ConnectorPorts> change) {
    return records.stream()
        .map(record ->
            record.payload() instanceof Payload.FabricSettings original
                ? new DecodedRecord(
                    record.header(), withPorts(original, change.apply(original.ports())))
                : record)
        .toList();
  }

  /** Returns a copy of the records in which the Fabric requires a post-quantum key exchange. */
  public static List<DecodedRecord> requiringPostQuantum(List<DecodedRecord> records) {
    return records.stream()
        .map(record ->
            record.payload() instanceof Payload.FabricSettings original
                ? new DecodedRecord(record.header(), requiringPostQuantum(original))
                : record)
        .toList();
  }

  static Payload requiringPostQuantum(Payload.FabricSettings original) {
    return new Payload.FabricSettings(
        original.cluster(),
        original.clusterCidrs(),
        original.serviceCidrs(),
        original.fabricCidr(),
        original.connectors(),
        original.mtu(),
        original.cloud(),
        original.ports(),
        original.dns(),
        true);
  }

  private static Payload withPorts(Payload.FabricSettings original, ConnectorPorts ports) {
    return new Payload.FabricSettings(
        original.cluster(),
        original.clusterCidrs(),
        original.serviceCidrs(),
        original.fabricCidr(),
        original.connectors(),
        original.mtu(),
        original.cloud(),
        ports,
        FabricDnsSettings.DEFAULT,
        false);
  }

  /**
   * Returns a copy of the records in which the given edge is a second connector, and all connectors
   * accept TCP on port 443.
   */
  public static List<DecodedRecord> withConnector(int number, List<DecodedRecord> records) {
    return withRoles(number, List.of(NodeRole.AGENT, NodeRole.CONNECTOR), records).stream()
        .map(record ->
            new DecodedRecord(
                record.header(),
                switch (record.payload()) {
                  case Payload.FabricSettings original -> {
                    var connectors = new TreeMap<>(original.connectors());
                    connectors.put(subject(number), List.of(underlay(number)));
                    yield new Payload.FabricSettings(
                        original.cluster(),
                        original.clusterCidrs(),
                        original.serviceCidrs(),
                        original.fabricCidr(),
                        connectors,
                        original.mtu(),
                        original.cloud(),
                        new ConnectorPorts(0, 443, original.ports().workers()),
                        FabricDnsSettings.DEFAULT,
                        false);
                  }
                  default -> record.payload();
                }))
        .toList();
  }

  /** Returns a copy of the records in which a node has the given roles. */
  public static List<DecodedRecord> withRoles(
      int number, List<NodeRole> roles, List<DecodedRecord> records) {
    return records.stream()
        .map(record ->
            record.payload() instanceof Payload.NodeGrant original
                    && record.header().subject().equals(subject(number))
                ? new DecodedRecord(
                    record.header(),
                    TestPayloads.grant(
                        original.name(),
                        new TreeSet<>(roles),
                        original.site(),
                        "",
                        "",
                        original.fabricAddress(),
                        original.podCidrs(),
                        original.publicAddresses(),
                        original.communities(),
                        original.backbone(),
                        original.recordKey(),
                        original.ikeKey()))
                : record)
        .toList();
  }

  /** Returns a record that a node publishes about itself. */
  public static DecodedRecord selfRecord(int number, Payload payload) {
    return decoded(
        subject(number), key(number), new ReplicationScope.OfNode(subject(number)), payload, 9_998);
  }

  public static TrustedFabricView view(Collection<DecodedRecord> records) {
    return TrustedFabricView.of(records, AUTHORITY);
  }

  public static NodeNetworkPlan plan(int node, TrustedFabricView view) {
    return NodeNetworkPlanner.plan(subject(node), view, DEFAULTS);
  }

  private void settings() {
    publish(
        new RecordSubjectId("beijing", "fabric"),
        AUTHORITY,
        new ReplicationScope.Fabric(),
        TestPayloads.settings(
            "beijing",
            new TreeSet<>(List.of(Cidr.parse("10.244.0.0/16"))),
            new TreeSet<>(List.of(Cidr.parse("10.96.0.0/16"))),
            Cidr.parse("100.71.0.0/16"),
            new TreeMap<>(Map.of(subject(0), List.of(underlay(0)))),
            1400));
  }

  private void node(NodeShape shape, boolean connector) {
    int number = shape.number();
    var member = new TreeSet<String>();
    communities.forEach((name, numbers) -> {
      if (numbers.contains(number)) {
        member.add(name);
      }
    });
    var peers = new TreeSet<RecordSubjectId>();
    backbone.getOrDefault(number, new TreeSet<>()).forEach(peer -> peers.add(subject(peer)));
    boolean annotated = shape.attachment() == Attachment.ANNOTATED;
    publish(
        subject(number),
        AUTHORITY,
        new ReplicationScope.OfNode(subject(number)),
        TestPayloads.grant(
            "node" + number,
            new TreeSet<>(
                connector ? List.of(NodeRole.CLOUD, NodeRole.CONNECTOR) : List.of(NodeRole.EDGE)),
            shape.site(),
            "",
            "",
            fabricAddress(number),
            new TreeSet<>(List.of(pods(number))),
            annotated ? List.of(underlay(number)) : List.of(),
            member,
            peers,
            key(number),
            ikeKey(number)));
    publish(
        subject(number),
        key(number),
        new ReplicationScope.OfNode(subject(number)),
        new Payload.Endpoint(List.of(underlay(number)), 500, 1));
    if (!connector) {
      publish(
          subject(number),
          key(0),
          new ReplicationScope.OfNode(subject(number)),
          new Payload.ObservedNatEndpoint(
              underlay(number), 4500, shape.attachment() == Attachment.NATED));
    }
  }

  private void community(String name, SortedSet<Integer> members) {
    var subjects = new TreeSet<RecordSubjectId>();
    members.forEach(number -> subjects.add(subject(number)));
    publish(
        new RecordSubjectId("beijing", "community:" + name),
        AUTHORITY,
        new ReplicationScope.OfCommunity(name),
        new Payload.Community(name, subjects));
  }

  public static DecodedRecord revocation(int number) {
    return decoded(
        subject(number),
        AUTHORITY,
        new ReplicationScope.Fabric(),
        new Payload.Revocation(key(number), "test"),
        9_999);
  }

  private void publish(
      RecordSubjectId subject, RecordPublicKey writer, ReplicationScope scope, Payload payload) {
    records.add(decoded(subject, writer, scope, payload, ++sequence));
  }

  public static DecodedRecord decoded(
      RecordSubjectId subject,
      RecordPublicKey writer,
      ReplicationScope scope,
      Payload payload,
      long sequence) {
    return new DecodedRecord(
        new RecordHeader(payload.type(), subject, writer, scope, new RecordVersion(1, sequence)),
        payload);
  }

  /** Returns whether a plan's filter passes all packets from one prefix to another. */
  public static boolean allows(NodeNetworkPlan plan, Cidr from, Cidr to) {
    var members = plan.resources(PacketFilterResource.CommunityCidr.class);
    return plan.resources(PacketFilterResource.AllowedCidrPair.class).stream()
            .anyMatch(pair -> pair.source().contains(from) && pair.destination().contains(to))
        || members.stream()
            .filter(source -> source.cidr().contains(from))
            .flatMap(source -> members.stream().filter(source::reaches))
            .anyMatch(target -> target.cidr().contains(to));
  }

  /** Returns the conditions of a node that has observed only the use of its peers. */
  public static LocalConditions using(PeerUsage usage) {
    return new LocalConditions(
        Map.of(),
        SelectedUplinks.HOST_ROUTES,
        UnderlayPrefixesAndRoutes.UNKNOWN,
        Set.of(),
        Set.of(),
        usage);
  }

  /** Returns the plan of a node that has chosen its endpoints and uplinks. */
  public static NodeNetworkPlan plan(
      int node,
      TrustedFabricView view,
      Map<String, ConnectorChoice> choices,
      SelectedUplinks uplinks) {
    return new IncrementalPlanner(subject(node), DEFAULTS)
        .next(
            view,
            new LocalConditions(
                choices, uplinks, UnderlayPrefixesAndRoutes.UNKNOWN, Set.of(), Set.of(), null));
  }
}
