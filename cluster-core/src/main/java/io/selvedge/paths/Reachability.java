// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.Subject;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import io.selvedge.replication.trust.ObservedEndpoint;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The facts about a node's paths that affect its records: the peers that it reaches and the endpoints from which they connect.
 * @param peers the peers that are currently reachable
 * @param observedEndpoints on a connector, the source address and port from which each peer connects
 */
public record Reachability(
        SortedSet<Subject> peers, SortedMap<Subject, ObservedEndpoint> sightings) {
    public Reachability {
        peers = new TreeSet<>(peers);
        sightings = new TreeMap<>(sightings);
    }

    public static Reachability of(Plan plan, ObservedPaths observed, Map<String, PeerPath> paths) {
        var peers = new TreeSet<Subject>();
        var sightings = new TreeMap<Subject, ObservedEndpoint>();
        for (var peer : plan.peers().values()) {
            var path = paths.get(peer.name());
            if (path != null && path.state() == PeerPath.State.UP) {
                peers.add(peer.peer());
            }
            var sighting = sighting(peer, observed.with(peer));
            if (sighting != null) {
                sightings.put(peer.peer(), sighting);
            }
        }
        return new Reachability(peers, sightings);
    }

    /**
     * Returns the endpoint from which a peer connects, or null if it is not known. Only a connector observes endpoints, because it accepts tunnels from any address.
     */
    private static @Nullable ObservedEndpoint sighting(PeerPlan peer, List<IkeSa> associations) {
        var connection = peer.connection();
        if (peer.kind() != PeerPlan.Kind.CONNECTOR
                || connection == null
                || connection.initiator()) {
            return null;
        }
        return associations.stream()
                .filter(each -> each.connection().equals(connection.name()))
                .filter(each -> each.state() == IkeSa.State.ESTABLISHED)
                .filter(each ->
                        each.remoteAddress().isOfUseToOthers()) // TCP tunnels arrive from loopback.
                .reduce(IkeSa::newer)
                .map(each -> new ObservedEndpoint(each.remoteAddress(), each.remotePort()))
                .orElse(null);
    }
}
