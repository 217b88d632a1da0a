// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.GrantDigest;
import io.selvedge.model.EnumNames;
import io.selvedge.model.Subject;
import io.selvedge.node.diagnostics.ChangeLog.Change;
import io.selvedge.node.status.ApplyHistory.Arrival;
import io.selvedge.node.status.HistogramSnapshot;
import io.selvedge.replication.trust.View;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes from the nodes' responses which nodes have applied a change of the desired state, and how long that took. The result follows {@code convergence.schema.json}.
 * <p>A node that has converged on a later change has also converged on all earlier changes. A node that does not respond is never considered converged.
 */
final class ConvergenceReport {
    private static final double SECOND = 1e9;

    private final View view;
    private final List<Change> changes;
    private final List<SortedSet<Subject>> concerned;
    private final List<Asked> nodes;
    private final Moment now;

    /**
     * The check results and apply times that one node reported.
     */
    record Asked(Subject node, String site, NodeCheckResult checked, ApplyTimes landed) {}

    /**
     * The time at which the nodes were queried.
     * @param nanos the same time on the monotonic clock
     * @param seen the time of each node's last successful probe, by node name
     */
    record Moment(Instant time, long nanos, Map<String, Instant> seen) {
        Instant at(long then) {
            return time.minusNanos(nanos - then);
        }
    }

    /**
     * The convergence state of a node with respect to one change.
     */
    private enum State {
        CARRIES,
        /**
         * The change is applied on the host, but not all tunnels have been healthy since.
         */
        HELD,
        BEHIND,
        UNKNOWN
    }

    /**
     * The progress of one node in applying one change.
     * @param change the index of the change, or -1 for the current view if no change is known
     * @param arrival the revision with which the node applied the change, or null if it is unknown
     */
    private record Progress(Asked of, int change, State state, @Nullable Arrival arrival) {}

    /**
     * Creates a report from the nodes' responses.
     * @param view the current view
     * @param changes the recent changes, oldest first
     */
    ConvergenceReport(View view, List<Change> changes, List<Asked> nodes, Moment now) {
        this.view = view;
        this.changes = List.copyOf(changes);
        this.concerned = changes.stream().map(ConvergenceReport::concerned).toList();
        this.nodes =
                nodes.stream().sorted(Comparator.comparing(each -> each.checked().node())).toList();
        this.now = now;
    }

    private static SortedSet<Subject> concerned(Change change) {
        var before = change.before();
        return before == null
                ? new TreeSet<>(change.after().grants().keySet())
                : GrantDigest.concerned(before, change.after());
    }

    /**
     * Returns the report for all changes: the latencies by site, and the nodes that have not converged on their latest change.
     */
    Map<String, @Nullable Object> ofAll() {
        var sites = new TreeMap<String, Site>();
        var latest = new ArrayList<Progress>();
        var behind = new ArrayList<Progress>();
        for (var node : nodes) {
            var progress = progress(node, newest(node.node()));
            var landed = node.landed();
            sites.merge(
                    node.site(),
                    Site.of(progress.state(), landed.toKernel(), landed.toCarries()),
                    Site::with);
            if (progress.change() == changes.size() - 1) {
                latest.add(progress);
            }
            if (progress.state() != State.CARRIES) {
                behind.add(progress);
            }
        }
        return body(changes.size() - 1, latest, sites, behind);
    }

    /**
     * Returns the report for the change with the given index, which lists all nodes that the change affected.
     */
    Map<String, @Nullable Object> of(int index) {
        var sites = new TreeMap<String, Site>();
        var all = new ArrayList<Progress>();
        for (var node : nodes) {
            if (concerned.get(index).contains(node.node())) {
                var progress = progress(node, index);
                all.add(progress);
                sites.merge(
                        node.site(),
                        Site.of(
                                progress.state(),
                                once(toKernel(progress)),
                                once(toCarries(progress))),
                        Site::with);
            }
        }
        return body(index, all, sites, all);
    }

    private static HistogramSnapshot once(@Nullable Double seconds) {
        return seconds == null
                ? HistogramSnapshot.NOTHING
                : HistogramSnapshot.NOTHING.with(seconds);
    }

    /**
     * Returns the index of the latest change that affected a node, or -1 if none is known.
     */
    private int newest(Subject node) {
        int index = changes.size() - 1;
        while (index >= 0 && !concerned.get(index).contains(node)) {
            index--;
        }
        return index;
    }

    private Progress progress(Asked asked, int change) {
        var checked = asked.checked();
        if (checked.problem() != null) {
            return new Progress(asked, change, State.UNKNOWN, null);
        }
        var wanted = wanted(asked.node(), change);
        var arrivals = asked.landed().arrivals();
        var came =
                arrivals.stream()
                        .filter(each -> wanted.contains(each.told()) && isSince(each, change))
                        .toList();
        var first = came.isEmpty() ? null : came.getFirst();
        for (var each : came) {
            if (each.carriedAt() != null) {
                return new Progress(asked, change, State.CARRIES, each);
            }
        }
        boolean holds =
                checked.current()
                        && (arrivals.isEmpty()
                                || arrivals.getLast()
                                        .told()
                                        .equals(GrantDigest.told(view, asked.node())));
        var state =
                holds && checked.health().equals("healthy")
                        ? State.CARRIES
                        : holds || first != null ? State.HELD : State.BEHIND;
        return new Progress(asked, change, state, first);
    }

    /**
     * Returns the configuration digests that show that a node has received the given change or a later one.
     */
    private Set<String> wanted(Subject node, int change) {
        var wanted = new HashSet<>(Set.of(GrantDigest.told(view, node)));
        for (int later = Math.max(change, 0); later < changes.size(); later++) {
            if (concerned.get(later).contains(node)) {
                wanted.add(GrantDigest.told(changes.get(later).after(), node));
            }
        }
        return wanted;
    }

    /**
     * Returns whether a revision was applied after the change started. An earlier desired state may have had the same digest.
     */
    private boolean isSince(Arrival arrival, int change) {
        return !isTimed(change) || arrival.heldAt() - changes.get(change).at() >= 0;
    }

    private boolean isTimed(int change) {
        return change >= 0 && changes.get(change).before() != null;
    }

    private @Nullable Double toKernel(Progress progress) {
        var arrival = progress.arrival();
        return arrival == null ? null : seconds(progress, arrival.heldAt());
    }

    private @Nullable Double toCarries(Progress progress) {
        var arrival = progress.arrival();
        return arrival == null ? null : seconds(progress, arrival.carriedAt());
    }

    private @Nullable Double seconds(Progress progress, @Nullable Long at) {
        var arrival = progress.arrival();
        return at != null && arrival != null && arrival.fresh() && isTimed(progress.change())
                ? (Double) ((at - changes.get(progress.change()).at()) / SECOND)
                : null;
    }

    private Map<String, @Nullable Object> body(
            int change,
            Collection<Progress> concerned,
            Map<String, Site> sites,
            Collection<Progress> listed) {
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put("change", change < 0 ? null : fields(change, concerned));
        body.put(
                "sites",
                sites.entrySet().stream()
                        .map(each -> each.getValue().fields(each.getKey()))
                        .toList());
        body.put("nodes", listed.stream().map(this::fields).toList());
        return body;
    }

    private Map<String, @Nullable Object> fields(int change, Collection<Progress> concerned) {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("id", changes.get(change).id());
        fields.put("at", isTimed(change) ? time(changes.get(change).at()) : null);
        fields.put("nodes", concerned.size());
        fields.put(
                "healthy",
                concerned.stream().filter(each -> each.state() == State.CARRIES).count());
        return fields;
    }

    private Map<String, @Nullable Object> fields(Progress progress) {
        var node = progress.of();
        int carried = carried(node);
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("node", node.checked().node());
        fields.put("site", node.site());
        fields.put("state", EnumNames.lower(progress.state()));
        fields.put("desired", id(newest(node.node())));
        fields.put("healthy", id(carried));
        fields.put("since", since(progress, carried));
        fields.put("toKernelSeconds", toKernel(progress));
        fields.put("toHealthySeconds", toCarries(progress));
        fields.put("why", why(progress));
        return fields;
    }

    /**
     * Returns the index of the latest change on which a node is known to have converged, or -1 if it is not among the retained changes.
     */
    private int carried(Asked node) {
        var told =
                node.landed().arrivals().reversed().stream()
                        .filter(each -> each.carriedAt() != null)
                        .map(Arrival::told)
                        .findFirst()
                        .orElse("");
        int index = told.isEmpty() ? -1 : changes.size() - 1;
        while (index >= 0
                && !told.equals(GrantDigest.told(changes.get(index).after(), node.node()))) {
            index--;
        }
        return index;
    }

    private @Nullable String id(int change) {
        return change < 0 ? null : changes.get(change).id();
    }

    private @Nullable String since(Progress progress, int carried) {
        var node = progress.of();
        var arrival = progress.arrival();
        return switch (progress.state()) {
            case CARRIES ->
                    arrival == null || arrival.carriedAt() == null
                            ? null
                            : time(arrival.carriedAt());
            case HELD -> arrival == null ? null : time(arrival.heldAt());
            case BEHIND -> {
                int missed = carried + 1;
                while (missed < changes.size() && !concerned.get(missed).contains(node.node())) {
                    missed++;
                }
                yield missed < changes.size() && isTimed(missed)
                        ? time(changes.get(missed).at())
                        : null;
            }
            case UNKNOWN -> {
                var seen = now.seen().get(node.checked().node());
                yield seen == null ? null : seen.toString();
            }
        };
    }

    private static @Nullable String why(Progress progress) {
        var checked = progress.of().checked();
        return switch (progress.state()) {
            case CARRIES -> null;
            case UNKNOWN -> checked.problem();
            case HELD, BEHIND ->
                    !checked.wrong().isEmpty()
                            ? checked.wrong().getFirst()
                            : progress.state() == State.HELD
                                    ? "the change is applied, but the tunnels have not" + " been confirmed healthy yet"
                                    : "the node has not received or applied the change yet";
        };
    }

    private String time(long at) {
        return now.at(at).toString();
    }

    /**
     * The aggregated convergence counts and latencies of the nodes of one site.
     */
    private record Site(
            long nodes,
            long carrying,
            long silent,
            HistogramSnapshot toKernel,
            HistogramSnapshot toCarries) {
        static Site of(State state, HistogramSnapshot toKernel, HistogramSnapshot toCarries) {
            return new Site(
                    1,
                    state == State.CARRIES ? 1 : 0,
                    state == State.UNKNOWN ? 1 : 0,
                    toKernel,
                    toCarries);
        }

        Site with(Site other) {
            return new Site(
                    nodes + other.nodes,
                    carrying + other.carrying,
                    silent + other.silent,
                    toKernel.with(other.toKernel),
                    toCarries.with(other.toCarries));
        }

        Map<String, Object> fields(String site) {
            var fields = new LinkedHashMap<String, Object>();
            fields.put("site", site);
            fields.put("nodes", nodes);
            fields.put("healthy", carrying);
            fields.put("unresponsive", silent);
            fields.put("toKernel", fields(toKernel));
            fields.put("toHealthy", fields(toCarries));
            return fields;
        }

        private static Map<String, @Nullable Object> fields(HistogramSnapshot spread) {
            var fields = new LinkedHashMap<String, @Nullable Object>();
            fields.put("changes", spread.count());
            fields.put("p50Seconds", spread.percentile(50));
            fields.put("p99Seconds", spread.percentile(99));
            return fields;
        }
    }
}
