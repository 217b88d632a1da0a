// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The attributes of a pod that network policies evaluate, as the authority reads them from the
 * intent.
 *
 * @param uid empty if the pod's manifest has no UID; the pod is then identified by its name
 * @param addresses the addresses in the pod's status; empty if it has none yet
 */
public record PodIdentity(
        String namespace,
        String name,
        String uid,
        SortedMap<String, String> labels,
        List<NamedPort> ports,
        List<IpAddress> addresses) {
    public PodIdentity {
        labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
        ports = List.copyOf(ports);
        addresses = List.copyOf(addresses);
    }

    /** A container port that has a name. */
    public record NamedPort(String name, TransportProtocol protocol, int port) {}

    /** Returns {@code namespace/name}. */
    public String id() {
        return namespace + "/" + name;
    }
}
