// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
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
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Generates the records of a fabric with many edges in Communities of equal size. Node 0 is the
 * connector. Every ten consecutive edges form a site, so a Community of 100 edges spans ten sites.
 */
final class LargeFabric {
  static final RecordPublicKey AUTHORITY = key(0x00ff_ffff);

  private final int edges;
  private final int community;
  private final CloudPodNetworkSettings cloud;

  LargeFabric(int edges, int community) {
    this(edges, community, CloudPodNetworkSettings.NONE);
  }

  LargeFabric(int edges, int community, CloudPodNetworkSettings cloud) {
    this.cloud = cloud;
    this.edges = edges;
    this.community = community;
  }

  static RecordSubjectId subject(int number) {
    return new RecordSubjectId("plant", "uid-%05d".formatted(number));
  }

  /** Returns the view of a connector, which contains all records. */
  TrustedFabricView connectorView() {
    return TrustedFabricView.of(records(), AUTHORITY);
  }

  /**
   * Returns the view of an edge in the first Community, which contains the connector and the
   * members of that Community.
   */
  TrustedFabricView edgeView() {
    return TrustedFabricView.of(edgeRecords(), AUTHORITY);
  }

  /** Returns the records in a node's scope after its endpoint has changed. */
  Map<ReplicationScope, List<DecodedRecord>> moved(int number, long sequence) {
    return Map.of(new ReplicationScope.OfNode(subject(number)), node(number, 1, sequence));
  }

  /** Returns the records in a node's scope after the authority has issued a new grant. */
  Map<ReplicationScope, List<DecodedRecord>> granted(int number, long sequence) {
    return Map.of(new ReplicationScope.OfNode(subject(number)), node(number, sequence, 1));
  }

  /** Returns a node's scope, which is empty for an even sequence number. */
  Map<ReplicationScope, List<DecodedRecord>> addedOrRemoved(int number, long sequence) {
    return sequence % 2 == 0
        ? Map.of(new ReplicationScope.OfNode(subject(number)), List.of())
        : granted(number, sequence);
  }

  /** Returns the first Community, which lacks its last member for an even sequence number. */
  Map<ReplicationScope, List<DecodedRecord>> regrouped(long sequence) {
    var record = community(0, sequence % 2 == 0 ? community - 1 : community, sequence);
    return Map.of(record.header().scope(), List.of(record));
  }

  /** Returns the records in the fabric's scope after the first edges were revoked. */
  Map<ReplicationScope, List<DecodedRecord>> revoked(int count) {
    var records = new ArrayList<>(List.of(settings()));
    for (int number = 1; number <= count; number++) {
      records.add(
          record(
              new RecordSubjectId("plant", "key:" + key(number)),
              AUTHORITY,
              new ReplicationScope.Fabric(),
              new Payload.Revocation(key(number), "the node was removed"),
              1));
    }
    return Map.of(new ReplicationScope.Fabric(), records);
  }

  List<DecodedRecord> records() {
    return records(edges);
  }

  List<DecodedRecord> edgeRecords() {
    return records(community);
  }

  private List<DecodedRecord> records(int last) {
    var records = new ArrayList<DecodedRecord>();
    records.add(settings());
    for (int number = 0; number <= last; number++) {
      records.addAll(node(number, 1, 1));
    }
    for (int group = 0; group * community < last; group++) {
      records.add(community(group, community, 1));
    }
    return records;
  }

  private DecodedRecord community(int group, int size, long sequence) {
    var members = new TreeSet<RecordSubjectId>();
    for (int i = 1; i <= size; i++) {
      members.add(subject(group * community + i));
    }
    var name = "line-" + group;
    return record(
        new RecordSubjectId("plant", "community:" + name),
        AUTHORITY,
        new ReplicationScope.OfCommunity(name),
        new Payload.Community(name, members),
        sequence);
  }

  private DecodedRecord settings() {
    return record(
        new RecordSubjectId("plant", "fabric"),
        AUTHORITY,
        new ReplicationScope.Fabric(),
        new Payload.FabricSettings(
            "plant",
            new TreeSet<>(List.of(Cidr.parse("10.0.0.0/8"))),
            new TreeSet<>(List.of(Cidr.parse("172.16.0.0/16"))),
            Cidr.parse("100.64.0.0/10"),
            new TreeMap<>(Map.of(subject(0), List.of(address(0xc0a80000)))),
            1400,
            cloud,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false),
        1);
  }

  private List<DecodedRecord> node(int number, long granted, long moved) {
    var node = subject(number);
    var scope = new ReplicationScope.OfNode(node);
    var role = number == 0 ? List.of(NodeRole.CLOUD, NodeRole.CONNECTOR) : List.of(NodeRole.EDGE);
    var grant =
        TestPayloads.grant(
            "node" + number,
            new TreeSet<>(role),
            number == 0 ? "cloud" : "site-" + (number - 1) / 10,
            "",
            "",
            address(0x64400000 + number),
            new TreeSet<>(List.of(new Cidr(address(0x0a000000 + (number << 8)), 24))),
            number % 2 == 0 ? List.of(address(0xc0a80000 + number)) : List.of(),
            number == 0
                ? new TreeSet<>()
                : new TreeSet<>(List.of("line-" + (number - 1) / community)),
            new TreeSet<>(),
            key(number),
            ikeKey(number));
    return List.of(record(node, AUTHORITY, scope, grant, granted), endpoint(number, moved));
  }

  /** Returns a node's endpoint record. Each version has a different address. */
  DecodedRecord endpoint(int number, long version) {
    var addresses = List.of(address(0xc0a80000 + number), address(0x0b000000 + (int) version));
    return record(
        subject(number),
        key(number),
        new ReplicationScope.OfNode(subject(number)),
        new Payload.Endpoint(addresses, 500, 1),
        version);
  }

  private static DecodedRecord record(
      RecordSubjectId subject,
      RecordPublicKey writer,
      ReplicationScope scope,
      Payload payload,
      long sequence) {
    return new DecodedRecord(
        new RecordHeader(payload.type(), subject, writer, scope, new RecordVersion(1, sequence)),
        payload);
  }

  private static RecordPublicKey key(int number) {
    return new RecordPublicKey(Bytes.of(ByteBuffer.allocate(32).putInt(number).array()));
  }

  private static IkeKey ikeKey(int number) {
    return new IkeKey(Bytes.of(ByteBuffer.allocate(91).putInt(number).array()));
  }

  private static IpAddress address(int bits) {
    return IpAddress.of(ByteBuffer.allocate(4).putInt(bits).array());
  }
}
