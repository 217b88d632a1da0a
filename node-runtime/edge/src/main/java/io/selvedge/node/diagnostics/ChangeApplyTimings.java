// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.node.status.ApplyHistory.AppliedRevision;
import io.selvedge.node.status.HistogramSnapshot;
import io.selvedge.node.status.StatusRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The times that a node took to apply configuration changes, as reported to a querying node.
 *
 * <p>Because clocks differ between nodes, points in time are transmitted as ages. The querying node
 * converts them to nanoseconds on its own monotonic clock. The converted times are late by the
 * network delay of the response.
 *
 * @param toKernel the latency until changes were applied to the kernel, for all changes since the
 *     node's process started
 * @param toHealthy the latency until the node was healthy again, for the same period
 * @param revisions the configuration revisions that the node has applied, oldest first
 */
record ChangeApplyTimings(
        HistogramSnapshot toKernel, HistogramSnapshot toHealthy, List<AppliedRevision> revisions) {
    /**
     * The empty value for a node that is unresponsive or whose version does not report apply times.
     */
    static final ChangeApplyTimings NOT_REPORTED =
            new ChangeApplyTimings(HistogramSnapshot.EMPTY, HistogramSnapshot.EMPTY, List.of());

    private static final double NANOS_PER_SECOND = 1e9;

    /** The upper limit for reported ages, in seconds (about 30 years). */
    private static final double AGE_MAX = 1e9;

    /**
     * The maximum number of histogram buckets accepted from a node, which is more than any version
     * uses. The limit matters because a site's histogram merges the buckets of all its nodes.
     */
    private static final int BOUNDS_MAX = 64;

    ChangeApplyTimings {
        revisions = List.copyOf(revisions);
    }

    /** Returns the apply times of the local node. */
    static ChangeApplyTimings local(StatusRegistry statusRegistry) {
        return new ChangeApplyTimings(
                HistogramSnapshot.of(statusRegistry.changeLatencies().toKernel()),
                HistogramSnapshot.of(statusRegistry.changeLatencies().toHealthy()),
                statusRegistry.applyHistory().revisions());
    }

    /** Parses the apply times that another node reported. */
    static ChangeApplyTimings of(UntrustedReply reply, long now) {
        var revisions = new ArrayList<AppliedRevision>();
        for (var each : reply.objects("arrivals")) {
            var appliedAge = each.real("synced");
            if (appliedAge != null) {
                var healthyAge = each.real("healthy");
                revisions.add(
                        new AppliedRevision(
                                each.text("digest"),
                                each.flag("fresh"),
                                before(now, appliedAge),
                                healthyAge == null ? null : (Long) before(now, healthyAge)));
            }
        }
        return new ChangeApplyTimings(
                histogram(reply, "toKernel"), histogram(reply, "toHealthy"), revisions);
    }

    private static long before(long now, double seconds) {
        return now - (long) (Math.clamp(seconds, 0, AGE_MAX) * NANOS_PER_SECOND);
    }

    private static HistogramSnapshot histogram(UntrustedReply reply, String name) {
        var counts = new TreeMap<Double, Long>();
        for (var each : reply.objects(name).stream().limit(BOUNDS_MAX).toList()) {
            var within = each.real("within");
            long count = each.number("count");
            if (count > 0) {
                counts.merge(within == null ? Double.POSITIVE_INFINITY : within, count, Long::sum);
            }
        }
        return new HistogramSnapshot(counts);
    }

    /** Returns the JSON fields that {@link #of} parses. */
    Map<String, Object> fields(long now) {
        return Map.of(
                "toKernel",
                fields(toKernel),
                "toHealthy",
                fields(toHealthy),
                "arrivals",
                revisions.stream().map(each -> fields(each, now)).toList());
    }

    private static List<Map<String, @Nullable Object>> fields(HistogramSnapshot histogram) {
        var all = new ArrayList<Map<String, @Nullable Object>>();
        histogram
                .counts()
                .forEach((seconds, count) -> {
                    var each = new LinkedHashMap<String, @Nullable Object>();
                    each.put("within", seconds.isInfinite() ? null : seconds);
                    each.put("count", count);
                    all.add(each);
                });
        return all;
    }

    private static Map<String, @Nullable Object> fields(AppliedRevision revision, long now) {
        var healthyAt = revision.healthyAt();
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("digest", revision.digest());
        fields.put("fresh", revision.fresh());
        fields.put("synced", (now - revision.appliedAt()) / NANOS_PER_SECOND);
        fields.put("healthy", healthyAt == null ? null : (now - healthyAt) / NANOS_PER_SECOND);
        return fields;
    }
}
