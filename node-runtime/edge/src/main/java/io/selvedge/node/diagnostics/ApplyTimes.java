// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.node.status.ApplyHistory.Arrival;
import io.selvedge.node.status.HistogramSnapshot;
import io.selvedge.node.status.StatusRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The times that a node took to apply changes, as reported to another node.
 * <p>Because clocks differ between nodes, points in time are transmitted as ages. In this record they are nanoseconds on the querying node's monotonic clock, and are late by the response's transit time.
 * @param toKernel the latency until changes were applied to the kernel, for all changes since the node's process started
 * @param toCarries the latency until the node was healthy again, for the same period
 * @param arrivals the configuration revisions that the node has applied, oldest first
 */
record ApplyTimes(HistogramSnapshot toKernel, HistogramSnapshot toCarries, List<Arrival> arrivals) {
    /**
     * The empty value for a node that is unresponsive or whose version does not report apply times.
     */
    static final ApplyTimes UNTOLD =
            new ApplyTimes(HistogramSnapshot.NOTHING, HistogramSnapshot.NOTHING, List.of());

    private static final double SECOND = 1e9;

    /**
     * The upper limit for reported ages, in seconds (about 30 years).
     */
    private static final double AGE_MAX = 1e9;

    /**
     * The maximum number of histogram buckets accepted from a node, which is more than any version uses. The limit matters because a site's histogram merges the buckets of all its nodes.
     */
    private static final int BOUNDS_MAX = 64;

    ApplyTimes {
        arrivals = List.copyOf(arrivals);
    }

    /**
     * Returns the apply times of the local node.
     */
    static ApplyTimes own(StatusRegistry board) {
        return new ApplyTimes(
                HistogramSnapshot.of(board.changes().toKernel()),
                HistogramSnapshot.of(board.changes().toCarries()),
                board.arrivals().latest());
    }

    /**
     * Parses the apply times that another node reported.
     */
    static ApplyTimes of(UntrustedReply told, long now) {
        var arrivals = new ArrayList<Arrival>();
        for (var each : told.objects("arrivals")) {
            var held = each.real("synced");
            if (held != null) {
                var carries = each.real("healthy");
                arrivals.add(
                        new Arrival(
                                each.text("told"),
                                each.flag("fresh"),
                                before(now, held),
                                carries == null ? null : (Long) before(now, carries)));
            }
        }
        return new ApplyTimes(spread(told, "toKernel"), spread(told, "toHealthy"), arrivals);
    }

    private static long before(long now, double seconds) {
        return now - (long) (Math.clamp(seconds, 0, AGE_MAX) * SECOND);
    }

    private static HistogramSnapshot spread(UntrustedReply told, String name) {
        var counts = new TreeMap<Double, Long>();
        for (var each : told.objects(name).stream().limit(BOUNDS_MAX).toList()) {
            var within = each.real("within");
            long count = each.number("count");
            if (count > 0) {
                counts.merge(within == null ? Double.POSITIVE_INFINITY : within, count, Long::sum);
            }
        }
        return new HistogramSnapshot(counts);
    }

    /**
     * Returns the JSON fields that {@link #of} parses.
     */
    Map<String, Object> fields(long now) {
        return Map.of(
                "toKernel",
                fields(toKernel),
                "toHealthy",
                fields(toCarries),
                "arrivals",
                arrivals.stream().map(each -> fields(each, now)).toList());
    }

    private static List<Map<String, @Nullable Object>> fields(HistogramSnapshot spread) {
        var all = new ArrayList<Map<String, @Nullable Object>>();
        spread.counts()
                .forEach((seconds, count) -> {
                    var each = new LinkedHashMap<String, @Nullable Object>();
                    each.put("within", seconds.isInfinite() ? null : seconds);
                    each.put("count", count);
                    all.add(each);
                });
        return all;
    }

    private static Map<String, @Nullable Object> fields(Arrival arrival, long now) {
        var carried = arrival.carriedAt();
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("told", arrival.told());
        fields.put("fresh", arrival.fresh());
        fields.put("synced", (now - arrival.heldAt()) / SECOND);
        fields.put("healthy", carried == null ? null : (now - carried) / SECOND);
        return fields;
    }
}
