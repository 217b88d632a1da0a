// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.ObservedNatEndpoint;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Produces the records that a node publishes: its endpoint, its self-reported state and, on a
 * connector, the observed addresses of its peers. A record is produced only if its content has
 * changed.
 */
final class LocalRecordProducer {
  private static final int IKE_PORT = 500;

  private final LocalRecordPublisher own;
  private final RecordSubjectId self;
  private final Map<RecordType, Payload> payloads = new TreeMap<>();

  LocalRecordProducer(LocalRecordPublisher own, RecordSubjectId self) {
    this.own = own;
    this.self = self;
  }

  /**
   * Returns a new endpoint record if the underlay addresses differ from the published ones. If the
   * host has no usable address, the previous record stays in effect.
   */
  List<SignedRecord> endpoint(
      TrustedFabricView view, IndexedRecordSet stored, Collection<IpAddress> underlay) {
    var settings = view.fabricSettings();
    if (settings == null) {
      return List.of();
    }
    var overlay = overlay(settings);
    var addresses =
        underlay.stream()
            .filter(IpAddress::isRoutable)
            .filter(a -> !a.isWithin(overlay))
            .sorted()
            .distinct()
            .limit(Endpoint.MAX_ADDRESSES)
            .toList();
    if (addresses.isEmpty()) {
      return List.of();
    }
    var record =
        own.signIfChanged(stored, self, new Endpoint(addresses, IKE_PORT, Endpoint.CAPABILITY));
    return record == null ? List.of() : List.of(record);
  }

  /** Sets a payload to publish about this node, replacing any earlier payload of the same type. */
  void put(Payload payload) {
    payloads.put(payload.type(), payload);
  }

  /** Returns new records for the payloads that differ from the published ones. */
  List<SignedRecord> payloads(IndexedRecordSet stored) {
    return payloads.values().stream()
        .flatMap(payload -> Stream.ofNullable(own.signIfChanged(stored, self, payload)))
        .toList();
  }

  /**
   * Returns new observation records for the peers whose endpoints are known. A peer is behind NAT
   * if its observed address is not among its endpoint addresses.
   */
  List<SignedRecord> observations(
      TrustedFabricView view,
      IndexedRecordSet stored,
      Map<RecordSubjectId, ObservedEndpoint> observed) {
    var records = new ArrayList<SignedRecord>();
    for (var entry : observed.entrySet()) {
      var endpoint = view.endpoint(entry.getKey());
      if (endpoint != null) {
        var seen = entry.getValue();
        boolean nat = !endpoint.payload().addresses().contains(seen.address());
        var observation = new ObservedNatEndpoint(seen.address(), seen.port(), nat);
        var record =
            hasChanged(view, entry.getKey(), observation)
                ? own.signIfChanged(stored, entry.getKey(), observation)
                : null;
        if (record != null) {
          records.add(record);
        }
      }
    }
    return records;
  }

  /**
   * Returns whether an observation differs from the published one. Port changes are ignored,
   * because NAT devices reassign ports arbitrarily.
   */
  private boolean hasChanged(
      TrustedFabricView view, RecordSubjectId peer, ObservedNatEndpoint seen) {
    return view.stored(new ReplicationScope.OfNode(peer)).stream()
        .noneMatch(each ->
            each.payload() instanceof ObservedNatEndpoint known
                && each.header().writer().equals(own.key())
                && known.address().equals(seen.address())
                && known.behindNat() == seen.behindNat());
  }

  private static Collection<Cidr> overlay(FabricSettings settings) {
    var overlay = new ArrayList<>(settings.clusterCidrs());
    overlay.addAll(settings.serviceCidrs());
    overlay.add(settings.fabricCidr());
    return overlay;
  }
}
