// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabAuthorities;
import io.selvedge.lab.LabDatabase;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Measures on real kubelets how long a new Community takes to allow a packet: with one authority,
 * with three, and after the active one has lost power.
 */
record AuthorityFailoverBenchmark(Path manifests, ProgressPrinter progress) implements Benchmark {
  private static final List<String> AUTHORITIES = List.of("auth1", "auth2", "auth3");
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int WARM_UP_CHANGES = 5;
  private static final int CHANGES = 21;

  /** During its first minute, an authority checks the whole journal before every change. */
  private static final Duration START_PERIOD = Duration.ofSeconds(61);

  private static final String COMMUNITY =
      """
      apiVersion: fabedge.io/v1alpha1
      kind: Community
      metadata: { name: measured }
      spec: { members: [beijing.edge1, beijing.edge3] }
      """;

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    return build.measureLab(manifests, progress, this::measure, "--kubelet", "--timeout=5m");
  }

  private List<BenchmarkMeasurement> measure(Lab lab) throws IOException {
    double withOne = medianChangeSeconds(lab);
    new LabDatabase(lab).createWithSecret("database");
    for (var step :
        List.of(
            "--database-secret database",
            "--authority-node cloud1,auth1,auth2,auth3",
            "--authority-node auth1,auth2,auth3")) {
      progress.print("selvedge upgrade " + step);
      ProcessRunner.runOrThrow(lab.shellCommand("selvedge upgrade " + step), "");
    }
    var authorities = new LabAuthorities(lab);
    authorities.awaitCluster(AUTHORITIES);
    double withThree = medianChangeSeconds(lab);
    var failovers = new ArrayList<Double>();
    for (var _ : AUTHORITIES) {
      var active = authorities.awaitCluster(AUTHORITIES);
      long start = System.nanoTime();
      lab.kubelet(active).powerOff();
      lab.applyManifest("measured", COMMUNITY);
      failovers.add(secondsUntilReply(lab, start));
      progress.print("%s lost power: %.1f s".formatted(active, failovers.getLast()));
      deleteCommunity(lab);
      if (failovers.size() < AUTHORITIES.size()) {
        lab.kubelet(active).powerOn();
        authorities.awaitCluster(AUTHORITIES);
        Await.sleep(START_PERIOD);
      }
    }
    return List.of(
        new BenchmarkMeasurement(
            "authorityFailoverSeconds",
            "longest authority failover",
            Unit.SECONDS,
            Collections.max(failovers)),
        new BenchmarkMeasurement(
            "changeWithOneSeconds", "change with one authority", Unit.SECONDS, withOne),
        new BenchmarkMeasurement(
            "changeWithThreeSeconds", "change with three authorities", Unit.SECONDS, withThree),
        new BenchmarkMeasurement(
            "changeRatio", "change with three, relative to one", Unit.RATIO, withThree / withOne));
  }

  /** The time starts when the API server has accepted the Community. */
  private double medianChangeSeconds(Lab lab) {
    Await.sleep(START_PERIOD);
    var times = new ArrayList<Double>();
    for (int change = 0; change < WARM_UP_CHANGES + CHANGES; change++) {
      lab.applyManifest("measured", COMMUNITY);
      times.add(secondsUntilReply(lab, System.nanoTime()));
      deleteCommunity(lab);
    }
    progress.print("changes: " + times.stream().map("%.2f s"::formatted).toList());
    return BenchmarkMeasurement.percentile(times.subList(WARM_UP_CHANGES, times.size()), 50);
  }

  private static double secondsUntilReply(Lab lab, long start) {
    long deadline = start + TIMEOUT.toNanos();
    while (!isAnswered(lab)) {
      if (System.nanoTime() > deadline) {
        throw new LabException("the new Community allowed no packet within " + TIMEOUT);
      }
    }
    return (System.nanoTime() - start) / 1e9;
  }

  private static void deleteCommunity(Lab lab) {
    lab.deleteManifest("measured", COMMUNITY);
    Await.require(TIMEOUT, "the deleted Community still allows packets", () -> !isAnswered(lab));
  }

  /** Pings every 10 ms until the first reply, or for two seconds. */
  private static boolean isAnswered(Lab lab) {
    var target = lab.podAddress("edge3-a");
    return lab.netns("edge1-a").run("ping", "-nq", "-c1", "-i0.01", "-w2", target).code() == 0;
  }
}
