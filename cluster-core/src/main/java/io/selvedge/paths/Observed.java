// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a node sees of its paths.
 *
 * @param relay the associations with connectors
 * @param direct the associations with members of a Community, and of the backbone
 * @param routes keys of the path routes that stand
 */
public record Observed(
        List<Association> relay, List<Association> direct, SortedSet<String> routes) {
    public Observed {
        relay = List.copyOf(relay);
        direct = List.copyOf(direct);
        routes = new TreeSet<>(routes);
    }

    /**
     * The same, where an association that carries just what a plan wants has the name that it would
     * have by the plan. Its daemon named it when the peer came, by the first connection that
     * fitted, which may have been one of an earlier plan.
     */
    public Observed adoptedBy(Plan plan) {
        return new Observed(
                adopted(Daemon.RELAY, relay, plan), adopted(Daemon.DIRECT, direct, plan), routes);
    }

    private static List<Association> adopted(
            Daemon daemon, List<Association> associations, Plan plan) {
        var wanted = new HashMap<String, Connection>();
        for (var peer : plan.peers().values()) {
            if (peer.daemon() == daemon && peer.connection() != null) {
                wanted.put(peer.name(), peer.connection());
            }
        }
        return associations.stream()
                .map(association -> {
                    var connection = wanted.get(Associations.peerOf(association.connection()));
                    return connection != null && Associations.isAsPlanned(association, connection)
                            ? association.named(connection.name())
                            : association;
                })
                .toList();
    }

    /** Those of one daemon. */
    public List<Association> of(Daemon daemon) {
        return switch (daemon) {
            case RELAY -> relay;
            case DIRECT -> direct;
        };
    }

    /** The children of the relay's associations, by the fabric address of their peer. */
    public Map<IpAddress, List<Association.Child>> relayChildren(Plan plan) {
        var addresses = new HashMap<String, IpAddress>();
        plan.peers().values().forEach(peer -> addresses.put(peer.name(), peer.address()));
        var children = new HashMap<IpAddress, List<Association.Child>>();
        for (var association : relay) {
            var peer = addresses.get(Associations.peerOf(association.connection()));
            if (peer != null) {
                children.computeIfAbsent(peer, _ -> new ArrayList<>())
                        .addAll(association.children());
            }
        }
        return children;
    }
}
