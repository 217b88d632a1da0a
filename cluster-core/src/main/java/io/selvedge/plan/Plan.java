// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import java.util.Collection;
import java.util.Collections;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All that one node's machine should hold, by resource key, each with its reason; and the peers it
 * means to reach. Equal views give equal plans.
 *
 * @param ownAddress the node's own fabric address; null while it has no grant
 * @param relay for the IKE daemon of the tunnels to connectors
 * @param direct for the IKE daemon of the tunnels that spare the relay
 * @param peers by subject
 */
public record Plan(
        Subject self,
        @Nullable IpAddress ownAddress,
        SortedMap<String, Planned<IpResource>> ip,
        SortedMap<String, Planned<FilterResource>> filter,
        SortedMap<String, Planned<Conflist>> cni,
        SortedMap<String, Planned<IpsecResource>> relay,
        SortedMap<String, Planned<IpsecResource>> direct,
        SortedMap<Subject, PeerPlan> peers,
        CloudPlan cloud) {
    public Plan {
        ip = Collections.unmodifiableSortedMap(ip);
        filter = Collections.unmodifiableSortedMap(filter);
        cni = Collections.unmodifiableSortedMap(cni);
        relay = Collections.unmodifiableSortedMap(relay);
        direct = Collections.unmodifiableSortedMap(direct);
        peers = Collections.unmodifiableSortedMap(peers);
    }

    /** Whether a machine that holds the other holds this one, for whatever reasons. */
    public boolean asksTheSameAs(Plan other) {
        return ip.keySet().equals(other.ip.keySet())
                && filter.keySet().equals(other.filter.keySet())
                && cni.keySet().equals(other.cni.keySet())
                && relay.keySet().equals(other.relay.keySet())
                && direct.keySet().equals(other.direct.keySet())
                && cloud.equals(other.cloud);
    }

    /** With the same tunnels. */
    Plan with(
            SortedMap<String, Planned<IpResource>> otherIp,
            SortedMap<String, Planned<FilterResource>> otherFilter,
            CloudPlan otherCloud) {
        return new Plan(
                self, ownAddress, otherIp, otherFilter, cni, relay, direct, peers, otherCloud);
    }

    /** With other tunnels to some of its connectors; itself for none. */
    Plan withConnectors(Collection<PeerPlan> moved) {
        if (moved.isEmpty()) {
            return this;
        }
        var otherPeers = new TreeMap<>(peers);
        var otherRelay = new TreeMap<>(relay);
        for (var peer : moved) {
            var former = Objects.requireNonNull(otherPeers.put(peer.peer(), peer));
            var connection = Objects.requireNonNull(peer.connection());
            otherRelay.remove(Objects.requireNonNull(former.connection()).key());
            otherRelay.put(connection.key(), new Planned<>(connection, peer.reason()));
        }
        return new Plan(self, ownAddress, ip, filter, cni, otherRelay, direct, otherPeers, cloud);
    }

    /** Resources by key; where two rules plan the same, the first rule gives the reason. */
    static <R extends Resource> SortedMap<String, Planned<R>> byKey(
            Collection<Planned<R>> resources) {
        var map = new TreeMap<String, Planned<R>>();
        resources.forEach(planned -> map.putIfAbsent(planned.resource().key(), planned));
        return map;
    }
}
