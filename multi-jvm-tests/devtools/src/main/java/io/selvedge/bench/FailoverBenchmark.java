// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabHostFailureMode;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Measures connector failover by repeatedly killing or disconnecting an edge's active connector.
 * Meanwhile a pod on the edge pings a pod that is reachable only through the connector.
 */
record FailoverBenchmark(Path manifests, int times, ProgressPrinter progress) implements Benchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long TARGET_MILLIS = 1_500;

  /**
   * The minimum wait between two simulated connector outages. If a connector failed again sooner,
   * the edges would treat it as flapping and delay switching back to it.
   */
  private static final Duration FLAP_WINDOW = Duration.ofSeconds(6);

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    return build.measureLab(manifests, progress, this::measure);
  }

  private List<BenchmarkMeasurement> measure(Lab lab) {
    var gaps = new ArrayList<Long>();
    int sent = 0;
    int lost = 0;
    awaitPreferredConnectors(lab);
    for (int round = 0; round < 2 * times; round++) {
      var outage = round % 2 == 0 ? LabHostFailureMode.CUT : LabHostFailureMode.KILLED;
      var connector = lab.requireStatus("edge1").connectors().getFirst();
      Await.sleep(FLAP_WINDOW.plusMillis(ThreadLocalRandom.current().nextInt(400)));
      var failover =
          pingDuring(
              lab,
              () -> {
                outage.start(lab, connector);
                await(
                    "edges stop using " + connector,
                    () -> edges(lab).noneMatch(edge -> edge.connectors().contains(connector)));
              });
      var failback =
          pingDuring(
              lab,
              () -> {
                outage.end(lab, connector);
                awaitPreferredConnectors(lab);
              });
      progress.print(
          "%s %s: outage of %d ms; failback lost %d of %d pings"
              .formatted(
                  connector,
                  outage,
                  failover.longestGapMillis(),
                  failback.lost(),
                  failback.sent()));
      gaps.add(failover.longestGapMillis());
      sent += failback.sent();
      lost += failback.lost();
    }
    Collections.sort(gaps);
    return List.of(
        new BenchmarkMeasurement("outages", "connector failures", Unit.COUNT, gaps.size()),
        new BenchmarkMeasurement(
            "within",
            "failovers within 1.5 s",
            Unit.COUNT,
            (double) gaps.stream().filter(gap -> gap <= TARGET_MILLIS).count()),
        new BenchmarkMeasurement(
            "median", "median outage", Unit.SECONDS, gaps.get(gaps.size() / 2) / 1e3),
        new BenchmarkMeasurement("longest", "longest outage", Unit.SECONDS, gaps.getLast() / 1e3),
        new BenchmarkMeasurement("sent", "pings sent during failback", Unit.COUNT, sent),
        new BenchmarkMeasurement("lost", "pings lost during failback", Unit.COUNT, lost));
  }

  /**
   * Pings between two pods from before an action starts until the first reply after it has
   * finished, and returns the ping statistics.
   */
  private static PingReport pingDuring(Lab lab, Runnable action) {
    try (var pinger =
        Pinger.start("edge1->edge2", lab.netns("edge1-a"), null, lab.podAddress("edge2-a"))) {
      await("pods reach each other", () -> pinger.answeredAfter(1));
      action.run();
      int last = pinger.highestSequence();
      await("pods reach each other again", () -> pinger.answeredAfter(last));
      return Pinger.stop(List.of(pinger)).getFirst();
    }
  }

  private static void awaitPreferredConnectors(Lab lab) {
    await(
        "edges use their preferred connectors",
        () -> edges(lab).allMatch(NodeStatusReply::usesPreferredConnector));
  }

  private static Stream<NodeStatusReply> edges(Lab lab) {
    return Stream.of("edge1", "edge2").map(name -> lab.requireStatus(name));
  }

  private static void await(String description, BooleanSupplier condition) {
    Await.require(
        TIMEOUT,
        "timed out after %d s waiting until %s".formatted(TIMEOUT.toSeconds(), description),
        condition);
  }
}
