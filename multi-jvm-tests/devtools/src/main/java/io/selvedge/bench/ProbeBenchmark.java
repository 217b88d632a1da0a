// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProgressPrinter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * Repeatedly cuts the path from a demo edge to a peer while a pod talks only to the cloud, and
 * measures how soon the failure is detected.
 */
record ProbeBenchmark(Path manifests, int times, ProgressPrinter progress) implements Benchmark {
  private static final String EDGE = "edge4";
  private static final List<String> PEERS = List.of("edge1", "edge2", "edge3");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /**
   * The minimum wait between two simulated path failures. Nodes probe faster for a few seconds
   * after a path changes, so an earlier failure would be detected unrealistically quickly.
   */
  private static final Duration COOL_DOWN = Duration.ofSeconds(8);

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    return build.measureLab(manifests, progress, this::measure);
  }

  private List<BenchmarkMeasurement> measure(Lab lab) {
    progress.print("waiting for " + EDGE + " to become idle");
    await(lab, "direct");
    Await.sleep(Duration.ofMinutes(1));
    try (var _ = Pinger.start("cloud", lab.netns(EDGE + "-a"), null, lab.podAddress("cloud1-a"))) {
      Await.sleep(COOL_DOWN);
      return measureDetection(lab);
    }
  }

  private List<BenchmarkMeasurement> measureDetection(Lab lab) {
    var first = new ArrayList<Double>();
    var both = new ArrayList<Double>();
    for (int round = 0; round < times; round++) {
      var peer = PEERS.get(round % PEERS.size());
      lab.cut(NetworkPartition.of(EDGE, peer));
      long cut = System.nanoTime();
      await(lab, peer, "relay", 1);
      first.add((System.nanoTime() - cut) / 1e9);
      await(lab, peer, "relay", 2);
      both.add((System.nanoTime() - cut) / 1e9);
      progress.print(
          ("path to %s cut: one end switched to the relay after %.2f s,"
                  + " both ends after %.2f s")
              .formatted(peer, first.getLast(), both.getLast()));
      lab.healAll();
      await(lab, "direct");
      Await.sleep(COOL_DOWN.plusMillis(ThreadLocalRandom.current().nextInt(2_000)));
    }
    return List.of(
        new BenchmarkMeasurement(
            "noticed",
            "longest time to detect a failed path",
            Unit.SECONDS,
            Collections.max(first)),
        new BenchmarkMeasurement(
            "left", "  until both ends use the relay", Unit.SECONDS, Collections.max(both)));
  }

  private static void await(Lab lab, String path) {
    PEERS.forEach(peer -> await(lab, peer, path, 2));
  }

  private static void await(Lab lab, String peer, String path, int ends) {
    if (!Await.until(
        TIMEOUT,
        () ->
            Stream.of(usesPath(lab, EDGE, peer, path), usesPath(lab, peer, EDGE, path))
                    .filter(it -> it)
                    .count()
                >= ends)) {
      throw new LabException(
          "timed out waiting for %s and %s to report the path '%s'".formatted(EDGE, peer, path));
    }
  }

  private static boolean usesPath(Lab lab, String node, String peer, String path) {
    var tunnel = lab.requireStatus(node).tunnel(peer);
    return tunnel != null && tunnel.path().equals(path);
  }
}
