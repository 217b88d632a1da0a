// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * What a change would do. Nodes go by their names.
 *
 * @param machines what would change on each node whose machine would not stay as it is
 * @param unenrolled nodes that have no keys yet: what is said of them counts once they are enrolled
 * @param problems why something that is wanted cannot be, which could be before
 */
public record Forecast(
        List<NodeChange> nodes,
        List<TunnelChange> tunnels,
        List<PairChange> pairs,
        SortedMap<String, List<ResourceChange>> machines,
        SortedSet<String> unenrolled,
        SortedSet<String> problems) {
    public Forecast {
        nodes = List.copyOf(nodes);
        tunnels = List.copyOf(tunnels);
        pairs = List.copyOf(pairs);
        machines = Collections.unmodifiableSortedMap(new TreeMap<>(machines));
        unenrolled = Collections.unmodifiableSortedSet(new TreeSet<>(unenrolled));
        problems = Collections.unmodifiableSortedSet(new TreeSet<>(problems));
    }

    /** What becomes of something. */
    public enum Turn {
        COMES("+"),
        GOES("-"),
        CHANGES("~");

        private final String sign;

        Turn(String sign) {
            this.sign = sign;
        }

        public String sign() {
            return sign;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public record NodeChange(Turn turn, String name, String says) {}

    /** A tunnel that changes is made anew, or takes another way. */
    public record TunnelChange(Turn turn, String low, String high, String why) {}

    /** Whether pods may talk, in both directions; the prefixes are in the order of the nodes. */
    public record PairChange(
            Turn turn, String low, String high, String lowPods, String highPods, String why) {}

    /**
     * Something that a driver keeps on a machine.
     *
     * @param part ip, filter, cni, ike, or route for what goes by a tunnel while it carries
     * @param records on which it rests
     */
    public record ResourceChange(
            Turn turn, String part, String resource, String why, List<String> records) {
        public ResourceChange {
            records = List.copyOf(records);
        }
    }

    /** The nodes that have something to do, and can. */
    public SortedSet<String> concerned() {
        var concerned = new TreeSet<>(machines.keySet());
        concerned.removeAll(unenrolled);
        nodes.stream()
                .filter(node -> node.turn() == Turn.GOES)
                .forEach(node -> concerned.remove(node.name()));
        return concerned;
    }

    /** All of it in a line, as {@code nodes +1, tunnels +2 -1}. */
    public String sums() {
        var sums = new ArrayList<String>();
        add(sums, "nodes", nodes, NodeChange::turn);
        add(sums, "tunnels", tunnels, TunnelChange::turn);
        add(sums, "filter pairs", pairs, PairChange::turn);
        return sums.isEmpty()
                ? "no node, tunnel or filter pair comes, goes or changes"
                : String.join(", ", sums);
    }

    private static <C> void add(
            List<String> sums, String what, Collection<C> changes, Function<C, Turn> turns) {
        var sum = new StringBuilder(what);
        for (var turn : Turn.values()) {
            long many = changes.stream().filter(each -> turns.apply(each) == turn).count();
            if (many > 0) {
                sum.append(' ').append(turn.sign()).append(many);
            }
        }
        if (!changes.isEmpty()) {
            sums.add(sum.toString());
        }
    }
}
