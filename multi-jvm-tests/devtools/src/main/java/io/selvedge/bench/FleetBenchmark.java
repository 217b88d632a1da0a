// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.disk.AtomicFile;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures real connectors in a large fabric. The figures are those of the first, which also runs
 * the authority. Two complete edges, which have no direct path, measure the time from a manifest to
 * the first packet. Of the other edges, some are connected through {@link EmulatedTunnels} and run
 * {@link EmulatedAgents}, and the rest are offline.
 */
record FleetBenchmark(
    int connectors, int edges, int connected, int communitySize, ProgressPrinter progress)
    implements Benchmark {
  static final String CONNECTOR = "hub";
  private static final int EDGES_PER_FILE = 1_000;
  private static final int CHANGES = 5;
  private static final Duration TIMEOUT = Duration.ofMinutes(15);
  private static final Duration IDLE_TIME = Duration.ofSeconds(35);

  /** The share of one core, in percent, below which the connector has finished a burst of work. */
  private static final int SETTLED_PERCENT = 25;

  /** The number of tunnels above which a Fabric should have IKE workers. */
  private static final int MAX_WITHOUT_WORKERS = 256;

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    return inLab(build, lab -> measure(build, lab));
  }

  /** Runs a measurement in a lab with the connectors and the two complete edges. */
  List<BenchmarkMeasurement> inLab(GitCheckout build, GitCheckout.LabMeasurement measurement) {
    try {
      var directory = Files.createTempDirectory("selvedge-fleet");
      var file = Files.writeString(directory.resolve("lab.yaml"), lab());
      var fabric = Files.writeString(directory.resolve("fabric.yaml"), fabric());
      try {
        return build.measureLab(directory, progress, measurement);
      } finally {
        for (var path : List.of(file, fabric, directory)) {
          Files.delete(path);
        }
      }
    } catch (IOException failed) {
      throw new LabException("failed to write the lab's manifests: " + failed, failed);
    }
  }

  /** Returns the lab, whose symmetric NATs make the two complete edges use the connectors. */
  private String lab() {
    return """
    apiVersion: selvedge.io/v1alpha1
    kind: Lab
    metadata: { name: shops }
    spec:
      sites:
        - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
        - { name: a, nat: symmetric, subnet: 192.168.1.0/24 }
        - { name: b, nat: symmetric, subnet: 192.168.2.0/24 }
      nodes: [%s{ name: a, site: a, address: 192.168.1.11 }, { name: b, site: b, address: 192.168.2.11 }]
      pods: [{ name: a-p, node: a }, { name: b-p, node: b }]
    """
        .formatted(forConnectors("{ name: %s, site: cloud, address: 10.99.1.%d }, "));
  }

  private String fabric() {
    var node =
        """
        ---
        apiVersion: v1
        kind: Node
        metadata: { name: %s, labels: { node-role.kubernetes.io/%s, selvedge.io/site: %s } }
        spec: { podCIDRs: [10.128.%d.0/24] }
        """;
    var text =
        new StringBuilder(
            """
            apiVersion: selvedge.io/v1alpha1
            kind: Fabric
            metadata: { name: shops }
            spec:
              clusterCIDRs: [10.128.0.0/10]
              serviceCIDRs: [10.96.0.0/16]
              connectorWorkers: %b
              connectors: [%s]
            """
                .formatted(
                    connected > MAX_WITHOUT_WORKERS,
                    forConnectors("{ node: %s, publicAddresses: [10.99.1.%d] }, ")));
    for (int i = 0; i < connectors; i++) {
      text.append(
          node.formatted(
              connector(i), i == 0 ? "connector: ''" : "connector: agent", "cloud", 10 + i));
    }
    return text + node.formatted("a", "edge: ''", "a", 1) + node.formatted("b", "edge: ''", "b", 2);
  }

  private String forConnectors(String format) {
    return IntStream.range(0, connectors)
        .mapToObj(i -> format.formatted(connector(i), 2 + i))
        .collect(Collectors.joining());
  }

  private static String connector(int number) {
    return number == 0 ? CONNECTOR : CONNECTOR + number;
  }

  private List<BenchmarkMeasurement> measure(GitCheckout build, Lab lab) throws IOException {

    var connector = NetnsProcesses.of(lab.netns(CONNECTOR));
    settle(connector);
    double small = changeSeconds(lab, () -> null);
    var keys = SyntheticNodes.register(edges).subList(0, connected);
    long start = System.nanoTime();
    for (int first = 0; first < edges; first += EDGES_PER_FILE) {
      AtomicFile.write(lab.intentDirectory().resolve("fleet" + first + ".yaml"), manifests(first));
    }
    var stored = EmulatedTunnels.awaitGrants(lab, CONNECTOR, edges, progress);
    double admission = secondsSince(start);
    try (var tunnels = new EmulatedTunnels(lab, "cloud", stored.view(), keys, progress)) {
      tunnels.restartDaemons();
      tunnels.connect();
      try (var agents =
          new EmulatedAgents(
              lab.files().resolve("nodes", CONNECTOR), tunnels, keys, stored.view())) {
        agents.reportOutage();
        awaitServed(agents, tunnels);
        settle(connector);
        double idle = cpuPercent(connector, IDLE_TIME);
        long resident = connector.residentBytes();
        long established =
            lab.requireStatus(CONNECTOR).tunnels().stream()
                .filter(tunnel -> tunnel.state().equals("up"))
                .count();
        var site = tunnels.sites().getLast();
        double large =
            changeSeconds(
                lab,
                () -> {
                  site.restartDaemon();
                  return site.connect();
                });
        AtomicFile.write(
            lab.intentDirectory().resolve("pair.yaml"), community("pair", Stream.of("a", "b")));
        awaitReplies(lab, true);
        tunnels.restartDaemons();
        lab.process(CONNECTOR).kill();
        TunnelBenchmark.daemons(lab.files().resolve("nodes", CONNECTOR, "data"))
            .forEach(ProcessHandle::destroyForcibly);
        agents.reportOutage();
        start = System.nanoTime();
        lab.process(CONNECTOR).start();
        var revocation =
            CompletableFuture.supplyAsync(
                () -> revocationSeconds(build, lab), Thread::startVirtualThread);
        tunnels.connect();
        double recovery = secondsSince(start);
        awaitServed(agents, tunnels);
        return List.of(
            new BenchmarkMeasurement("completeEdges", "complete edges", Unit.COUNT, 2),
            new BenchmarkMeasurement(
                "emulatedEdges",
                "emulated edges with real IKE SAs, gossip and reports, without Akka",
                Unit.COUNT,
                connected),
            new BenchmarkMeasurement(
                "offlineEdges", "offline edges", Unit.COUNT, edges - connected),
            new BenchmarkMeasurement(
                "tunnels", "tunnels of the first connector", Unit.COUNT, established),
            new BenchmarkMeasurement(
                "admissionSeconds", "time to admit all edges", Unit.SECONDS, admission),
            new BenchmarkMeasurement(
                "changeSeconds",
                "time until a new Community works, while a site reconnects",
                Unit.SECONDS,
                large),
            new BenchmarkMeasurement(
                "changeRatio", "  relative to a fabric of two edges", Unit.RATIO, large / small),
            new BenchmarkMeasurement(
                "idleCpuPercent",
                "idle CPU time of the connector, in % of a core",
                Unit.RATIO,
                idle),
            new BenchmarkMeasurement(
                "rssMiB",
                "memory of the connector's processes",
                Unit.MEBIBYTES,
                resident / (double) (1 << 20)),
            new BenchmarkMeasurement(
                "recoverySeconds",
                "time from a restart of the connector until all tunnels are up",
                Unit.SECONDS,
                recovery),
            new BenchmarkMeasurement(
                "reportsSeconds",
                "  and until all reports are acknowledged",
                Unit.SECONDS,
                secondsSince(start)),
            new BenchmarkMeasurement(
                "revocationSeconds",
                "time until an edge applies a revocation, during the recovery",
                Unit.SECONDS,
                revocation.join()));
      }
    }
  }

  /**
   * Revokes one complete edge as soon as both have reconnected, and waits for the other to remove
   * it.
   */
  private double revocationSeconds(GitCheckout build, Lab lab) {
    awaitReplies(lab, true);
    long start = System.nanoTime();
    var command =
        CompletableFuture.runAsync(
            () -> build.selvedge("revoke", "b", "--yes", "--lab", GitCheckout.LAB),
            Thread::startVirtualThread);
    while (!command.isCompletedExceptionally()
        && lab.requireStatus("a").tunnels().stream()
            .anyMatch(tunnel -> tunnel.peer().equals("b"))) {
      if (System.nanoTime() - start > TIMEOUT.toNanos()) {
        throw new LabException("a revocation had no effect within " + TIMEOUT);
      }
      Await.sleep(Duration.ofMillis(200));
    }
    double seconds = secondsSince(start);
    command.join();
    progress.print("a revocation took effect after %.1f s".formatted(seconds));
    return seconds;
  }

  /** Returns the Nodes of one file, and the Communities that start with one of them. */
  private String manifests(int first) {
    var text = new StringBuilder();
    for (int i = first; i < Math.min(edges, first + EDGES_PER_FILE); i++) {
      text.append(
          """
          ---
          apiVersion: v1
          kind: Node
          metadata: { name: off%d, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: site%d } }
          spec: { podCIDRs: [10.%d.%d.0/24] }
          """
              .formatted(i, i / 10, 129 + i / 256, i % 256));
      if (i % communitySize == 0) {
        text.append(
            community(
                "group" + i,
                IntStream.range(i, Math.min(edges, i + communitySize))
                    .mapToObj(each -> "off" + each)));
      }
    }
    return text.toString();
  }

  static String community(String name, Stream<String> members) {
    return """
    ---
    apiVersion: fabedge.io/v1alpha1
    kind: Community
    metadata: { name: %s }
    spec: { members: [%s] }
    """
        .formatted(name, members.map(node -> "shops." + node).collect(Collectors.joining(", ")));
  }

  /** Something that happens in the fabric at the time of each change. */
  private interface Churn {
    @Nullable Object run() throws IOException;
  }

  /**
   * Returns the median time from the manifest of a Community to the first reply between its pods.
   */
  private double changeSeconds(Lab lab, Churn churn) throws IOException {
    var file = lab.intentDirectory().resolve("pair.yaml");
    var samples = new ArrayList<Double>();
    for (int i = 0; i < CHANGES; i++) {
      churn.run();
      long start = System.nanoTime();
      AtomicFile.write(file, community("pair", Stream.of("a", "b")));
      awaitReplies(lab, true);
      samples.add(secondsSince(start));
      progress.print("a new Community worked after %.2f s".formatted(samples.getLast()));
      AtomicFile.write(file, community("pair", Stream.of("a")));
      awaitReplies(lab, false);
      Await.sleep(Duration.ofSeconds(3));
    }
    return BenchmarkMeasurement.percentile(samples, 50);
  }

  private static void awaitReplies(Lab lab, boolean expected) {
    var target = lab.podAddress("b-p");
    long start = System.nanoTime();
    while ((lab.netns("a-p").run("ping", "-qc1", "-W", expected ? "0.1" : "1", target).code() == 0)
        != expected) {
      if (System.nanoTime() - start > TIMEOUT.toNanos()) {
        throw new LabException("a change of a Community had no effect within " + TIMEOUT);
      }
      Await.sleep(Duration.ofMillis(20));
    }
  }

  private void awaitServed(EmulatedAgents agents, EmulatedTunnels tunnels) throws IOException {
    for (long start = System.nanoTime();
        agents.served() < connected;
        Await.sleep(Duration.ofSeconds(3))) {
      progress.print("%d edges have synchronized and reported".formatted(agents.served()));
      tunnels.connect(); // A real edge also replaces a tunnel that it has lost.
      if (System.nanoTime() - start > TIMEOUT.toNanos()) {
        throw new LabException("the connector did not serve all edges within " + TIMEOUT);
      }
    }
  }

  /** Waits for at most two minutes until the connector is no longer busy. */
  private void settle(NetnsProcesses connector) {
    for (int i = 0;
        i < 24 && cpuPercent(connector, Duration.ofSeconds(5)) >= SETTLED_PERCENT;
        i++) {
      progress.print("waiting for the connector to become idle");
    }
  }

  static double cpuPercent(NetnsProcesses processes, Duration period) {
    var before = processes.cpuTime();
    long start = System.nanoTime();
    Await.sleep(period);
    return processes.cpuTime().minus(before).toMillis() / secondsSince(start) / 10;
  }

  static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
