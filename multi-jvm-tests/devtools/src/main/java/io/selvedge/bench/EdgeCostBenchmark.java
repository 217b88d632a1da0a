// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.sim.link.LinkProfile;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures what a complete edge pays for {@value #SITES} other sites, each of which has a namespace
 * with a Service, a policy and a pod. Traffic is IP bytes on the edge's uplink. An online site has
 * a tunnel to the connector and has published its addresses, but does not answer other edges.
 */
record EdgeCostBenchmark(ProgressPrinter progress) implements Benchmark {
  private static final int SITES = 1_000;
  private static final int ONLINE = SITES * 9 / 10;
  private static final Duration PERIOD = Duration.ofMinutes(1);

  @SuppressWarnings("InlineFormatString") // too long for its caller
  private static final String SITE =
      """
      ---
      { apiVersion: v1, kind: Node, spec: { podCIDRs: [%2$s.0/24] },
        metadata: { name: off%1$d, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: site%1$d } } }
      ---
      { apiVersion: v1, kind: Namespace, metadata: { name: shop-%1$d } }
      ---
      { apiVersion: v1, kind: Service, metadata: { name: till, namespace: shop-%1$d },
        spec: { clusterIP: %3$s, selector: { app: till }, ports: [{ port: 80 }] } }
      ---
      { apiVersion: v1, kind: Pod, metadata: { name: till, namespace: shop-%1$d, labels: { app: till } },
        spec: { nodeName: off%1$d }, status: { podIP: %2$s.10 } }
      ---
      { apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, ports: [{ port: 80 }],
        metadata: { name: till, namespace: shop-%1$d, labels: { kubernetes.io/service-name: till } },
        endpoints: [{ addresses: [%2$s.10], nodeName: off%1$d, conditions: { ready: %4$b } }] }
      ---
      { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: till, namespace: shop-%1$d },
        spec: { podSelector: {}, ingress: [{ from: [{ podSelector: {} }] }] } }
      """;

  /** The costs of the edge during one period. */
  private record Costs(double bytesPerSecond, double cpuMillis, double residentBytes) {}

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    return new FleetBenchmark(1, SITES, ONLINE, SITES, PERIOD, progress)
        .inLab(build, this::measureIn);
  }

  private List<BenchmarkMeasurement> measureIn(Lab lab) throws IOException {
    var keys = SyntheticNodes.register(SITES).subList(0, ONLINE);
    for (int first = 0; first < SITES; first += 10) {
      writeSites(lab, first, -1);
    }
    var stored = EmulatedTunnels.awaitGrants(lab, FleetBenchmark.CONNECTOR, SITES, progress);
    var quiet = idle(lab, "without peers");
    var busy =
        costs(
            lab,
            "while 1% of the sites go offline and return",
            () -> {
              for (int step = 0; step < SITES / 50; step++) {
                int site = step / 2 * 100;
                writeSites(lab, site, step % 2 == 0 ? site : -1);
                Await.sleep(PERIOD.dividedBy(SITES / 50));
              }
            });
    var members =
        Stream.concat(Stream.of("a", "b"), IntStream.range(0, SITES).mapToObj(i -> "off" + i));
    lab.process("b").kill();
    lab.applyManifest("all.yaml", FleetBenchmark.community("all", members));
    var offline = idle(lab, "with all peers switched off");
    try (var tunnels = new EmulatedTunnels(lab, "cloud", stored.view(), keys, progress)) {
      tunnels.restartDaemons();
      tunnels.connect();
      var _ =
          EmulatedAgents.publishOwnRecords(
              lab.files().resolve("nodes", FleetBenchmark.CONNECTOR), tunnels, keys, stored.view());
      lab.process("b").start();
      var member = idle(lab, "with a tenth of the peers switched off");
      return List.of(
          new BenchmarkMeasurement(
              "edgeQuietBytesPerSecond",
              "traffic of an edge without peers, in bytes/s",
              Unit.COUNT,
              quiet.bytesPerSecond()),
          new BenchmarkMeasurement(
              "edgeTrafficRatio",
              "  factor while 1% of the sites change each minute",
              Unit.RATIO,
              busy.bytesPerSecond() / quiet.bytesPerSecond()),
          new BenchmarkMeasurement(
              "edgeOfflinePeersRatio",
              "  factor in a Community whose members are offline",
              Unit.RATIO,
              offline.bytesPerSecond() / quiet.bytesPerSecond()),
          new BenchmarkMeasurement(
              "edgeCommunityRatio",
              "  factor if nine tenths of them are online",
              Unit.RATIO,
              member.bytesPerSecond() / quiet.bytesPerSecond()),
          new BenchmarkMeasurement(
              "edgeCommunityCpuRatio",
              "  the same for CPU time",
              Unit.RATIO,
              member.cpuMillis() / quiet.cpuMillis()),
          new BenchmarkMeasurement(
              "edgeCommunityMemoryRatio",
              "  the same for memory",
              Unit.RATIO,
              member.residentBytes() / quiet.residentBytes()),
          new BenchmarkMeasurement(
              "firstPacketRoundTrips",
              "round trips through the relay until an unused peer answers",
              Unit.RATIO,
              firstPacket(lab)));
    }
  }

  /** Writes the file of ten sites, of which one may be offline. */
  private static void writeSites(Lab lab, int first, int offline) {
    lab.applyManifest(
        "sites" + first + ".yaml",
        IntStream.range(first, first + 10)
            .mapToObj(i ->
                SITE.formatted(
                    i,
                    "10.%d.%d".formatted(129 + i / 256, i % 256),
                    "10.96.%d.%d".formatted(1 + i / 250, 1 + i % 250),
                    i != offline))
            .collect(Collectors.joining()));
  }

  /** Waits until the edge has downloaded its records and has become idle, and measures it. */
  private Costs idle(Lab lab, String situation) {
    progress.print("waiting for the edge to become idle " + situation);
    Await.sleep(PERIOD.multipliedBy(3).dividedBy(2));
    return costs(lab, situation, () -> Await.sleep(PERIOD));
  }

  private Costs costs(Lab lab, String situation, Runnable period) {
    var processes = NetnsProcesses.of(lab.netns("a"));
    var cpu = processes.cpuTime();
    long bytes = uplinkBytes(lab);
    long start = System.nanoTime();
    period.run();
    double seconds = FleetBenchmark.secondsSince(start);
    var costs =
        new Costs(
            (uplinkBytes(lab) - bytes) / seconds,
            processes.cpuTime().minus(cpu).toMillis() / seconds,
            processes.residentBytes());
    progress.print(
        "%s: %.0f bytes/s, %.1f ms of CPU time per second, %.0f MiB"
            .formatted(
                situation,
                costs.bytesPerSecond(),
                costs.cpuMillis(),
                costs.residentBytes() / (1 << 20)));
    return costs;
  }

  private static long uplinkBytes(Lab lab) {
    var program = "$1 == \"wan:\" { printf \"%.0f\", $2 + $10 - 14 * ($3 + $11) }";
    return Long.parseLong(lab.netns("box-a").run("awk", program, "/proc/net/dev").out().strip());
  }

  /** Returns the time until the first reply, relative to the round-trip time afterwards. */
  private static double firstPacket(Lab lab) {
    if (lab.requireStatus("a").tunnels().stream()
        .anyMatch(each -> each.peer().equals("b") && each.state().equals("up"))) {
      throw new LabException(
          "the measurement is invalid: edge a has chosen to stay connected to b");
    }
    lab.links().shape("a", LinkProfile.parse("delay=50ms"));
    Await.sleep(Duration.ofSeconds(5));
    double first = replySeconds(lab);
    Await.sleep(Duration.ofSeconds(2));
    return first / replySeconds(lab);
  }

  private static double replySeconds(Lab lab) {
    var output = lab.netns("a-p").run("ping", "-c1", "-w30", lab.podAddress("b-p")).out();
    var reply = Pattern.compile("icmp_seq=(\\d+) .*time=([\\d.]+) ms").matcher(output);
    if (!reply.find()) {
      throw new LabException("an unused peer did not answer: " + output);
    }
    return Integer.parseInt(reply.group(1)) - 1 + Double.parseDouble(reply.group(2)) / 1e3;
  }
}
