// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.CharonSupervisor;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.lab.Lab;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures the time, CPU and memory that a connector needs to re-establish tunnels with many edges,
 * which {@link EmulatedSite}s emulate. The measured connector does not run the authority, so its
 * resource usage comes only from the tunnels.
 */
record TunnelBenchmark(
    Path manifests, SyntheticNodes synthetic, boolean workers, ProgressPrinter progress)
    implements Benchmark {
  private static final String CONNECTOR = "cloud2";

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    return build.measureLab(manifests, progress, this::measure);
  }

  private List<BenchmarkMeasurement> measure(Lab lab) throws IOException {
    if (workers) {
      var fabric = lab.intentDirectory().resolve("fabric.yaml");
      AtomicFile.write(fabric, Files.readString(fabric) + "  connectorWorkers: true\n");
    }
    long baseMiB = lab.process(CONNECTOR).residentMiB();
    var keys = SyntheticNodes.register(synthetic.size());
    synthetic.writeNodes(lab.intentDirectory());
    var data = lab.files().resolve("nodes").resolve(CONNECTOR).resolve("data");
    var view = EmulatedTunnels.awaitGrants(lab, CONNECTOR, synthetic.size(), progress).view();
    lab.process("cloud1").kill();
    try (var sites = new EmulatedTunnels(lab, CONNECTOR, view, keys, progress)) {
      sites.restartDaemons();
      progress.print("all tunnels initially established after %.0f s".formatted(sites.connect()));
      sites.restartDaemons();
      var jvm = ProcessStats.of(lab.process(CONNECTOR).pid().orElseThrow());
      var oldDaemons = daemons(data);
      oldDaemons.forEach(ProcessHandle::destroyForcibly);
      oldDaemons.forEach(
          each -> each.onExit().join()); // Wait for the killed daemons to exit. The kernel then
      // adds their CPU time to the parent JVM, which must
      // happen before the measurement starts.
      var before = jvm.cpuTime();
      double seconds = sites.connect();
      return List.of(
          new BenchmarkMeasurement(
              "again",
              "time to re-establish " + synthetic.size() + " tunnels",
              Unit.SECONDS,
              seconds),
          new BenchmarkMeasurement(
              "jvm",
              "  CPU time of the JVM and its child processes",
              Unit.SECONDS,
              jvm.cpuTime().minus(before).toMillis() / 1e3),
          new BenchmarkMeasurement(
              "daemon",
              "  CPU time of the IKE daemons",
              Unit.SECONDS,
              daemons(data).stream()
                      .mapToLong(each -> ProcessStats.of(each.pid()).cpuTime().toMillis())
                      .sum()
                  / 1e3),
          new BenchmarkMeasurement(
              "memory",
              "peak JVM memory per tunnel, in kB",
              Unit.COUNT,
              (jvm.number("VmHWM") - 1_024.0 * baseMiB) / synthetic.size()));
    }
  }

  static List<ProcessHandle> daemons(Path data) {
    return CharonSettings.all(data, EmulatedSite.CHARON).stream()
        .flatMap(each -> Stream.ofNullable(new CharonSupervisor(each, EspBackend.AUTO).process()))
        .toList();
  }
}
