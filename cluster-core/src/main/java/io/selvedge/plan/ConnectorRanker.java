// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Ranks a fabric's connectors for a node. The ranking depends only on records, so all nodes compute
 * the same result.
 */
public final class ConnectorRanker {
    private ConnectorRanker() {}

    /**
     * Returns the connectors in the node's order of preference, using rendezvous hashing. Nodes
     * spread evenly across connectors, and removing a connector moves only the nodes that used it.
     */
    public static List<Subject> preferred(Subject node, Collection<Subject> connectors) {
        return connectors.stream()
                .sorted(
                        Comparator.<Subject>comparingLong(connector -> weight(node, connector))
                                .thenComparing(Comparator.naturalOrder()))
                .toList();
    }

    /**
     * Returns the connectors in the order in which other nodes should try them to reach the given
     * node. The connectors that the node reports as active come first.
     */
    public static List<Subject> forReaching(Subject node, View view) {
        var settings = view.settings();
        Set<Subject> all = settings == null ? Set.of() : settings.payload().connectors().keySet();
        return Stream.concat(
                        view.connectorsOf(node).stream().filter(all::contains),
                        preferred(node, all).stream())
                .distinct()
                .filter(connector -> view.grant(connector) != null)
                .toList();
    }

    /**
     * Returns the rendezvous hashing weight of a connector for a node. It applies the MurmurHash3
     * finalizer to two hash codes that are the same on every JVM.
     */
    private static long weight(Subject node, Subject connector) {
        long mixed = 0x9e3779b97f4a7c15L * node.uid().hashCode() + connector.uid().hashCode();
        mixed = (mixed ^ (mixed >>> 33)) * 0xff51afd7ed558ccdL;
        mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return mixed ^ (mixed >>> 33);
    }
}
