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

/** The choice among a fabric's connectors, which all make alike from records alone (N7). */
public final class Connectors {
    private Connectors() {}

    /**
     * Best first, by rendezvous hashing: nodes spread evenly, and when a connector goes only its
     * own move.
     */
    public static List<Subject> preferred(Subject node, Collection<Subject> connectors) {
        return connectors.stream()
                .sorted(
                        Comparator.<Subject>comparingLong(connector -> weight(node, connector))
                                .thenComparing(Comparator.naturalOrder()))
                .toList();
    }

    /** In the order in which a node is sought behind them: those that it says it holds first. */
    public static List<Subject> leadingTo(Subject node, View view) {
        var settings = view.settings();
        Set<Subject> all = settings == null ? Set.of() : settings.payload().connectors().keySet();
        return Stream.concat(
                        view.connectorsOf(node).stream().filter(all::contains),
                        preferred(node, all).stream())
                .distinct()
                .filter(connector -> view.grant(connector) != null)
                .toList();
    }

    /** The finalizer of MurmurHash3 over two hashes that the language defines. */
    private static long weight(Subject node, Subject connector) {
        long mixed = 0x9e3779b97f4a7c15L * node.uid().hashCode() + connector.uid().hashCode();
        mixed = (mixed ^ (mixed >>> 33)) * 0xff51afd7ed558ccdL;
        mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return mixed ^ (mixed >>> 33);
    }
}
