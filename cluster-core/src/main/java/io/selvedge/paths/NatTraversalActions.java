// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a node does outside of its tunnels, so that they come to stand.
 *
 * @param punches where to send one datagram now, from the port of the direct tunnels
 * @param reflectors whom to ask now from where such a datagram seems to come
 * @param askers by the address of each who may ask that here, the own one that it asks at
 * @param doors by each door on loopback, the TCP port to which its datagrams go
 * @param uplinks the own addresses from which connectors are to be reached; none where the host's
 *     routes decide
 * @param tcpPort where others' datagrams come in by TCP; 0 for nowhere
 */
public record NatTraversalActions(
        SortedSet<IkeProbe> punches,
        SortedSet<IpAddress> reflectors,
        Map<IpAddress, IpAddress> askers,
        Map<IkeProbe, IkeProbe> doors,
        Set<IpAddress> uplinks,
        int tcpPort) {
    public NatTraversalActions {
        punches = Collections.unmodifiableSortedSet(new TreeSet<>(punches));
        reflectors = Collections.unmodifiableSortedSet(new TreeSet<>(reflectors));
        askers = Map.copyOf(askers);
        doors = Map.copyOf(doors);
        uplinks = Set.copyOf(uplinks);
    }
}
