// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.sim.scale.ScaleResults.PropagationStats;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Formats the results of a scale simulation as a text table or as a JSON document. */
public final class ScaleReport {
  private final ScaleResults results;

  ScaleReport(ScaleResults results) {
    this.results = results;
  }

  /**
   * Returns whether every change reached all its subscribers and, after a partition, the records
   * converged again.
   */
  public boolean isComplete() {
    var recovery = results.recovery();
    return results.inScope().incomplete() == 0
        && results.fabricWide().incomplete() == 0
        && (recovery == null || recovery.converged());
  }

  /** Returns the results as a human-readable table. */
  public String table() {
    var settings = results.settings();
    var idle = results.idle();
    var plan = results.plan();
    var cost = results.cost();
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
    line(text, "%-28s %9s %9s %9s".formatted("time to reach all in scope", "p50", "p99", "max"));
    row(text, "endpoint change", results.inScope());
    row(text, "revocation (fabric-wide)", results.fabricWide());
    line(text, "");
    line(
        text,
        "%-28s %,.0f B/s per node (p99 %,.0f; LAN part %,.0f); connector %,.0f B/s"
            .formatted("idle traffic", idle.mean(), idle.p99(), idle.lan(), idle.connector()));
    trafficRow(text, "traffic per endpoint change", results.inScope());
    trafficRow(text, "traffic per revocation", results.fabricWide());
    line(
        text,
        "%-28s full %.2f ms, incremental %.2f ms (building the view: %.2f ms)"
            .formatted(
                "planning time per edge",
                plan.fullMillis(),
                plan.incrementalMillis(),
                plan.viewMillis()));
    line(text, "%-28s %s".formatted("heap per edge", bytes(results.heapBytesPerNode())));
    var recovery = results.recovery();
    if (recovery != null) {
      line(
          text,
          ("%-28s records %s %.1f s after the partition ended (%,d changes" + " during it)")
              .formatted(
                  "partition of " + trimmed(settings.partition().toSeconds() / 3600.0) + " h",
                  recovery.converged() ? "converged" : "had NOT converged",
                  recovery.seconds(),
                  recovery.changes()));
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

  private static void row(StringBuilder text, String label, PropagationStats propagation) {
    var times = propagation.complete();
    line(
        text,
        "%-28s %7.2f s %7.2f s %7.2f s  %d changes, to %,.0f nodes each%s"
            .formatted(
                label,
                times.p50Seconds(),
                times.p99Seconds(),
                times.maxSeconds(),
                propagation.changes(),
                propagation.subscribers(),
                propagation.incomplete() == 0
                    ? ""
                    : ", " + propagation.incomplete() + " NOT COMPLETE"));
  }

  private static void trafficRow(StringBuilder text, String label, PropagationStats propagation) {
    line(
        text,
        "%-28s %s in total, %,.0f B per node in scope"
            .formatted(
                label,
                bytes(Math.round(propagation.bytesPerChange())),
                propagation.bytesPerChange() / propagation.subscribers()));
  }

  /** Returns the results as a JSON document that conforms to {@code scale.schema.json}. */
  public Map<String, Object> document() {
    var settings = results.settings();
    var map = new LinkedHashMap<String, Object>();
    map.put("nodes", settings.nodes());
    map.put("sites", settings.sites());
    map.put("community", settings.community());
    map.put("loss", settings.loss());
    map.put("seed", settings.seed());
    map.put("design", settings.naive() ? "naive" : "scoped");
    map.put("durationSeconds", settings.idle().toMillis() / 1e3);
    map.put("convergence", propagation(results.inScope()));
    map.put("fabricWide", propagation(results.fabricWide()));
    var idle = results.idle();
    map.put("idleBytesPerSecond", idle.mean());
    map.put(
        "idle",
        Map.of(
            "p99BytesPerSecond", idle.p99(),
            "connectorBytesPerSecond", idle.connector(),
            "lanBytesPerSecond", idle.lan()));
    map.put("bytesPerChange", results.inScope().bytesPerChange());
    var plan = new LinkedHashMap<String, Object>();
    plan.put("fullMillis", results.plan().fullMillis());
    plan.put("incrementalMillis", results.plan().incrementalMillis());
    plan.put("viewMillis", results.plan().viewMillis());
    map.put("plan", plan);
    map.put("heapBytesPerNode", results.heapBytesPerNode());
    var recovery = results.recovery();
    if (recovery != null) {
      map.put("heal", recovery(recovery));
    }
    map.put("run", cost());
    return map;
  }

  private Map<String, Object> recovery(ScaleResults.Recovery recovery) {
    var map = new LinkedHashMap<String, Object>();
    map.put("partitionSeconds", results.settings().partition().toSeconds());
    map.put("seconds", recovery.seconds());
    map.put("changes", recovery.changes());
    map.put("equal", recovery.converged());
    return map;
  }

  private Map<String, Object> cost() {
    var cost = results.cost();
    var map = new LinkedHashMap<String, Object>();
    map.put("wallSeconds", cost.wallSeconds());
    map.put("virtualSeconds", cost.virtualSeconds());
    map.put("datagrams", cost.datagrams());
    map.put("peakHeapBytes", cost.peakHeapBytes());
    return map;
  }

  private static Map<String, Object> propagation(PropagationStats propagation) {
    var map = propagation.complete().map();
    map.put("arrival", propagation.arrival().map());
    map.put("changes", propagation.changes());
    map.put("incomplete", propagation.incomplete());
    map.put("nodes", propagation.subscribers());
    map.put("bytesPerChange", propagation.bytesPerChange());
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
