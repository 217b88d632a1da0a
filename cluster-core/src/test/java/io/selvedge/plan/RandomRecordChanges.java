// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.ObservedNatEndpoint;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Applies random changes to the records of a small fabric, one at a time. The seed determines the
 * changes.
 */
public final class RandomRecordChanges {
  private final Random random;
  private final int nodes;
  private final List<DecodedRecord> removed = new ArrayList<>();
  private List<DecodedRecord> records;
  private long sequence = 1_000;

  public RandomRecordChanges(List<DecodedRecord> records, int nodes, long seed) {
    this.records = new ArrayList<>(records);
    this.nodes = nodes;
    this.random = new Random(seed);
  }

  List<DecodedRecord> records() {
    return records;
  }

  /** Applies one random change and returns all records of the affected scopes. */
  public Map<ReplicationScope, List<DecodedRecord>> change() {
    int index = random.nextInt(records.size());
    var touched = records.get(index);
    switch (random.nextInt(9)) {
      case 3 -> {
        if (touched.payload() instanceof NodeGrant grant && random.nextBoolean()) {
          touched = revocation(touched.header(), grant);
          records.add(touched);
        }
      }
      case 0 -> removed.add(records.remove(index));
      case 1, 2 -> {
        if (!removed.isEmpty()) {
          touched = removed.remove(random.nextInt(removed.size()));
          records.add(touched);
        }
      }
      default -> records.set(index, newer(touched));
    }
    if (records.isEmpty()) {
      records.addAll(removed);
      removed.clear();
      return byScope();
    }
    var scope = touched.header().scope();
    return Map.of(scope, byScope().getOrDefault(scope, List.of()));
  }

  /** Revokes a random node, if any has a grant, and returns all records of the fabric scope. */
  Map<ReplicationScope, List<DecodedRecord>> revoke() {
    var grants = records.stream().filter(each -> each.payload() instanceof NodeGrant).toList();
    if (!grants.isEmpty()) {
      var chosen = grants.get(random.nextInt(grants.size()));
      records.add(revocation(chosen.header(), (NodeGrant) chosen.payload()));
    }
    var scope = new ReplicationScope.Fabric();
    return Map.of(scope, byScope().getOrDefault(scope, List.of()));
  }

  private Map<ReplicationScope, List<DecodedRecord>> byScope() {
    var scopes = new TreeMap<ReplicationScope, List<DecodedRecord>>();
    records.forEach(
        each -> scopes.computeIfAbsent(each.header().scope(), _ -> new ArrayList<>()).add(each));
    return scopes;
  }

  private DecodedRecord revocation(RecordHeader granted, NodeGrant grant) {
    var subject = new RecordSubjectId(granted.subject().cluster(), "key:" + grant.recordKey());
    var payload = new Payload.Revocation(grant.recordKey(), "the node was removed");
    var version = new RecordVersion(1, ++sequence);
    return new DecodedRecord(
        new RecordHeader(
            payload.type(), subject, granted.writer(), new ReplicationScope.Fabric(), version),
        payload);
  }

  private DecodedRecord newer(DecodedRecord old) {
    var header = old.header();
    return new DecodedRecord(
        new RecordHeader(
            header.type(),
            header.subject(),
            header.writer(),
            header.scope(),
            new RecordVersion(1, ++sequence)),
        changed(old.payload()));
  }

  private Payload changed(Payload payload) {
    return switch (payload) {
      case FabricSettings current ->
          new FabricSettings(
              current.cluster(),
              current.clusterCidrs(),
              current.serviceCidrs(),
              current.fabricCidr(),
              current.connectors(),
              1_300 + random.nextInt(100),
              current.cloud(),
              ConnectorPorts.DEFAULT,
              FabricDnsSettings.DEFAULT,
              false);
      case NodeGrant current -> random.nextInt(6) == 0 ? current : changed(current);
      case ActiveConnectors _ -> new ActiveConnectors(List.of(Fabrics.subject(anyNode())));
      case Community current when random.nextInt(4) == 0 -> current;
      case Community current ->
          new Community(current.name(), toggled(current.members(), Fabrics.subject(anyNode())));
      case Endpoint current ->
          new Endpoint(
              List.of(Fabrics.underlay(100 + anyNode())), current.port(), current.capability());
      case ObservedNatEndpoint current ->
          new ObservedNatEndpoint(current.address(), current.port(), random.nextBoolean());
      default -> payload;
    };
  }

  private NodeGrant changed(NodeGrant current) {
    int field = random.nextInt(10);
    var roles =
        List.of(
            List.of(NodeRole.EDGE),
            List.of(NodeRole.EDGE, NodeRole.RELAY),
            List.of(NodeRole.AGENT),
            List.of(NodeRole.CLOUD),
            List.of(NodeRole.CONNECTOR));
    // Two edges may have the same node address.
    var addresses = new TreeSet<>(List.of(Fabrics.underlay(random.nextInt(2))));
    return new NodeGrant(
        current.name(),
        field == 0 ? new TreeSet<>(roles.get(random.nextInt(5))) : current.roles(),
        field == 1 ? "plant-" + random.nextInt(3) : current.site(),
        current.zone(),
        current.region(),
        field == 7 ? Fabrics.fabricAddress(otherNumber()) : current.fabricAddress(),
        field == 2 ? toggled(current.podCidrs(), Fabrics.pods(otherNumber())) : current.podCidrs(),
        field == 3 ? List.of(Fabrics.underlay(anyNode())) : current.publicAddresses(),
        field == 4
            ? toggled(current.communities(), "line-" + random.nextInt(3))
            : current.communities(),
        field == 5 ? toggled(current.backbone(), Fabrics.subject(anyNode())) : current.backbone(),
        field == 8 ? Fabrics.key(otherNumber()) : current.recordKey(),
        field == 9 ? Fabrics.ikeKey(otherNumber()) : current.ikeKey(),
        field == 6
            ? new CloudToEdgeAccessSettings(random.nextInt(3) == 0, addresses)
            : current.access(),
        current.publicPort());
  }

  /** Returns the number of a node, which causes a conflict, or else an unused number. */
  private int otherNumber() {
    return anyNode() + 10 * random.nextInt(2);
  }

  private int anyNode() {
    return random.nextInt(nodes);
  }

  private static <T extends Comparable<T>> SortedSet<T> toggled(SortedSet<T> set, T element) {
    var toggled = new TreeSet<>(set);
    if (!toggled.remove(element)) {
      toggled.add(element);
    }
    return toggled;
  }
}
