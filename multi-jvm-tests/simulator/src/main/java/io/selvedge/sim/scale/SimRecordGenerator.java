// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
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
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Generates and stores one copy of every record of a simulated fabric, as its authority, connector
 * and edges would write them.
 */
final class SimRecordGenerator {
  private static final Cidr FABRIC = Cidr.parse("172.20.0.0/16");
  private static final Cidr PODS = Cidr.parse("10.0.0.0/9");
  private static final Cidr SERVICES = Cidr.parse("10.192.0.0/16");
  private static final Cidr PUBLIC = Cidr.parse("198.18.0.0/15");
  private static final Cidr PRIVATE = Cidr.parse("192.168.0.0/16");
  private static final int ADDRESSES_PER_NODE = 256;

  /** One in this many sites has public addresses. The other sites are behind NAT. */
  private static final int PUBLIC_SITE_RATIO = 4;

  private final ScaleTopology topology;
  private final Random random;
  private final RecordPublicKey root;
  private final RecordPublicKey authority;
  private final List<RecordPublicKey> keys = new ArrayList<>();
  private final Map<ReplicationScope, List<SignedRecord>> records = new HashMap<>();
  private final Map<Bytes, SignedRecord> bodies = new HashMap<>();
  private long sequence;

  SimRecordGenerator(ScaleTopology topology) {
    this.topology = topology;
    this.random = new Random(~topology.settings().seed());
    this.root = key();
    this.authority = key();
    for (int node = 0; node < topology.nodes(); node++) {
      keys.add(key());
    }
    var trust = new Payload.TrustBundle(List.of(authority));
    add(write(root, fabric("trust"), new ReplicationScope.Fabric(), 1, trust));
    publish(fabric("fabric"), new ReplicationScope.Fabric(), settings());
    for (int node = 0; node < topology.nodes(); node++) {
      var subject = topology.subject(node);
      publish(subject, topology.ownScope(node), grant(node));
      add(endpoint(node, 1));
      if (node != ScaleTopology.CONNECTOR) {
        var seen = observation(node);
        add(write(keys.getFirst(), subject, topology.ownScope(node), node + 1, seen));
      }
    }
    for (int community = 0; community < topology.communities(); community++) {
      var name = ScaleTopology.communityName(community);
      var members = new TreeSet<RecordSubjectId>();
      topology.members(community).forEach(member -> members.add(topology.subject(member)));
      publish(
          fabric("community:" + name),
          new ReplicationScope.OfCommunity(name),
          new Payload.Community(name, members));
    }
  }

  /** Returns the root key from which trust in all generated records derives. */
  RecordPublicKey root() {
    return root;
  }

  RecordPublicKey key(int node) {
    return keys.get(node);
  }

  /** Returns all generated records in the subscribed scopes. */
  List<SignedRecord> within(ReplicationSubscriptions subscriptions) {
    var within = new ArrayList<SignedRecord>();
    Collection<ReplicationScope> scopes =
        subscriptions.all() ? records.keySet() : subscriptions.scopes();
    scopes.forEach(scope -> within.addAll(records.getOrDefault(scope, List.of())));
    return within;
  }

  /** Returns the record with the given body hash, or null if it is unknown. */
  @Nullable SignedRecord read(Bytes hash) {
    return bodies.get(hash);
  }

  void index(SignedRecord record) {
    bodies.putIfAbsent(record.hash(), record);
  }

  /** Returns the storage quota that nodes apply to the records of a writer. */
  RecordQuota quota(RecordPublicKey writer) {
    return writer.equals(authority) || writer.equals(root)
        ? RecordQuota.AUTHORITY
        : writer.equals(keys.getFirst()) ? RecordQuota.forCloudNode(keys.size()) : RecordQuota.NODE;
  }

  /**
   * Returns the two records that an edge multicasts on its LAN: its grant (its identity, signed by
   * the authority) and the given record of its endpoint addresses.
   */
  List<SignedRecord> announcement(int edge, SignedRecord endpoint) {
    var scope = topology.ownScope(edge);
    return List.of(records.getOrDefault(scope, List.of()).getFirst(), endpoint);
  }

  /**
   * Creates the given version of a node's endpoint record, which lists the addresses of its IKE
   * daemon.
   */
  SignedRecord endpoint(int node, long version) {
    var addresses = List.of(underlay(node), PRIVATE.address(256 + (node + version) % 50_000));
    var subject = topology.subject(node);
    return write(
        keys.get(node),
        subject,
        topology.ownScope(node),
        version,
        new Payload.Endpoint(addresses, 500, (int) version));
  }

  /**
   * Creates a record in which the authority revokes a random key, as if a node had been removed.
   */
  SignedRecord revocation() {
    var revoked = key();
    return write(
        authority,
        fabric("revoked:" + revoked.hex()),
        new ReplicationScope.Fabric(),
        ++sequence,
        new Payload.Revocation(revoked, "the node was removed"));
  }

  private Payload settings() {
    return new Payload.FabricSettings(
        "fabric",
        new TreeSet<>(List.of(PODS)),
        new TreeSet<>(List.of(SERVICES)),
        FABRIC,
        new TreeMap<>(
            Map.of(topology.subject(ScaleTopology.CONNECTOR), List.of(PUBLIC.address(1)))),
        1400,
        CloudPodNetworkSettings.NONE,
        ConnectorPorts.DEFAULT,
        FabricDnsSettings.DEFAULT,
        false);
  }

  private Payload grant(int node) {
    boolean connector = node == ScaleTopology.CONNECTOR;
    var pods = new Cidr(PODS.address((long) node * ADDRESSES_PER_NODE), 24);
    boolean isPublic = connector || topology.site(node) % PUBLIC_SITE_RATIO == 0;
    return new Payload.NodeGrant(
        "node-" + node,
        new TreeSet<>(
            connector ? List.of(NodeRole.CLOUD, NodeRole.CONNECTOR) : List.of(NodeRole.EDGE)),
        topology.siteName(node),
        "zone-1",
        "region-1",
        FABRIC.address(10 + node),
        new TreeSet<>(List.of(pods)),
        isPublic ? List.of(underlay(node)) : List.of(),
        new TreeSet<>(
            connector
                ? List.of()
                : List.of(ScaleTopology.communityName(topology.communityOf(node)))),
        backbone(node),
        keys.get(node),
        ikeKey(),
        CloudToEdgeAccessSettings.PODS_ONLY,
        0);
  }

  private SortedSet<RecordSubjectId> backbone(int node) {
    var peers = new TreeSet<RecordSubjectId>();
    topology.backbone(node).forEach(peer -> peers.add(topology.subject(peer)));
    return peers;
  }

  private Payload observation(int node) {
    return new Payload.ObservedNatEndpoint(underlay(node), 4500, true);
  }

  private static IpAddress underlay(int node) {
    return PUBLIC.address(1 + node);
  }

  /**
   * Adds a record signed by the authority, together with a roster (the authority's list of live
   * records) that contains it.
   */
  private void publish(RecordSubjectId subject, ReplicationScope scope, Payload payload) {
    add(signAsAuthority(subject, scope, payload));
    var live = List.of(LiveRecordListsByWriter.hash(payload.type(), subject));
    add(signAsAuthority(fabric("roster"), scope, new Payload.Roster(1, 0, 1, new TreeSet<>(live))));
  }

  private SignedRecord signAsAuthority(
      RecordSubjectId subject, ReplicationScope scope, Payload payload) {
    var version = new RecordVersion(1, ++sequence);
    return FakeRecordSignatures.sign(
        new RecordHeader(payload.type(), subject, authority, scope, version, 1), payload);
  }

  private void add(SignedRecord record) {
    index(record);
    records.computeIfAbsent(record.scope(), _ -> new ArrayList<>()).add(record);
  }

  private static SignedRecord write(
      RecordPublicKey writer,
      RecordSubjectId subject,
      ReplicationScope scope,
      long version,
      Payload payload) {
    var header =
        new RecordHeader(payload.type(), subject, writer, scope, new RecordVersion(1, version));
    return FakeRecordSignatures.sign(header, payload);
  }

  private RecordSubjectId fabric(String uid) {
    return new RecordSubjectId(topology.subject(ScaleTopology.CONNECTOR).cluster(), uid);
  }

  private RecordPublicKey key() {
    return new RecordPublicKey(bytes(32));
  }

  /** Generates a random IKE key with the size of a P-256 SubjectPublicKeyInfo. */
  private IkeKey ikeKey() {
    return new IkeKey(bytes(91));
  }

  private Bytes bytes(int size) {
    var bytes = new byte[size];
    random.nextBytes(bytes);
    return Bytes.of(bytes);
  }
}
