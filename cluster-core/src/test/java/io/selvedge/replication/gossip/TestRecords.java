// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.testing.TestPayloads;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Builds unsigned records that are treated as verified, for tests of the trust rules. Nodes are
 * identified by number, and node 0 is the connector. There are keys for a root and three
 * authorities.
 */
public final class TestRecords {
  public static final RecordPublicKey ROOT = key(1_000_000);
  public static final RecordPublicKey FIRST = key(1_000_001);
  public static final RecordPublicKey SECOND = key(1_000_002);
  public static final RecordPublicKey THIRD = key(1_000_003);

  public static final ReplicationScope FABRIC = new ReplicationScope.Fabric();

  private TestRecords() {}

  public static RecordPublicKey key(int number) {
    return new RecordPublicKey(Bytes.ofHex("%064x".formatted(number)));
  }

  static IkeKey ikeKey(int number) {
    return new IkeKey(Bytes.ofHex("%0182x".formatted(number)));
  }

  public static RecordSubjectId node(int number) {
    return new RecordSubjectId("beijing", "uid-" + number);
  }

  public static ReplicationScope scope(int node) {
    return new ReplicationScope.OfNode(node(node));
  }

  public static IpAddress address(int number) {
    return Cidr.parse("100.71.0.0/16").address(number);
  }

  static Cidr pods(int number) {
    return Cidr.parse("10.244.%d.0/24".formatted(number));
  }

  public static Payload.TrustBundle trust(RecordPublicKey... keys) {
    return new Payload.TrustBundle(List.of(keys));
  }

  public static NodeGrant grant(int node) {
    return grant(node, node, node, node);
  }

  /**
   * Returns a grant with the address, pod CIDR and keys of the given node numbers. Node 0 is a
   * connector. Any other node is an edge whose number determines its site.
   */
  public static NodeGrant grant(int node, int address, int pods, int keys) {
    return TestPayloads.grant(
        "node" + node,
        new TreeSet<>(
            node == 0 ? Set.of(NodeRole.CLOUD, NodeRole.CONNECTOR) : Set.of(NodeRole.EDGE)),
        node == 0 ? "cloud" : node < 16 ? "plant" : "other",
        "",
        "",
        address(address),
        new TreeSet<>(List.of(pods(pods))),
        List.of(),
        new TreeSet<>(List.of("line")),
        new TreeSet<>(),
        key(keys),
        ikeKey(keys));
  }

  public static Payload.FabricSettings settings(String cluster) {
    return TestPayloads.settings(
        cluster,
        new TreeSet<>(List.of(Cidr.parse("10.244.0.0/16"))),
        new TreeSet<>(List.of(Cidr.parse("10.96.0.0/16"))),
        Cidr.parse("100.71.0.0/16"),
        new TreeMap<>(Map.of(node(0), List.of(IpAddress.parse("10.99.1.2")))),
        1400);
  }

  public static Payload.Community line(Integer... members) {
    var subjects = Stream.of(members).map(TestRecords::node).toList();
    return new Payload.Community("line", new TreeSet<>(subjects));
  }

  public static DecodedRecord writtenBy(
      RecordPublicKey writer, RecordSubjectId subject, ReplicationScope scope, Payload payload) {
    return writtenBy(writer, subject, scope, 1, 0, payload);
  }

  public static DecodedRecord writtenBy(
      RecordPublicKey writer,
      RecordSubjectId subject,
      ReplicationScope scope,
      long sequence,
      long publication,
      Payload payload) {
    var version = new RecordVersion(1, sequence);
    return new DecodedRecord(
        new RecordHeader(payload.type(), subject, writer, scope, version, publication), payload);
  }

  public static DecodedRecord granted(RecordPublicKey writer, int node, NodeGrant grant) {
    return writtenBy(writer, node(node), scope(node), grant);
  }

  public static DecodedRecord granted(RecordPublicKey writer, int node) {
    return granted(writer, node, grant(node));
  }

  public static DecodedRecord trusted(RecordPublicKey... keys) {
    return writtenBy(ROOT, new RecordSubjectId("beijing", "trust"), FABRIC, trust(keys));
  }

  public static DecodedRecord revoked(RecordPublicKey by, RecordPublicKey key) {
    var subject = new RecordSubjectId("beijing", "key:" + key.hex());
    return writtenBy(by, subject, FABRIC, new Payload.Revocation(key, "test"));
  }

  public static TrustedFabricView view(DecodedRecord... records) {
    return TrustedFabricView.of(List.of(records), ROOT);
  }
}
