// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.GrantDigest;
import io.selvedge.model.EnumNames;
import io.selvedge.model.Subject;
import io.selvedge.node.diagnostics.ChangeLog.Change;
import io.selvedge.node.status.ApplyHistory.AppliedRevision;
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
 * Computes from the nodes' responses which nodes have applied a change of the desired state, and
 * how long that took. The result follows {@code convergence.schema.json}.
 *
 * <p>A node that has converged on a later change has also converged on all earlier changes. A node
 * that does not respond is never considered converged.
 */
final class ConvergenceReportBuilder {
    private static final double NANOS_PER_SECOND = 1e9;

    private final View view;
    private final List<Change> changes;
    private final List<SortedSet<Subject>> affected;
    private final List<NodeResponse> nodes;
    private final QueryTime now;

    /** The check results and apply times that one node reported. */
    record NodeResponse(
            Subject node, String site, NodeCheckResult checks, ChangeApplyTimings applyTimes) {}

    /**
     * The time at which the nodes were queried.
     *
     * @param nanos the same time on the monotonic clock
     * @param lastSeen the time of each node's last successful probe, by node name
     */
    record QueryTime(Instant time, long nanos, Map<String, Instant> lastSeen) {
        Instant at(long then) {
            return time.minusNanos(nanos - then);
        }
    }

    /** The convergence state of a node with respect to one change. */
    private enum State {
        HEALTHY,
        /** The change is applied on the host, but not all tunnels have been healthy since. */
        SYNCED,
        OUTDATED,
        UNKNOWN
    }

    /**
     * The progress of one node in applying one change.
     *
     * @param change the index of the change, or -1 for the current view if no change is known
     * @param revision the revision with which the node applied the change, or null if it is unknown
     */
    private record Progress(
            NodeResponse response, int change, State state, @Nullable AppliedRevision revision) {}

    /**
     * Creates a report from the nodes' responses.
     *
     * @param view the current view
     * @param changes the recent changes, oldest first
     */
    ConvergenceReportBuilder(
            View view, List<Change> changes, List<NodeResponse> nodes, QueryTime now) {
        this.view = view;
        this.changes = List.copyOf(changes);
        this.affected = changes.stream().map(ConvergenceReportBuilder::affected).toList();
        this.nodes =
                nodes.stream().sorted(Comparator.comparing(each -> each.checks().node())).toList();
        this.now = now;
    }

    private static SortedSet<Subject> affected(Change change) {
        var before = change.before();
        return before == null
                ? new TreeSet<>(change.after().grants().keySet())
                : GrantDigest.affectedNodes(before, change.after());
    }

    /**
     * Returns the report for all changes: the latencies by site, and the nodes that have not
     * converged on their latest change.
     */
    Map<String, @Nullable Object> ofAll() {
        var sites = new TreeMap<String, Site>();
        var latest = new ArrayList<Progress>();
        var lagging = new ArrayList<Progress>();
        for (var node : nodes) {
            var progress = progress(node, newest(node.node()));
            var applyTimes = node.applyTimes();
            sites.merge(
                    node.site(),
                    Site.of(progress.state(), applyTimes.toKernel(), applyTimes.toHealthy()),
                    Site::with);
            if (progress.change() == changes.size() - 1) {
                latest.add(progress);
            }
            if (progress.state() != State.HEALTHY) {
                lagging.add(progress);
            }
        }
        return body(changes.size() - 1, latest, sites, lagging);
    }

    /**
     * Returns the report for the change with the given index, which lists all nodes that the change
     * affected.
     */
    Map<String, @Nullable Object> of(int index) {
        var sites = new TreeMap<String, Site>();
        var all = new ArrayList<Progress>();
        for (var node : nodes) {
            if (affected.get(index).contains(node.node())) {
                var progress = progress(node, index);
                all.add(progress);
                sites.merge(
                        node.site(),
                        Site.of(
                                progress.state(),
                                singleSample(toKernel(progress)),
                                singleSample(toHealthy(progress))),
                        Site::with);
            }
        }
        return body(index, all, sites, all);
    }

    private static HistogramSnapshot singleSample(@Nullable Double seconds) {
        return seconds == null ? HistogramSnapshot.EMPTY : HistogramSnapshot.EMPTY.with(seconds);
    }

    /** Returns the index of the latest change that affected a node, or -1 if none is known. */
    private int newest(Subject node) {
        int index = changes.size() - 1;
        while (index >= 0 && !affected.get(index).contains(node)) {
            index--;
        }
        return index;
    }

    private Progress progress(NodeResponse response, int change) {
        var checks = response.checks();
        if (checks.problem() != null) {
            return new Progress(response, change, State.UNKNOWN, null);
        }
        var expectedDigests = expectedDigests(response.node(), change);
        var revisions = response.applyTimes().revisions();
        var matching =
                revisions.stream()
                        .filter(each ->
                                expectedDigests.contains(each.digest()) && isSince(each, change))
                        .toList();
        var first = matching.isEmpty() ? null : matching.getFirst();
        for (var each : matching) {
            if (each.healthyAt() != null) {
                return new Progress(response, change, State.HEALTHY, each);
            }
        }
        boolean applied =
                checks.current()
                        && (revisions.isEmpty()
                                || revisions
                                        .getLast()
                                        .digest()
                                        .equals(GrantDigest.expectedOn(view, response.node())));
        var state =
                applied && checks.health().equals("healthy")
                        ? State.HEALTHY
                        : applied || first != null ? State.SYNCED : State.OUTDATED;
        return new Progress(response, change, state, first);
    }

    /**
     * Returns the configuration digests that show that a node has received the given change or a
     * later one.
     */
    private Set<String> expectedDigests(Subject node, int change) {
        var expectedDigests = new HashSet<>(Set.of(GrantDigest.expectedOn(view, node)));
        for (int later = Math.max(change, 0); later < changes.size(); later++) {
            if (affected.get(later).contains(node)) {
                expectedDigests.add(GrantDigest.expectedOn(changes.get(later).after(), node));
            }
        }
        return expectedDigests;
    }

    /**
     * Returns whether a node applied a configuration revision after the given change started.
     * Comparing digests is not enough, because an earlier desired state may have had the same
     * digest.
     */
    private boolean isSince(AppliedRevision revision, int change) {
        return !isTimed(change) || revision.appliedAt() - changes.get(change).at() >= 0;
    }

    private boolean isTimed(int change) {
        return change >= 0 && changes.get(change).before() != null;
    }

    private @Nullable Double toKernel(Progress progress) {
        var revision = progress.revision();
        return revision == null ? null : seconds(progress, revision.appliedAt());
    }

    private @Nullable Double toHealthy(Progress progress) {
        var revision = progress.revision();
        return revision == null ? null : seconds(progress, revision.healthyAt());
    }

    private @Nullable Double seconds(Progress progress, @Nullable Long at) {
        var revision = progress.revision();
        return at != null && revision != null && revision.fresh() && isTimed(progress.change())
                ? (Double) ((at - changes.get(progress.change()).at()) / NANOS_PER_SECOND)
                : null;
    }

    private Map<String, @Nullable Object> body(
            int change,
            Collection<Progress> affected,
            Map<String, Site> sites,
            Collection<Progress> listed) {
        var body = new LinkedHashMap<String, @Nullable Object>();
        body.put("change", change < 0 ? null : fields(change, affected));
        body.put(
                "sites",
                sites.entrySet().stream()
                        .map(each -> each.getValue().fields(each.getKey()))
                        .toList());
        body.put("nodes", listed.stream().map(this::fields).toList());
        return body;
    }

    private Map<String, @Nullable Object> fields(int change, Collection<Progress> affected) {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("id", changes.get(change).id());
        fields.put("at", isTimed(change) ? time(changes.get(change).at()) : null);
        fields.put("nodes", affected.size());
        fields.put(
                "healthy", affected.stream().filter(each -> each.state() == State.HEALTHY).count());
        return fields;
    }

    private Map<String, @Nullable Object> fields(Progress progress) {
        var node = progress.response();
        int lastConverged = lastConverged(node);
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("node", node.checks().node());
        fields.put("site", node.site());
        fields.put("state", EnumNames.lower(progress.state()));
        fields.put("desired", id(newest(node.node())));
        fields.put("applied", id(lastConverged));
        fields.put("since", since(progress, lastConverged));
        fields.put("toKernelSeconds", toKernel(progress));
        fields.put("toHealthySeconds", toHealthy(progress));
        fields.put("why", reason(progress));
        return fields;
    }

    /**
     * Returns the index of the latest change on which a node is known to have converged, or -1 if
     * it is not among the retained changes.
     */
    private int lastConverged(NodeResponse node) {
        var digest =
                node.applyTimes().revisions().reversed().stream()
                        .filter(each -> each.healthyAt() != null)
                        .map(AppliedRevision::digest)
                        .findFirst()
                        .orElse("");
        int index = digest.isEmpty() ? -1 : changes.size() - 1;
        while (index >= 0
                && !digest.equals(
                        GrantDigest.expectedOn(changes.get(index).after(), node.node()))) {
            index--;
        }
        return index;
    }

    private @Nullable String id(int change) {
        return change < 0 ? null : changes.get(change).id();
    }

    private @Nullable String since(Progress progress, int lastConverged) {
        var node = progress.response();
        var revision = progress.revision();
        return switch (progress.state()) {
            case HEALTHY ->
                    revision == null || revision.healthyAt() == null
                            ? null
                            : time(revision.healthyAt());
            case SYNCED -> revision == null ? null : time(revision.appliedAt());
            case OUTDATED -> {
                int missed = lastConverged + 1;
                while (missed < changes.size() && !affected.get(missed).contains(node.node())) {
                    missed++;
                }
                yield missed < changes.size() && isTimed(missed)
                        ? time(changes.get(missed).at())
                        : null;
            }
            case UNKNOWN -> {
                var lastSeen = now.lastSeen().get(node.checks().node());
                yield lastSeen == null ? null : lastSeen.toString();
            }
        };
    }

    private static @Nullable String reason(Progress progress) {
        var checks = progress.response().checks();
        return switch (progress.state()) {
            case HEALTHY -> null;
            case UNKNOWN -> checks.problem();
            case SYNCED, OUTDATED ->
                    !checks.errors().isEmpty()
                            ? checks.errors().getFirst()
                            : progress.state() == State.SYNCED
                                    ? "the change is applied, but the tunnels have not"
                                            + " been confirmed healthy yet"
                                    : "the node has not received or applied the change yet";
        };
    }

    private String time(long at) {
        return now.at(at).toString();
    }

    /** The aggregated convergence counts and latencies of the nodes of one site. */
    private record Site(
            long nodes,
            long converged,
            long unresponsive,
            HistogramSnapshot toKernel,
            HistogramSnapshot toHealthy) {
        static Site of(State state, HistogramSnapshot toKernel, HistogramSnapshot toHealthy) {
            return new Site(
                    1,
                    state == State.HEALTHY ? 1 : 0,
                    state == State.UNKNOWN ? 1 : 0,
                    toKernel,
                    toHealthy);
        }

        Site with(Site other) {
            return new Site(
                    nodes + other.nodes,
                    converged + other.converged,
                    unresponsive + other.unresponsive,
                    toKernel.with(other.toKernel),
                    toHealthy.with(other.toHealthy));
        }

        Map<String, Object> fields(String site) {
            var fields = new LinkedHashMap<String, Object>();
            fields.put("site", site);
            fields.put("nodes", nodes);
            fields.put("healthy", converged);
            fields.put("unresponsive", unresponsive);
            fields.put("toKernel", fields(toKernel));
            fields.put("toHealthy", fields(toHealthy));
            return fields;
        }

        private static Map<String, @Nullable Object> fields(HistogramSnapshot histogram) {
            var fields = new LinkedHashMap<String, @Nullable Object>();
            fields.put("changes", histogram.count());
            fields.put("p50Seconds", histogram.percentile(50));
            fields.put("p99Seconds", histogram.percentile(99));
            return fields;
        }
    }
}
