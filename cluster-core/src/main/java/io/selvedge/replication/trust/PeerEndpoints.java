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
import io.selvedge.replication.trust.View.Believed;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The trusted network locations of nodes: their endpoints, NAT mappings, active connectors and observed addresses. If several connectors observe a node, one of its active connectors is preferred. Not modified after it is shared.
 */
final class PeerEndpoints {
    private final TreeMap<Subject, Believed<Endpoint>> endpoints;
    private final TreeMap<Subject, Believed<Observation>> observations;
    private final TreeMap<Subject, Believed<NatMapping>> mappings;
    private final TreeMap<Subject, Believed<ActiveConnectors>> connectors;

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
     * Returns a copy in which the entries for the given nodes are recomputed from the stored records.
     */
    PeerEndpoints with(
            Collection<Subject> nodes,
            Map<Scope, List<DecodedRecord>> held,
            Grants grants,
            NonUnderlayCidrs overlay) {
        var next = new PeerEndpoints(this);
        for (var node : nodes) {
            var said = held.getOrDefault(new Scope.OfNode(node), List.of());
            put(next.endpoints, node, endpointOf(node, said, grants, overlay));
            put(next.observations, node, observationOf(node, said, grants, overlay));
            put(next.mappings, node, mappingOf(node, said, grants, overlay));
            put(next.connectors, node, ownWord(ActiveConnectors.class, node, said, grants));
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

    @Nullable Believed<Endpoint> endpoint(Subject node) {
        return endpoints.get(node);
    }

    @Nullable Believed<Observation> observation(Subject node) {
        return observations.get(node);
    }

    @Nullable Believed<NatMapping> mapping(Subject node) {
        return mappings.get(node);
    }

    @Nullable Believed<ActiveConnectors> connectors(Subject node) {
        return connectors.get(node);
    }

    private static <V> void put(Map<Subject, V> map, Subject node, @Nullable V value) {
        if (value == null) {
            map.remove(node);
        } else {
            map.put(node, value);
        }
    }

    private static @Nullable Believed<Endpoint> endpointOf(
            Subject node, List<DecodedRecord> said, Grants grants, NonUnderlayCidrs overlay) {
        var word = ownWord(Endpoint.class, node, said, grants);
        return word == null
                ? null
                : new Believed<>(overlay.takenOutOf(word.payload()), word.record());
    }

    private static @Nullable Believed<NatMapping> mappingOf(
            Subject node, List<DecodedRecord> said, Grants grants, NonUnderlayCidrs overlay) {
        var word = ownWord(NatMapping.class, node, said, grants);
        return word != null
                        && !word.payload().address().isV6()
                        && word.payload().address().isOfUseToOthers()
                        && !overlay.covers(word.payload().address())
                ? word
                : null;
    }

    private static <P extends Payload> @Nullable Believed<P> ownWord(
            Class<P> kind, Subject node, List<DecodedRecord> said, Grants grants) {
        return said.stream()
                .filter(statement -> kind.isInstance(statement.payload()))
                .filter(statement -> node.equals(author(statement, node, grants)))
                .max(Comparator.comparing(statement -> statement.header().version()))
                .map(statement ->
                        Believed.of(
                                kind.cast(statement.payload()), node, statement.header().version()))
                .orElse(null);
    }

    private static @Nullable Believed<Observation> observationOf(
            Subject node, List<DecodedRecord> said, Grants grants, NonUnderlayCidrs overlay) {
        var held = ownWord(ActiveConnectors.class, node, said, grants);
        var order =
                Comparator.<Subject, Boolean>comparing(
                                each -> held != null && !held.payload().connectors().contains(each))
                        .thenComparing(Comparator.naturalOrder());
        Subject first = null;
        Believed<Observation> believed = null;
        for (var statement : said) {
            if (statement.payload() instanceof Observation says
                    && !overlay.covers(says.address())) {
                var author = author(statement, node, grants);
                var grant = author == null ? null : grants.believed(author);
                if (author != null
                        && grant != null
                        && grant.payload().isConnector()
                        && (first == null || order.compare(author, first) < 0)) {
                    first = author;
                    believed = Believed.of(says, node, statement.header().version());
                }
            }
        }
        return believed;
    }

    /**
     * Returns the node that wrote a record about {@code node}, or null unless both have trusted grants.
     */
    private static @Nullable Subject author(DecodedRecord statement, Subject node, Grants grants) {
        return statement.header().subject().equals(node) && grants.believed(node) != null
                ? grants.writerOf(statement.header().writer())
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
