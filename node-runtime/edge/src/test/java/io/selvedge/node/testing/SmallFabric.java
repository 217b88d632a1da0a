// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.testing;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.policy.PolicyRecordPacker;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A test fixture with one connector (node 0) and several edge nodes that share one Community and
 * one site. The records have real signatures. Fabric addresses are loopback addresses, so that the
 * nodes can exchange real datagrams.
 */
public final class SmallFabric {
  public static final HostNetworkSettings DEFAULTS = hostSettings().withApiPort(2552).build();

  private static final SecureRandom RANDOM = new SecureRandom();

  private final Cidr prefix;
  private final int connector;
  private final Set<Integer> spares = new TreeSet<>();
  private final RecordSigner authority = signer(RecordKeyPair.generate(RANDOM));
  private final List<RecordKeyPair> keys = new ArrayList<>();
  private final List<IkeKeys> ikeKeys = new ArrayList<>();
  private final List<SignedRecord> records = new ArrayList<>();
  private long sequence;

  /**
   * Creates and signs all records of the fabric.
   *
   * @param prefix the prefix of the fabric addresses; use a different subnet of 127.0.0.0/8 in each
   *     test
   */
  public SmallFabric(String prefix, int edges) {
    this(prefix, edges, 0);
  }

  /**
   * Creates a fabric in which the node with index {@code connector} is a second connector instead
   * of an edge node.
   */
  public SmallFabric(String prefix, int edges, int connector) {
    this.connector = connector;
    this.prefix = Cidr.parse(prefix);
    for (int node = 0; node <= edges; node++) {
      keys.add(RecordKeyPair.generate(RANDOM));
      ikeKeys.add(IkeKeys.generate(RANDOM));
    }
    setCloudNetwork(CloudPodNetworkSettings.NONE);
    for (int node = 0; node <= edges; node++) {
      publish(subject(node), new ReplicationScope.OfNode(subject(node)), grant(node));
    }
    setCommunityMembers(IntStream.rangeClosed(1, edges).toArray());
    for (int node = 0; node <= edges; node++) {
      var endpoint =
          new Payload.Endpoint(
              List.of(
                  IpAddress.parse(
                      "192.168.%d.%d".formatted(50 + (10 + node) / 256, (10 + node) % 256))),
              500,
              1);
      records.add(
          signer(keys.get(node))
              .sign(
                  subject(node),
                  new ReplicationScope.OfNode(subject(node)),
                  new RecordVersion(1, 1),
                  endpoint));
    }
  }

  /**
   * Publishes a new version of the Community record, signed by the authority, with the given edge
   * nodes as members.
   */
  public void setCommunityMembers(int... edges) {
    records.removeIf(record -> record.scope() instanceof ReplicationScope.OfCommunity);
    var members = new TreeSet<RecordSubjectId>();
    for (int node : edges) {
      members.add(subject(node));
    }
    publish(
        new RecordSubjectId("beijing", "community:line"),
        new ReplicationScope.OfCommunity("line"),
        new Payload.Community("line", members));
  }

  public static RecordSubjectId subject(int node) {
    return new RecordSubjectId("beijing", "uid-" + node);
  }

  public IpAddress address(int node) {
    return prefix.address(10 + node);
  }

  public List<SignedRecord> records() {
    return List.copyOf(records);
  }

  /**
   * Returns the records that a node receives at enrollment: the fabric settings and the grants,
   * without Communities or endpoints.
   */
  public List<SignedRecord> enrollmentRecords() {
    return records.subList(0, 1 + keys.size());
  }

  public RecordSigner signer(int node) {
    return signer(keys.get(node));
  }

  public NodeIdentity identity(int node, Path ikeKeyFile) {
    return new NodeIdentity(
        subject(node), grant(node), authority.key(), signer(node), ikeKeyFile, enrollmentRecords());
  }

  public TrustedFabricView view() {
    var statements = records.stream().flatMap(record -> record.decode().stream()).toList();
    return TrustedFabricView.of(statements, authority.key());
  }

  public NodeNetworkPlan plan(int node) {
    return NodeNetworkPlanner.plan(subject(node), view(), DEFAULTS);
  }

  /** Publishes the settings of the fabric, with the given network of the cloud nodes. */
  public void setCloudNetwork(CloudPodNetworkSettings cloud) {
    records.removeIf(record -> record.header().type().equals(RecordType.FABRIC_SETTINGS));
    publish(
        new RecordSubjectId("beijing", "fabric"),
        new ReplicationScope.Fabric(),
        new Payload.FabricSettings(
            "beijing",
            cidrs("10.244.0.0/16"),
            cidrs("10.96.0.0/16"),
            prefix,
            new TreeMap<>(Map.of(subject(0), List.of(IpAddress.parse("10.99.1.2")))),
            1400,
            cloud,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false));
  }

  public RecordSigner authority() {
    return authority;
  }

  /** Makes an edge a spare. */
  public void makeSpare(int node) {
    spares.add(node);
    publish(subject(node), new ReplicationScope.OfNode(subject(node)), grant(node));
  }

  private NodeGrant grant(int node) {
    var roles =
        node == 0 || node == connector
            ? List.of(NodeRole.CLOUD, NodeRole.CONNECTOR)
            : spares.contains(node)
                ? List.of(NodeRole.EDGE, NodeRole.SPARE)
                : List.of(NodeRole.EDGE);
    var communities = node == 0 ? List.<String>of() : List.of("line");
    return new NodeGrant(
        "node" + node,
        new TreeSet<>(roles),
        node == 0 ? "cloud" : "plant",
        "",
        "",
        address(node),
        cidrs("10.%d.%d.0/24".formatted(244 + node / 256, node % 256)),
        List.of(),
        new TreeSet<>(communities),
        new TreeSet<>(),
        keys.get(node).recordKey(),
        ikeKeys.get(node).ikeKey(),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  /** Returns the records of a policy snapshot with the index last, without adding them. */
  public List<SignedRecord> policySnapshot(PolicyIntent intent) {
    var cluster = subject(0).cluster();
    var packed = new PolicyRecordPacker().pack(intent, Set.of());
    var version = new RecordVersion(1, ++sequence);
    var signed = new ArrayList<SignedRecord>();
    for (var bucket : packed.buckets().values()) {
      signed.add(authority.sign(bucket.subject(cluster), bucket.scope(), version, bucket));
    }
    for (var index : packed.indexes().reversed().values()) {
      signed.add(authority.sign(index.subject(cluster), index.scope(), version, index));
    }
    return signed;
  }

  private void publish(RecordSubjectId subject, ReplicationScope scope, Payload payload) {
    records.add(authority.sign(subject, scope, new RecordVersion(1, ++sequence), payload));
  }

  private static RecordSigner signer(RecordKeyPair keys) {
    return new RecordSigner(keys.privateKey(), keys.recordKey());
  }

  private static SortedSet<Cidr> cidrs(String cidr) {
    return new TreeSet<>(List.of(Cidr.parse(cidr)));
  }
}
