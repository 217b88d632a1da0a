// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Measures the resources that an edge uses: CPU time from its start until the lab is healthy,
 * memory one minute later, and idle CPU time during the following minute. The edge with the most
 * peers is measured.
 *
 * @param manifests the lab's manifests, which are the same for every build
 */
record FootprintBenchmark(Path manifests, ProgressPrinter progress) implements Benchmark {

  private static final Duration SETTLE_TIME = Duration.ofMinutes(1);

  /**
   * The period over which the CPU time of an idle edge is measured. It is long enough for every
   * periodic task except path MTU discovery to run at least once.
   */
  private static final Duration MEASURE_TIME = Duration.ofMinutes(1);

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    try {
      build.lab("up", "-f", manifests.toString(), "--tunnels-only");
      var cpuTimesWhenHealthy = NetnsProcesses.cpuTimes();
      var edge = edge(build.lab("status", "-o", "json"));
      var network = build.lab("exec", edge, "--", "readlink", "/proc/self/ns/net").strip();
      progress.print("the lab has converged; observing " + edge + " for two minutes");
      Await.sleep(SETTLE_TIME);
      var processes = new NetnsProcesses(network);
      return measureIdle(processes, Objects.requireNonNull(cpuTimesWhenHealthy.get(processes)));
    } finally {
      build.removeLab();
    }
  }

  private static List<BenchmarkMeasurement> measureIdle(NetnsProcesses edge, Duration startCpu) {
    var totalRss =
        measurement("totalRss", "memory of all processes (RSS)", Unit.BYTES, edge.residentBytes());
    long pss = edge.all().stream().mapToLong(ProcessStats::proportionalBytes).sum();
    var totalPss = measurement("totalPss", "  proportional (PSS)", Unit.BYTES, pss);
    var processes = measurement("processes", "  processes", Unit.COUNT, edge.all().size());
    var jvm = edge.jvm();
    var rss = measurement("rss", "JVM memory (RSS)", Unit.BYTES, jvm.bytes("VmRSS"));
    var anonymous =
        measurement("anonymous", "  anonymous memory", Unit.BYTES, jvm.bytes("RssAnon"));
    var threads = measurement("threads", "  threads", Unit.COUNT, jvm.number("Threads"));
    var before = edge.cpuTime();
    long written = edge.writes();
    long start = System.nanoTime();
    Await.sleep(MEASURE_TIME);
    double seconds = (System.nanoTime() - start) / 1e9;
    var cpuTime = edge.cpuTime().minus(before);
    double writes = (edge.writes() - written) / seconds;
    var jars = JarSizes.of(jvm.id());
    return List.of(
        totalRss,
        totalPss,
        processes,
        rss,
        anonymous,
        threads,
        measurement("startCpu", "CPU time until healthy", Unit.SECONDS, startCpu.toMillis() / 1e3),
        measurement(
            "settledCpu", "  including the next minute", Unit.SECONDS, before.toMillis() / 1e3),
        measurement("cpu", "idle CPU time", Unit.MILLISECONDS, cpuTime.toMillis() / seconds),
        measurement("writes", "write system calls", Unit.RATE, writes),
        measurement("jars", "size of Selvedge jars", Unit.BYTES, jars.own()),
        measurement("libraries", "size of library jars", Unit.BYTES, jars.libraries()));
  }

  private static BenchmarkMeasurement measurement(
      String name, String label, Unit unit, Number value) {
    return new BenchmarkMeasurement(name, label, unit, value.doubleValue());
  }

  /**
   * Returns the name of the edge with the most tunnels, given the output of {@code lab status -o
   * json}.
   */
  static String edge(String status) {
    try {
      return list(JSON.std.mapFrom(status).get("nodes")).stream()
          .filter(node -> List.of("edge").equals(node.get("roles")))
          .max(Comparator.comparingInt(node -> list(node.get("tunnels")).size()))
          .map(node -> String.valueOf(node.get("node")))
          .orElseThrow(() -> new LabException("the lab has no edge node to measure"));
    } catch (IOException malformed) {
      throw new LabException(
          "failed to parse the output of 'lab status -o json': " + status, malformed);
    }
  }

  @SuppressWarnings("unchecked") // All lists read from the status contain JSON objects.
  private static List<Map<String, Object>> list(@Nullable Object value) {
    return value instanceof List<?> list ? (List<Map<String, Object>>) list : List.of();
  }
}
