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
 * The predicted effect of a manifest change. Nodes are identified by name.
 * @param machines the resource changes on each node whose host configuration would change
 * @param unenrolled the nodes that have no keys yet; their changes take effect after they enroll
 * @param problems the new reasons why parts of the desired state cannot be fulfilled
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

    /**
     * The kind of change: an addition, a removal or a modification.
     */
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

/**
     * The addition, removal or modification of a node, with a human-readable description.
     */
    public record NodeChange(Turn turn, String name, String says) {}

    /**
     * A change to the tunnel between two nodes. A modified tunnel is established again or takes another path.
     */
    public record TunnelChange(Turn turn, String low, String high, String why) {}

    /**
     * A change to the filter rule that allows traffic between two pod CIDRs in both directions. The CIDRs are in the same order as the nodes.
     */
    public record PairChange(
            Turn turn, String low, String high, String lowPods, String highPods, String why) {}

    /**
     * A change to a resource that a driver manages on a host.
     * @param part one of ip, filter, cni, ike, or route for routes that are installed while a tunnel is healthy
     * @param records the records that the resource is derived from
     */
    public record ResourceChange(
            Turn turn, String part, String resource, String why, List<String> records) {
        public ResourceChange {
            records = List.copyOf(records);
        }
    }

    /**
     * Returns the nodes that must apply the change, excluding nodes that are not enrolled or are being removed.
     */
    public SortedSet<String> concerned() {
        var concerned = new TreeSet<>(machines.keySet());
        concerned.removeAll(unenrolled);
        nodes.stream()
                .filter(node -> node.turn() == Turn.GOES)
                .forEach(node -> concerned.remove(node.name()));
        return concerned;
    }

    /**
     * Returns a one-line summary, such as {@code nodes +1, tunnels +2 -1}.
     */
    public String sums() {
        var sums = new ArrayList<String>();
        add(sums, "nodes", nodes, NodeChange::turn);
        add(sums, "tunnels", tunnels, TunnelChange::turn);
        add(sums, "filter pairs", pairs, PairChange::turn);
        return sums.isEmpty()
                ? "no changes to nodes, tunnels or filter pairs"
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
