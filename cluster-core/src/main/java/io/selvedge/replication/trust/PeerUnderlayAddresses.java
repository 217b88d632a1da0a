// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.ObservedNatEndpoint;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The trusted network locations of nodes: their endpoints, NAT mappings, active connectors and
 * observed addresses. If several connectors observe a node, one of its active connectors is
 * preferred.
 */
record PeerUnderlayAddresses(PersistentSortedMap<RecordSubjectId, Location> locations) {
  static final PeerUnderlayAddresses NONE = new PeerUnderlayAddresses(PersistentSortedMap.empty());

  /** The network location of one node. */
  record Location(
      @Nullable TrustedPayload<Endpoint> endpoint,
      @Nullable TrustedPayload<ObservedNatEndpoint> observation,
      @Nullable TrustedPayload<NatMapping> mapping,
      @Nullable TrustedPayload<ActiveConnectors> connectors) {
    static final Location UNKNOWN = new Location(null, null, null, null);
  }

  /**
   * Returns a copy in which the entries for the given nodes are recomputed from the stored records.
   */
  PeerUnderlayAddresses with(
      Collection<RecordSubjectId> nodes,
      Map<ReplicationScope, List<DecodedRecord>> stored,
      NodeGrantIndex grants,
      ReservedAddressMatcher overlay) {
    var changes = new TreeMap<RecordSubjectId, @Nullable Location>();
    for (var node : nodes) {
      var records = stored.getOrDefault(new ReplicationScope.OfNode(node), List.of());
      var active = selfReported(ActiveConnectors.class, node, records, grants);
      var location =
          new Location(
              endpointOf(node, records, grants, overlay),
              observationOf(node, records, active, grants, overlay),
              mappingOf(node, records, grants, overlay),
              active);
      changes.put(node, location.equals(Location.UNKNOWN) ? null : location);
    }
    return new PeerUnderlayAddresses(locations.withAll(changes));
  }

  Location of(RecordSubjectId node) {
    return Objects.requireNonNullElse(locations.get(node), Location.UNKNOWN);
  }

  private static @Nullable TrustedPayload<Endpoint> endpointOf(
      RecordSubjectId node,
      List<DecodedRecord> records,
      NodeGrantIndex grants,
      ReservedAddressMatcher overlay) {
    var reported = selfReported(Endpoint.class, node, records, grants);
    return reported == null
        ? null
        : new TrustedPayload<>(overlay.removeFrom(reported.payload()), reported.record());
  }

  private static @Nullable TrustedPayload<NatMapping> mappingOf(
      RecordSubjectId node,
      List<DecodedRecord> records,
      NodeGrantIndex grants,
      ReservedAddressMatcher overlay) {
    var reported = selfReported(NatMapping.class, node, records, grants);
    return reported != null
            && !reported.payload().address().isV6()
            && reported.payload().address().isRoutable()
            && !overlay.covers(reported.payload().address())
        ? reported
        : null;
  }

  private static <P extends Payload> @Nullable TrustedPayload<P> selfReported(
      Class<P> kind, RecordSubjectId node, List<DecodedRecord> records, NodeGrantIndex grants) {
    DecodedRecord newest = null;
    for (var record : records) {
      if (kind.isInstance(record.payload())
          && node.equals(author(record, node, grants))
          && (newest == null
              || record.header().version().compareTo(newest.header().version()) > 0)) {
        newest = record;
      }
    }
    return newest == null
        ? null
        : TrustedPayload.of(kind.cast(newest.payload()), node, newest.header().version());
  }

  private static @Nullable TrustedPayload<ObservedNatEndpoint> observationOf(
      RecordSubjectId node,
      List<DecodedRecord> records,
      @Nullable TrustedPayload<ActiveConnectors> active,
      NodeGrantIndex grants,
      ReservedAddressMatcher overlay) {
    var order =
        Comparator.<RecordSubjectId, Boolean>comparing(
                each -> active != null && !active.payload().connectors().contains(each))
            .thenComparing(Comparator.naturalOrder());
    RecordSubjectId first = null;
    TrustedPayload<ObservedNatEndpoint> trusted = null;
    for (var record : records) {
      if (record.payload() instanceof ObservedNatEndpoint observation
          && !overlay.covers(observation.address())) {
        var author = author(record, node, grants);
        var grant = author == null ? null : grants.trusted(author);
        if (author != null
            && grant != null
            && grant.payload().isConnector()
            && (first == null || order.compare(author, first) < 0)) {
          first = author;
          trusted = TrustedPayload.of(observation, node, record.header().version());
        }
      }
    }
    return trusted;
  }

  /**
   * Returns the node that wrote a record about {@code node}, or null unless both have trusted
   * grants.
   */
  private static @Nullable RecordSubjectId author(
      DecodedRecord record, RecordSubjectId node, NodeGrantIndex grants) {
    return record.subject().equals(node) && grants.trusted(node) != null
        ? grants.writerOf(record.writer())
        : null;
  }
}
