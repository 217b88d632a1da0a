// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.UplinkLabActions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the delay that four TCP uploads of one pod add for another pod, and their throughput,
 * with and without shaping. It also measures the loss on the LAN while the uplink is flooded.
 */
record LoadedUplinkBenchmark(Path manifests, ProgressPrinter progress) implements Benchmark {
  private static final int STEP_SECONDS = 30;
  private static final List<Integer> STEADY = List.of(10);
  private static final List<Integer> CHANGING = List.of(20, 2, 20, 2);

  private record Result(double addedMillis, double rate) {}

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    return build.measureLab(
        manifests,
        progress,
        lab -> {
          var example = new UplinkLabActions(lab);
          var results = new ArrayList<BenchmarkMeasurement>();
          results.addAll(compare(example, "loaded", "with the rate set", "10mbit", STEADY));
          results.addAll(compare(example, "auto", "with auto, 2 to 20 Mbit/s", "auto", CHANGING));
          results.add(lanLoss(example));
          lab.cut(NetworkPartition.of("edge1", "edge3"));
          Await.require(
              Duration.ofMinutes(2),
              "edge1 does not use the relay",
              () ->
                  lab.netns("edge1")
                      .runOrThrow("ip", "route", "get", lab.podAddress("edge3-a"))
                      .contains("ipsec2"));
          results.addAll(
              compare(example, "relayed", "with the rate set, relayed", "10mbit", STEADY));
          return results;
        });
  }

  private List<BenchmarkMeasurement> compare(
      UplinkLabActions example, String name, String label, String rate, List<Integer> link)
      throws IOException {
    var unshaped = upload(example, "off", link);
    var shaped = upload(example, rate, link);
    return List.of(
        new BenchmarkMeasurement(
            name + "DelayRatio",
            "added delay " + label + ", relative to no shaping",
            Unit.RATIO,
            shaped.addedMillis() / unshaped.addedMillis()),
        new BenchmarkMeasurement(
            name + "ThroughputRatio", "  throughput", Unit.RATIO, shaped.rate() / unshaped.rate()));
  }

  /** Uploads while the link has each of the given rates in turn. */
  private Result upload(UplinkLabActions example, String rate, List<Integer> link)
      throws IOException {
    example.setLinkRate(link.getFirst());
    example.configure("uplink-rate = " + rate);
    double idle = example.ping("edge3-a", 5).medianMillis();
    Thread.startVirtualThread(() -> {
      for (int next : link.subList(1, link.size())) {
        Await.sleep(Duration.ofSeconds(STEP_SECONDS));
        example.setLinkRate(next);
      }
    });
    var upload =
        example.upload("edge3-a", UplinkLabActions.TCP, "edge3-a", STEP_SECONDS * link.size());
    var result = new Result(Math.max(0, upload.pings().medianMillis() - idle), upload.rate());
    progress.print(
        "uplink-rate = %s on a link of %s Mbit/s: %.1f ms more delay, %.2f Mbit/s"
            .formatted(rate, link, result.addedMillis(), result.rate() / 1e6));
    return result;
  }

  private static BenchmarkMeasurement lanLoss(UplinkLabActions example) throws IOException {
    example.setLinkRate(20);
    example.configure("uplink-rate = off");
    example.addModem();
    var flood = example.upload("edge3-a", UplinkLabActions.FLOOD, "edge2-a", STEP_SECONDS);
    example.removeModem();
    return new BenchmarkMeasurement(
        "lanLossPercent",
        "loss to a LAN peer while the uplink is flooded, in percent",
        Unit.RATIO,
        100 * flood.pings().loss());
  }
}
