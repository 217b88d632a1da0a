// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.sim.scale.ScaleFigures.Spreads;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Formats the results of a scale simulation as a text table or as a JSON document.
 */
public final class ScaleReport {
    private final ScaleFigures figures;

    ScaleReport(ScaleFigures figures) {
        this.figures = figures;
    }

    /**
     * Returns whether every change reached all its subscribers and, after a partition, the records converged again.
     */
    public boolean isComplete() {
        var heal = figures.heal();
        return figures.inScope().incomplete() == 0
                && figures.fabricWide().incomplete() == 0
                && (heal == null || heal.isEqual());
    }

/**
     * Returns the results as a human-readable table.
     */
    public String table() {
        var settings = figures.settings();
        var idle = figures.idle();
        var plan = figures.plan();
        var cost = figures.cost();
        var text = new StringBuilder();
        line(
                text,
                "%,d nodes at %,d sites, %d members per Community, %s%% loss, seed %d%s"
                        .formatted(
                                settings.nodes(),
                                settings.sites(),
                                settings.community(),
                                trimmed(settings.loss() * 100),
                                settings.seed(),
                                settings.naive() ? ", naive design" : ""));
        line(text, "");
        line(
                text,
                "%-28s %9s %9s %9s".formatted("time to reach all in scope", "p50", "p99", "max"));
        row(text, "endpoint change", figures.inScope());
        row(text, "revocation (fabric-wide)", figures.fabricWide());
        line(text, "");
        line(
                text,
                "%-28s %,.0f B/s per node (p99 %,.0f; LAN part %,.0f); connector %,.0f B/s"
                        .formatted("idle traffic", idle.mean(), idle.p99(), idle.lan(), idle.connector()));
        change(text, "traffic per endpoint change", figures.inScope());
        change(text, "traffic per revocation", figures.fabricWide());
        line(
                text,
                "%-28s full %.2f ms, incremental %.2f ms (building the view: %.2f ms)"
                        .formatted(
                                "planning time per edge",
                                plan.fullMillis(),
                                plan.incrementalMillis(),
                                plan.viewMillis()));
        line(text, "%-28s %s".formatted("heap per edge", bytes(figures.heapBytesPerNode())));
        var heal = figures.heal();
        if (heal != null) {
            line(
                    text,
                    ("%-28s records %s %.1f s after the partition ended (%,d changes" + " during it)")
                            .formatted(
                                    "partition of " + trimmed(settings.partition().toSeconds() / 3600.0) + " h",
                                    heal.isEqual() ? "converged" : "had NOT converged",
                                    heal.seconds(),
                                    heal.changes()));
        }
        line(
                text,
                "%-28s %.0f s for %,d s of virtual time, %,d datagrams, peak heap %s"
                        .formatted(
                                "simulation cost",
                                cost.wallSeconds(),
                                cost.virtualSeconds(),
                                cost.datagrams(),
                                bytes(cost.peakHeapBytes())));
        return text.toString();
    }

    private static void row(StringBuilder text, String what, Spreads spreads) {
        var times = spreads.complete();
        line(
                text,
                "%-28s %7.2f s %7.2f s %7.2f s  %d changes, to %,.0f nodes each%s"
                        .formatted(
                                what,
                                times.p50Seconds(),
                                times.p99Seconds(),
                                times.maxSeconds(),
                                spreads.changes(),
                                spreads.keepers(),
                                spreads.incomplete() == 0
                                        ? ""
                                        : ", " + spreads.incomplete() + " NOT COMPLETE"));
    }

    private static void change(StringBuilder text, String what, Spreads spreads) {
        line(
                text,
                "%-28s %s in total, %,.0f B per node in scope"
                        .formatted(
                                what,
                                bytes(Math.round(spreads.bytesPerChange())),
                                spreads.bytesPerChange() / spreads.keepers()));
    }

    /**
     * Returns the results as a JSON document that conforms to {@code scale.schema.json}.
     */
    public Map<String, Object> document() {
        var settings = figures.settings();
        var map = new LinkedHashMap<String, Object>();
        map.put("nodes", settings.nodes());
        map.put("sites", settings.sites());
        map.put("community", settings.community());
        map.put("loss", settings.loss());
        map.put("seed", settings.seed());
        map.put("design", settings.naive() ? "naive" : "scoped");
        map.put("durationSeconds", settings.idle().toMillis() / 1e3);
        map.put("convergence", spreads(figures.inScope()));
        map.put("fabricWide", spreads(figures.fabricWide()));
        var idle = figures.idle();
        map.put("idleBytesPerSecond", idle.mean());
        map.put(
                "idle",
                Map.of(
                        "p99BytesPerSecond", idle.p99(),
                        "connectorBytesPerSecond", idle.connector(),
                        "lanBytesPerSecond", idle.lan()));
        map.put("bytesPerChange", figures.inScope().bytesPerChange());
        var plan = new LinkedHashMap<String, Object>();
        plan.put("fullMillis", figures.plan().fullMillis());
        plan.put("incrementalMillis", figures.plan().incrementalMillis());
        plan.put("viewMillis", figures.plan().viewMillis());
        map.put("plan", plan);
        map.put("heapBytesPerNode", figures.heapBytesPerNode());
        var heal = figures.heal();
        if (heal != null) {
            map.put("heal", heal(heal));
        }
        map.put("run", cost());
        return map;
    }

    private Map<String, Object> heal(ScaleFigures.Heal heal) {
        var map = new LinkedHashMap<String, Object>();
        map.put("partitionSeconds", figures.settings().partition().toSeconds());
        map.put("seconds", heal.seconds());
        map.put("changes", heal.changes());
        map.put("equal", heal.isEqual());
        return map;
    }

    private Map<String, Object> cost() {
        var cost = figures.cost();
        var map = new LinkedHashMap<String, Object>();
        map.put("wallSeconds", cost.wallSeconds());
        map.put("virtualSeconds", cost.virtualSeconds());
        map.put("datagrams", cost.datagrams());
        map.put("peakHeapBytes", cost.peakHeapBytes());
        return map;
    }

    private static Map<String, Object> spreads(Spreads spreads) {
        var map = spreads.complete().map();
        map.put("arrival", spreads.arrival().map());
        map.put("changes", spreads.changes());
        map.put("incomplete", spreads.incomplete());
        map.put("nodes", spreads.keepers());
        map.put("bytesPerChange", spreads.bytesPerChange());
        return map;
    }

    private static String bytes(long bytes) {
        return bytes < 10_000
                ? "%,d B".formatted(bytes)
                : bytes < 10_000_000
                        ? "%,.0f kB".formatted(bytes / 1e3)
                        : "%,.0f MB".formatted(bytes / 1e6);
    }

    private static String trimmed(double number) {
        return String.format(Locale.ROOT, "%.3f", number).replaceAll("\\.?0+$", "");
    }

    private static void line(StringBuilder text, String line) {
        text.append(line.stripTrailing()).append('\n');
    }
}
