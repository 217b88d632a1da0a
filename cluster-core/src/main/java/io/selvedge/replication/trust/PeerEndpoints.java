// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.Observation;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.View.Trusted;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The trusted network locations of nodes: their endpoints, NAT mappings, active connectors and
 * observed addresses. If several connectors observe a node, one of its active connectors is
 * preferred. Not modified after it is shared.
 */
final class PeerEndpoints {
    private final TreeMap<Subject, Trusted<Endpoint>> endpoints;
    private final TreeMap<Subject, Trusted<Observation>> observations;
    private final TreeMap<Subject, Trusted<NatMapping>> mappings;
    private final TreeMap<Subject, Trusted<ActiveConnectors>> connectors;

    PeerEndpoints() {
        endpoints = new TreeMap<>();
        observations = new TreeMap<>();
        mappings = new TreeMap<>();
        connectors = new TreeMap<>();
    }

    private PeerEndpoints(PeerEndpoints other) {
        endpoints = new TreeMap<>(other.endpoints);
        observations = new TreeMap<>(other.observations);
        mappings = new TreeMap<>(other.mappings);
        connectors = new TreeMap<>(other.connectors);
    }

    /**
     * Returns a copy in which the entries for the given nodes are recomputed from the stored
     * records.
     */
    PeerEndpoints with(
            Collection<Subject> nodes,
            Map<Scope, List<DecodedRecord>> stored,
            GrantIndex grants,
            NonUnderlayCidrs overlay) {
        var next = new PeerEndpoints(this);
        for (var node : nodes) {
            var records = stored.getOrDefault(new Scope.OfNode(node), List.of());
            put(next.endpoints, node, endpointOf(node, records, grants, overlay));
            put(next.observations, node, observationOf(node, records, grants, overlay));
            put(next.mappings, node, mappingOf(node, records, grants, overlay));
            put(next.connectors, node, selfReported(ActiveConnectors.class, node, records, grants));
        }
        return next;
    }

    /**
     * Returns the nodes whose endpoint, observed address, NAT mapping or active connectors changed.
     */
    SortedSet<Subject> changedSince(PeerEndpoints before) {
        var changed = SortedMapDiff.differing(before.endpoints, endpoints);
        changed.addAll(SortedMapDiff.differing(before.observations, observations));
        changed.addAll(SortedMapDiff.differing(before.mappings, mappings));
        changed.addAll(SortedMapDiff.differing(before.connectors, connectors));
        return changed;
    }

    @Nullable Trusted<Endpoint> endpoint(Subject node) {
        return endpoints.get(node);
    }

    @Nullable Trusted<Observation> observation(Subject node) {
        return observations.get(node);
    }

    @Nullable Trusted<NatMapping> mapping(Subject node) {
        return mappings.get(node);
    }

    @Nullable Trusted<ActiveConnectors> connectors(Subject node) {
        return connectors.get(node);
    }

    private static <V> void put(Map<Subject, V> map, Subject node, @Nullable V value) {
        if (value == null) {
            map.remove(node);
        } else {
            map.put(node, value);
        }
    }

    private static @Nullable Trusted<Endpoint> endpointOf(
            Subject node,
            List<DecodedRecord> records,
            GrantIndex grants,
            NonUnderlayCidrs overlay) {
        var reported = selfReported(Endpoint.class, node, records, grants);
        return reported == null
                ? null
                : new Trusted<>(overlay.removeFrom(reported.payload()), reported.record());
    }

    private static @Nullable Trusted<NatMapping> mappingOf(
            Subject node,
            List<DecodedRecord> records,
            GrantIndex grants,
            NonUnderlayCidrs overlay) {
        var reported = selfReported(NatMapping.class, node, records, grants);
        return reported != null
                        && !reported.payload().address().isV6()
                        && reported.payload().address().isRoutable()
                        && !overlay.covers(reported.payload().address())
                ? reported
                : null;
    }

    private static <P extends Payload> @Nullable Trusted<P> selfReported(
            Class<P> kind, Subject node, List<DecodedRecord> records, GrantIndex grants) {
        return records.stream()
                .filter(record -> kind.isInstance(record.payload()))
                .filter(record -> node.equals(author(record, node, grants)))
                .max(Comparator.comparing(record -> record.header().version()))
                .map(record ->
                        Trusted.of(kind.cast(record.payload()), node, record.header().version()))
                .orElse(null);
    }

    private static @Nullable Trusted<Observation> observationOf(
            Subject node,
            List<DecodedRecord> records,
            GrantIndex grants,
            NonUnderlayCidrs overlay) {
        var active = selfReported(ActiveConnectors.class, node, records, grants);
        var order =
                Comparator.<Subject, Boolean>comparing(each ->
                                active != null && !active.payload().connectors().contains(each))
                        .thenComparing(Comparator.naturalOrder());
        Subject first = null;
        Trusted<Observation> trusted = null;
        for (var record : records) {
            if (record.payload() instanceof Observation observation
                    && !overlay.covers(observation.address())) {
                var author = author(record, node, grants);
                var grant = author == null ? null : grants.trusted(author);
                if (author != null
                        && grant != null
                        && grant.payload().isConnector()
                        && (first == null || order.compare(author, first) < 0)) {
                    first = author;
                    trusted = Trusted.of(observation, node, record.header().version());
                }
            }
        }
        return trusted;
    }

    /**
     * Returns the node that wrote a record about {@code node}, or null unless both have trusted
     * grants.
     */
    private static @Nullable Subject author(DecodedRecord record, Subject node, GrantIndex grants) {
        return record.header().subject().equals(node) && grants.trusted(node) != null
                ? grants.writerOf(record.header().writer())
                : null;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PeerEndpoints that
                && endpoints.equals(that.endpoints)
                && observations.equals(that.observations)
                && mappings.equals(that.mappings)
                && connectors.equals(that.connectors);
    }

    @Override
    public int hashCode() {
        return endpoints.hashCode();
    }
}
