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
 *
 * @param resourceChanges the resource changes on each node whose host configuration would change
 * @param unenrolled the nodes that have no keys yet; their changes take effect after they enroll
 * @param problems the new reasons why parts of the desired state cannot be fulfilled
 * @param policies the connections that network policies would block or newly allow
 */
public record DryRunResult(
        List<NodeChange> nodes,
        List<TunnelChange> tunnels,
        List<PairChange> pairs,
        SortedMap<String, List<ResourceChange>> resourceChanges,
        SortedSet<String> unenrolled,
        SortedSet<String> problems,
        PolicyDiff policies) {
    public DryRunResult {
        nodes = List.copyOf(nodes);
        tunnels = List.copyOf(tunnels);
        pairs = List.copyOf(pairs);
        resourceChanges = Collections.unmodifiableSortedMap(new TreeMap<>(resourceChanges));
        unenrolled = Collections.unmodifiableSortedSet(new TreeSet<>(unenrolled));
        problems = Collections.unmodifiableSortedSet(new TreeSet<>(problems));
    }

    /** The kind of change: an addition, a removal or a modification. */
    public enum Action {
        ADD("+"),
        REMOVE("-"),
        CHANGE("~");

        private final String sign;

        Action(String sign) {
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

    /** The addition, removal or modification of a node, with a human-readable description. */
    public record NodeChange(Action action, String name, String description) {}

    /**
     * The predicted addition, removal or modification of the tunnel between two nodes. A
     * modification means that the tunnel is established again or uses a different path.
     *
     * @param low the node name that sorts first
     * @param high the node name that sorts last
     */
    public record TunnelChange(Action action, String low, String high, String reason) {}

    /**
     * The predicted addition or removal of a filter pair: the firewall rule that allows traffic
     * between two pod CIDRs in both directions.
     *
     * @param low the node name that sorts first
     * @param high the node name that sorts last
     * @param lowPods the pod CIDR of node {@code low}
     * @param highPods the pod CIDR of node {@code high}
     */
    public record PairChange(
            Action action,
            String low,
            String high,
            String lowPods,
            String highPods,
            String reason) {}

    /**
     * A change to a resource that a driver manages on a host.
     *
     * @param part one of ip, filter, cni, ike, or route for routes that are installed while a
     *     tunnel is healthy
     * @param records the records that the resource is derived from
     */
    public record ResourceChange(
            Action action, String part, String resource, String reason, List<String> records) {
        public ResourceChange {
            records = List.copyOf(records);
        }
    }

    /**
     * Returns the nodes that must apply the change, excluding nodes that are not enrolled or are
     * being removed.
     */
    public SortedSet<String> affectedNodes() {
        var affectedNodes = new TreeSet<>(resourceChanges.keySet());
        affectedNodes.removeAll(unenrolled);
        nodes.stream()
                .filter(node -> node.action() == Action.REMOVE)
                .forEach(node -> affectedNodes.remove(node.name()));
        return affectedNodes;
    }

    /** Returns a one-line summary, such as {@code nodes +1, tunnels +2 -1}. */
    public String summary() {
        var summary = new ArrayList<String>();
        add(summary, "nodes", nodes, NodeChange::action);
        add(summary, "tunnels", tunnels, TunnelChange::action);
        add(summary, "filter pairs", pairs, PairChange::action);
        add(
                summary,
                "groups of connections",
                policies.changes(),
                PolicyDiff.ConnectionChange::action);
        return summary.isEmpty()
                ? "no changes to nodes, tunnels, allowed connections or filter pairs (firewall"
                        + " rules that allow traffic between two CIDRs)"
                : String.join(", ", summary);
    }

    private static <C> void add(
            List<String> summary,
            String label,
            Collection<C> changes,
            Function<C, Action> actionOf) {
        var sum = new StringBuilder(label);
        for (var action : Action.values()) {
            long count = changes.stream().filter(each -> actionOf.apply(each) == action).count();
            if (count > 0) {
                sum.append(' ').append(action.sign()).append(count);
            }
        }
        if (!changes.isEmpty()) {
            summary.add(sum.toString());
        }
    }
}
