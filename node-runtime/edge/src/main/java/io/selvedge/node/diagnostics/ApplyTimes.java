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
 * How soon changes had their effect on a node, as it tells another. Clocks of two nodes differ, so
 * moments travel as ages; here they are nanoseconds of the clock of whoever asked, late by what an
 * answer takes.
 *
 * @param toKernel all changes since the node's process began, as its metrics count them
 * @param toCarries the same, until it carried again
 * @param arrivals what the authority told it, the latest at the end
 */
record ApplyTimes(HistogramSnapshot toKernel, HistogramSnapshot toCarries, List<Arrival> arrivals) {
    /** Of a node that does not tell: it is silent, or of a build that does not count so. */
    static final ApplyTimes UNTOLD =
            new ApplyTimes(HistogramSnapshot.NOTHING, HistogramSnapshot.NOTHING, List.of());

    private static final double SECOND = 1e9;

    /** Some thirty years: longer than anything runs. */
    private static final double AGE_MAX = 1e9;

    /** More than any build counts by; a site's sum has all that one of its nodes tells of. */
    private static final int BOUNDS_MAX = 64;

    ApplyTimes {
        arrivals = List.copyOf(arrivals);
    }

    /** Of this node. */
    static ApplyTimes own(StatusRegistry board) {
        return new ApplyTimes(
                HistogramSnapshot.of(board.changes().toKernel()),
                HistogramSnapshot.of(board.changes().toCarries()),
                board.arrivals().latest());
    }

    /** Reads what another node says of itself. */
    static ApplyTimes of(UntrustedReply told, long now) {
        var arrivals = new ArrayList<Arrival>();
        for (var each : told.objects("arrivals")) {
            var held = each.real("held");
            if (held != null) {
                var carries = each.real("carries");
                arrivals.add(
                        new Arrival(
                                each.text("told"),
                                each.flag("fresh"),
                                before(now, held),
                                carries == null ? null : (Long) before(now, carries)));
            }
        }
        return new ApplyTimes(spread(told, "toKernel"), spread(told, "toCarries"), arrivals);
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

    /** What {@link #of} reads. */
    Map<String, Object> fields(long now) {
        return Map.of(
                "toKernel",
                fields(toKernel),
                "toCarries",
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
        fields.put("held", (now - arrival.heldAt()) / SECOND);
        fields.put("carries", carried == null ? null : (now - carried) / SECOND);
        return fields;
    }
}
