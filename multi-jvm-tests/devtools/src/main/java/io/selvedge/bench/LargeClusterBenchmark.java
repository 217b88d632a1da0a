// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.socket.LineProtocolClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.IntToDoubleFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the startup time and memory of the cloud node in a cluster with many {@link
 * SyntheticNodes}. The manifests are read first from a real API server and then from a directory.
 * With the API server, the benchmark also measures the time from running kubectl until a change
 * takes effect.
 *
 * @param withEdges whether the JVMs of the four real edges run on the same CPUs while the cloud
 *     node starts
 */
record LargeClusterBenchmark(
    Path manifests, SyntheticNodes synthetic, boolean withEdges, ProgressPrinter progress)
    implements Benchmark {
  private static final String CLOUD = "cloud1";
  private static final List<String> EDGES = List.of("edge1", "edge2", "edge3", "edge4");
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration SETTLE_TIME = Duration.ofSeconds(30);

  /**
   * The pause between removing a node from a Community and adding it again. The pause lets the
   * removal finish, so that it does not inflate the measured time of the addition.
   */
  private static final Duration REJOIN_DELAY = Duration.ofSeconds(3);

  private static final int NODE_CHANGES = 100;
  private static final int COMMUNITY_CHANGES = 20;
  private static final Pattern RECORDS_METRIC = Pattern.compile("(?m)^selvedge_records (\\d+)");

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    var results = new ArrayList<>(measure(build, "kubernetes", "--kubernetes", "--no-operator"));
    results.addAll(measure(build, "folder"));
    return results;
  }

  private List<BenchmarkMeasurement> measure(GitCheckout build, String source, String... options) {
    try {
      var up = Stream.of("up", "-f", manifests.toString());
      build.lab(Stream.concat(up, Stream.of(options)).toArray(String[]::new));
      var lab = LabLifecycleManager.of(GitCheckout.LAB, progress).open();
      var results = new ArrayList<BenchmarkMeasurement>();
      results.add(
          new BenchmarkMeasurement(
              source,
              source + ": time from startup until all records are signed",
              Unit.SECONDS,
              start(build, lab)));
      Await.sleep(SETTLE_TIME);
      results.add(
          new BenchmarkMeasurement(
              source + "Rss",
              "  JVM memory (RSS)",
              Unit.BYTES,
              (double) (lab.process(CLOUD).residentMiB() << 20)));
      if (lab.hasKubernetes()) {
        results.addAll(
            measureLatency(
                "node",
                "Node change, until its edge has the record",
                NODE_CHANGES,
                i -> changeNode(lab, i)));
        results.addAll(
            measureLatency(
                "healthy",
                "new Community member, until both tunnel ends are healthy",
                COMMUNITY_CHANGES,
                _ -> changeCommunity(lab)));
      }
      return results;
    } catch (IOException failed) {
      throw new LabException("failed to add the synthetic nodes to the lab: " + failed, failed);
    } finally {
      build.removeLab();
    }
  }

  private double start(GitCheckout build, Lab lab) throws IOException {
    long all = records(CLOUD) + synthetic.records();
    var stopped = withEdges ? List.<String>of() : EDGES;
    build.lab("kill", CLOUD);
    stopped.forEach(edge -> build.lab("kill", edge));
    SyntheticNodes.register(synthetic.size());
    if (lab.hasKubernetes()) {
      var directory = Files.createDirectory(lab.files().resolve("crowd"));
      synthetic.write(directory);
      SyntheticServices.releaseClusterIps(lab);
      lab.runKubectl("create", "--validate=false", "-f", directory.toString());
    } else {
      synthetic.write(lab.intentDirectory());
    }
    progress.print(
        "added %d nodes and as many Services; starting the cloud node".formatted(synthetic.size()));
    double seconds = seconds(() -> build.lab("start", CLOUD), () -> hasRecordsOrPause(all));
    progress.print("all records signed after %.1f s".formatted(seconds));
    stopped.forEach(edge -> build.lab("start", edge));
    if (!Await.until(
        TIMEOUT, () -> EDGES.stream().allMatch(edge -> records(edge) > synthetic.size()))) {
      throw new LabException("the edges did not receive all Services within " + TIMEOUT);
    }
    return seconds;
  }

  /**
   * Returns whether the cloud node has a number of records, and otherwise pauses. Each request
   * costs the node CPU time, so the pause is short only near the end.
   */
  private boolean hasRecordsOrPause(long all) {
    long missing = all - records(CLOUD);
    if (missing > 0) {
      Await.sleep(Duration.ofMillis(missing < synthetic.size() ? 200 : 1_000));
    }
    return missing <= 0;
  }

  private static long records(String node) {
    try {
      var metrics =
          new LineProtocolClient(
                  LabLifecycleManager.socket(GitCheckout.LAB, node).orElseThrow(), TIMEOUT)
              .request("metrics");
      var found = RECORDS_METRIC.matcher(new String(metrics, StandardCharsets.UTF_8));
      return found.find() ? Long.parseLong(found.group(1)) : 0;
    } catch (IOException failure) {
      throw new LabException("failed to read the metrics of " + node + ": " + failure, failure);
    }
  }

  private static double changeNode(Lab lab, int number) {
    Supplier<@Nullable Object> digests = () -> lab.requireStatus("edge1").document().get("digests");
    var before = digests.get();
    var zone = "topology.kubernetes.io/zone=z" + number;
    return seconds(
        () -> lab.runKubectl("label", "--overwrite", "node", "edge1", zone),
        () -> !Objects.equals(before, digests.get()));
  }

  private static double changeCommunity(Lab lab) {
    seconds(() -> setMembers(lab, "beijing.edge1, beijing.edge4"), () -> tunnelEnds(lab).isEmpty());
    Await.sleep(REJOIN_DELAY);
    return seconds(
        () -> setMembers(lab, "beijing.edge1, beijing.edge2, beijing.edge4"),
        () -> tunnelEnds(lab).stream().filter(end -> end.health().equals("healthy")).count() == 2);
  }

  private static List<NodeStatusReply.Tunnel> tunnelEnds(Lab lab) {
    return Stream.of(List.of("edge1", "edge2"), List.of("edge2", "edge1"))
        .flatMap(
            pair -> Stream.ofNullable(lab.requireStatus(pair.getFirst()).tunnel(pair.getLast())))
        .toList();
  }

  private static void setMembers(Lab lab, String members) {
    var patch = "spec: { members: [%s] }".formatted(members);
    lab.runKubectl("patch", "community", "line-1", "--type=merge", "-p", patch);
  }

  private List<BenchmarkMeasurement> measureLatency(
      String name, String label, int times, IntToDoubleFunction change) {
    progress.print("measuring %d times: %s".formatted(times, label));
    var all = IntStream.range(0, times).mapToDouble(change).sorted().toArray();
    return List.of(
        new BenchmarkMeasurement(name, "  " + label, Unit.SECONDS, all[times / 2]),
        new BenchmarkMeasurement(
            name + "P99", "    p99", Unit.SECONDS, all[Math.ceilDiv(times * 99, 100) - 1]));
  }

  private static double seconds(Runnable cause, BooleanSupplier effect) {
    long start = System.nanoTime();
    cause.run();
    Await.require(TIMEOUT, "a change did not take effect within " + TIMEOUT, effect);
    return (System.nanoTime() - start) / 1e9;
  }
}
