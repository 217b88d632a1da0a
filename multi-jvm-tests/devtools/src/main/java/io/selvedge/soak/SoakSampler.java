// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.bench.ProcessStats;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Measures the lab, and checks its clear-text counters. Thread-safe. */
final class SoakSampler {
  private static final int MIN_PROBES_PER_SAMPLE = 100;

  private final Lab lab;
  private final SoakLog log;
  private final SoakProber prober;
  private final Map<SoakProber.Kind, SoakProber.Count> totals = new TreeMap<>();
  private final Map<SoakProber.Kind, SoakProber.Count> unplotted = new TreeMap<>();
  private long clearTextPackets;
  private long at;

  SoakSampler(Lab lab, SoakLog log, SoakProber prober) {
    this.lab = lab;
    this.log = log;
    this.prober = prober;
  }

  /** Returns the counts of all probes up to the last sample. */
  synchronized Map<SoakProber.Kind, SoakProber.Count> totals() {
    return new TreeMap<>(totals);
  }

  synchronized long clearTextPackets() {
    return clearTextPackets;
  }

  /** Takes one sample of every metric. An error is reported as a violation. */
  synchronized void sample() {
    at = log.now();
    try {
      prober
          .takeCounts()
          .forEach((kind, count) -> {
            totals.merge(kind, count, SoakProber.Count::plus);
            var sum = unplotted.merge(kind, count, SoakProber.Count::plus);
            if (sum.sent() >= MIN_PROBES_PER_SAMPLE) {
              unplotted.remove(kind);
              add(
                  SoakMetric.AVAILABILITY,
                  kind.name().toLowerCase(Locale.ROOT),
                  0,
                  100.0 * sum.answered() / sum.sent());
            }
          });
      add(
          SoakMetric.LOAD,
          "host",
          0,
          ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
      var counters = lab.counters().read();
      if (ClearTextCounters.total(counters) > clearTextPackets) {
        clearTextPackets = ClearTextCounters.total(counters);
        counters.values().removeIf(packets -> packets == 0);
        log.violation("packets were sent in clear text: " + counters);
      }
      lab.topology().nodes().forEach(node -> sample(node.name()));
      sampleDisk("database", "database/data/base");
    } catch (RuntimeException e) {
      log.violation("failed to measure the lab: " + e);
    }
  }

  private void sample(String node) {
    var netns = lab.netns(node);
    var processes = netns.pids().stream().map(ProcessStats::of).toList();
    if (processes.isEmpty()) {
      return; // The host is powered off.
    }
    processes.stream()
        .filter(process -> process.name().equals("java"))
        .forEach(agent ->
            sample(
                node,
                agent,
                SoakMetric.AGENT_MEMORY,
                SoakMetric.AGENT_THREADS,
                SoakMetric.AGENT_FILES));
    int sas = 0;
    for (var daemon : IkeDaemonClient.of(lab, node)) {
      daemon
          .findIn(processes)
          .forEach(process ->
              sample(
                  node + " " + daemon.name(),
                  process,
                  SoakMetric.DAEMON_MEMORY,
                  SoakMetric.DAEMON_THREADS,
                  SoakMetric.DAEMON_FILES));
      sas += daemon.countSas();
    }
    add(SoakMetric.SAS, node, 0, sas);
    countLines(SoakMetric.NFTABLES, node, "nft list ruleset");
    countLines(SoakMetric.ROUTES, node, "ip -o link && ip -o route show table all && ip -o rule");
    sampleDisk(node, "nodes/" + node);
  }

  private void sampleDisk(String series, String directory) {
    var files = lab.files().resolve(directory).toString();
    var kibibytes =
        ProcessRunner.run(List.of("du", "-sk", "--exclude=node.log", files), "")
            .out()
            .replaceFirst("(?s)\\s.*", "");
    if (!kibibytes.isEmpty()) { // The disk of a host is missing while it is reinstalled.
      add(SoakMetric.DISK, series, 0, Long.parseLong(kibibytes) / 1024.0);
    }
  }

  private void sample(
      String series,
      ProcessStats process,
      SoakMetric memory,
      SoakMetric threads,
      SoakMetric files) {
    try (var descriptors = Files.list(process.directory().resolve("fd"))) {
      add(memory, series, process.id(), process.number("VmRSS") / 1024.0);
      add(threads, series, process.id(), (double) process.number("Threads"));
      add(files, series, process.id(), (double) descriptors.count());
    } catch (IOException | UncheckedIOException | LabException killed) {
      // The next sample measures the process that replaces it.
    }
  }

  private void countLines(SoakMetric metric, String node, String command) {
    var result = lab.netns(node).run("sh", "-c", command);
    if (result.code() == 0) {
      add(metric, node, 0, (double) result.out().lines().count());
    }
  }

  private void add(SoakMetric metric, String series, long process, double value) {
    log.add(new SoakLog.Sample(at, metric, series, process, value));
  }
}
