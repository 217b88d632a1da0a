// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * How pods reach the hosts on the other side, cloud or edge, by the addresses that Kubernetes has
 * of those (N2). Such an address enters no tunnel, which may itself end there: packets travel to
 * the node's gateway in its place.
 *
 * @param pods whose packets to {@code others} are translated
 * @param far the pods on the other side
 * @param others by the addresses of the other side's nodes, their gateways
 * @param own the same of this node
 * @param senders from which packets go to {@code far} that are of no pod, as those of a NodePort
 */
public record HostNat(
        SortedSet<Cidr> pods,
        SortedSet<Cidr> far,
        SortedMap<IpAddress, IpAddress> others,
        SortedMap<IpAddress, IpAddress> own,
        List<IpAddress> senders) {

    static final HostNat NONE =
            new HostNat(
                    new TreeSet<>(), new TreeSet<>(), new TreeMap<>(), new TreeMap<>(), List.of());

    public HostNat {
        pods = Collections.unmodifiableSortedSet(Cidr.merged(pods));
        far = Collections.unmodifiableSortedSet(Cidr.merged(far));
        others = Collections.unmodifiableSortedMap(new TreeMap<>(others));
        own = Collections.unmodifiableSortedMap(new TreeMap<>(own));
        senders = List.copyOf(senders);
    }

    public boolean isEmpty() {
        return others.isEmpty() && own.isEmpty() && senders.isEmpty();
    }
}
