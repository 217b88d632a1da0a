// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.WeakLinksLabActions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/**
 * Measures an edge with a weak link: its idle traffic, the loss that the fabric adds to that of the
 * link, the refused connections to a Service, and the outage after a change of its address.
 *
 * @param perProfile the time for which each link profile is measured
 * @param times the number of address changes at each loss rate
 */
record WeakLinksBenchmark(Path manifests, Duration perProfile, int times, ProgressPrinter progress)
    implements Benchmark {
  private static final List<String> PROFILES =
      List.of("4g", "satellite", "poor-4g", "congested", "lossy");
  private static final int PING_STREAMS = 8;
  private static final Duration SETTLE_TIME = Duration.ofSeconds(150);

  /** The interval of Akka's heartbeats. Only the MTU, TCP and UDP checks are rarer. */
  private static final Duration IDLE_TIME = Duration.ofMinutes(4);

  /** Matches the YAML document of the second connector, the second edge or their Community. */
  private static final String SECOND_NODES = "(?s).*(name: (cloud2|edge2)\\n|kind: Community).*";

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    var results = new ArrayList<BenchmarkMeasurement>();
    results.add(
        inLab(
            build,
            true,
            example -> idle(example, "idleBytesPerSecond", "idle bytes with one connector")));
    results.addAll(
        inLab(
            build,
            false,
            example -> {
              var idle =
                  idle(example, "idleWithPeersBytesPerSecond", "  with two connectors and a peer");
              var all = new ArrayList<>(List.of(idle));
              all.addAll(profiles(example));
              example.cutCloud();
              all.add(readdress(example, 1, 20, "readdressP99Seconds"));
              all.add(readdress(example, 20, 120, "readdressLossyP99Seconds"));
              return all;
            }));
    return results;
  }

  /** Runs the example without its link profile. */
  private <T> T inLab(GitCheckout build, boolean oneTunnel, Function<WeakLinksLabActions, T> task) {
    try {
      var directory = Files.createTempDirectory("selvedge-weak-links-");
      try (var files = Files.list(manifests)) {
        for (var file : files.toList()) {
          var text = Files.readString(file).replaceAll(", link: [\\w-]+", "");
          text = oneTunnel ? withOneTunnel(text) : text;
          if (!text.isEmpty()) {
            Files.writeString(directory.resolve(file.getFileName()), text);
          }
        }
        build.lab("up", "-f", directory.toString());
        return task.apply(
            new WeakLinksLabActions(LabLifecycleManager.of(GitCheckout.LAB, progress).open()));
      } finally {
        build.removeLab();
        Lab.delete(directory);
      }
    } catch (IOException failed) {
      throw new LabException("failed to copy the manifests: " + failed, failed);
    }
  }

  private static String withOneTunnel(String manifest) {
    var documents =
        List.of(manifest.split("---\n", -1)).stream()
            .filter(each -> !each.matches(SECOND_NODES))
            .toList();
    return String.join("---\n", documents)
        .replaceAll("(?m)^ +- .*(cloud2|edge2|name: port).*\n", "");
  }

  private BenchmarkMeasurement idle(WeakLinksLabActions example, String name, String label) {
    progress.print(
        "waiting for the edge to become idle, then counting its traffic for four minutes");
    Await.sleep(SETTLE_TIME);
    long before = example.routerBytes();
    Await.sleep(IDLE_TIME);
    return new BenchmarkMeasurement(
        name, label, Unit.RATE, (example.routerBytes() - before) / (double) IDLE_TIME.toSeconds());
  }

  private List<BenchmarkMeasurement> profiles(WeakLinksLabActions example) {
    var lab = example.lab();
    var connector = lab.topology().node("cloud1").address().toString();
    example.createService();
    double extraLoss = Double.NEGATIVE_INFINITY;
    int refused = 0;
    for (var profile : PROFILES) {
      example.shape(profile);
      var pingers = new ArrayList<Pinger>();
      try {
        // More pings reduce the sampling error, but would fill the congested link.
        for (int i = profile.equals("congested") ? 1 : PING_STREAMS; i > 0; i--) {
          pingers.addFirst(Pinger.start("bare link", lab.netns("edge1"), null, connector));
          pingers.addLast(
              Pinger.start("pods", lab.netns("edge1-a"), null, lab.podAddress("cloud1-a")));
        }
        long end = System.nanoTime() + perProfile.toNanos();
        while (System.nanoTime() - end < 0) {
          refused += example.connect() == WeakLinksLabActions.Connection.REFUSED ? 1 : 0;
          Await.sleep(Duration.ofMillis(500));
        }
        var reports = Pinger.stop(pingers);
        double bare = lossPercent(reports.subList(0, reports.size() / 2));
        double pods = lossPercent(reports.subList(reports.size() / 2, reports.size()));
        progress.print(
            "%s: the link lost %.1f%%, and the pods %.1f%%".formatted(profile, bare, pods));
        extraLoss = Math.max(extraLoss, pods - bare);
      } finally {
        pingers.forEach(Pinger::close);
      }
    }
    return List.of(
        new BenchmarkMeasurement(
            "extraLossPercent", "highest extra loss, in percentage points", Unit.RATIO, extraLoss),
        new BenchmarkMeasurement(
            "refusedConnections", "refused connections to a Service", Unit.COUNT, refused));
  }

  private static double lossPercent(List<PingReport> reports) {
    return 100.0
        * reports.stream().mapToInt(PingReport::lost).sum()
        / reports.stream().mapToInt(PingReport::sent).sum();
  }

  private BenchmarkMeasurement readdress(
      WeakLinksLabActions example, int lossPercent, int firstHost, String name) {
    example.shape("4g loss=%d%%".formatted(lossPercent));
    var seconds = new ArrayList<Double>();
    for (int i = 0; i < times; i++) {
      // The random part keeps the change from being synchronized with probes and gossip.
      Await.sleep(
          Duration.ofSeconds(5)
              .plusMillis(ThreadLocalRandom.current().nextLong(Duration.ofMillis(500).toMillis())));
      seconds.add(example.readdress(firstHost + i).toMillis() / 1e3);
    }
    progress.print(
        "seconds until reachable at a new address, at %d%% loss: %s"
            .formatted(lossPercent, seconds));
    return new BenchmarkMeasurement(
        name,
        "99th percentile of the outage after a new address, at %d%% loss".formatted(lossPercent),
        Unit.SECONDS,
        BenchmarkMeasurement.percentile(seconds, 99));
  }
}
