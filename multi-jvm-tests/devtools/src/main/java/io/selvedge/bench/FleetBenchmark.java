// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.disk.AtomicFile;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures real connectors in a large fabric. The figures are those of the first, which also runs
 * the authority. Two complete edges, which have no direct path, measure the time from a manifest to
 * the first packet. Of the other edges, some are connected through {@link EmulatedTunnels} and run
 * {@link EmulatedAgents}, and the rest are offline. The {@link FleetWorkload} makes the fleet busy.
 *
 * @param busyTime the period over which the busy connector is measured
 */
record FleetBenchmark(
    int connectors,
    int edges,
    int connected,
    int communitySize,
    Duration busyTime,
    ProgressPrinter progress)
    implements Benchmark {
  static final String CONNECTOR = "hub";
  private static final int EDGES_PER_FILE = 1_000;
  private static final int CHANGES = 7;
  private static final int REVOCATIONS = 3;
  private static final Duration TIMEOUT = Duration.ofMinutes(15);
  private static final double MIB = 1 << 20;
  private static final Duration WARM_UP = Duration.ofSeconds(30);
  private static final Duration IDLE_TIME = Duration.ofSeconds(60);

  /** The share of one core, in percent, below which the connector has finished a burst of work. */
  private static final int SETTLED_PERCENT = 20;

  /** The number of tunnels above which a Fabric should have IKE workers. */
  private static final int MAX_WITHOUT_WORKERS = 350;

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
      pods: [{ name: hub-p, node: hub }, { name: a-p, node: a }, { name: b-p, node: b }]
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
    var files = lab.files().resolve("nodes", CONNECTOR);
    Files.writeString(files.resolve("pod.jvmoptions"), "-XX:MaxRAM=%dm".formatted(limitMiB()));
    lab.process(CONNECTOR).kill();
    lab.process(CONNECTOR).start();
    lab.awaitHealthy(TIMEOUT);
    var connector = NetnsProcesses.of(lab.netns(CONNECTOR));
    settle(connector);
    var keys = SyntheticNodes.register(edges + 2 * REVOCATIONS).subList(0, connected);
    double smallChange = changeSeconds(lab, CHANGES);
    double smallRevocation = revocationSeconds(build, lab, edges);
    var results = new ArrayList<BenchmarkMeasurement>();
    Recorder record =
        (name, label, unit, value) -> {
          progress.print("%s: %.2f".formatted(name, value));
          results.add(new BenchmarkMeasurement(name, label, unit, value));
        };
    record.add("completeEdges", "complete edges", Unit.COUNT, 2);
    record.add(
        "emulatedEdges",
        "emulated edges with real IKE SAs, gossip and reports, without Akka",
        Unit.COUNT,
        connected);
    record.add("offlineEdges", "offline edges", Unit.COUNT, edges - connected);
    long start = System.nanoTime();
    for (int first = 0; first < edges; first += EDGES_PER_FILE) {
      lab.applyManifest("fleet" + first + ".yaml", manifests(first));
    }
    var view = EmulatedTunnels.awaitGrants(lab, CONNECTOR, edges, progress).view();
    record.add("admissionSeconds", "time to admit all edges", Unit.SECONDS, secondsSince(start));
    try (var workload = new FleetWorkload(lab, edges);
        var tunnels = new EmulatedTunnels(lab, "cloud", view, keys, progress)) {
      tunnels.restartDaemons();
      settle(connector);
      tunnels.connect();
      try (var agents = new EmulatedAgents(files, tunnels, keys)) {
        start = System.nanoTime();
        agents.start(0, connected);
        double during = changeSeconds(lab, 1);
        awaitAll("are in sync", agents::inSync, tunnels);
        record.add(
            "firstStartSeconds",
            "time from the first start of all edges until they are in sync",
            Unit.SECONDS,
            secondsSince(start));
        record.add("firstStartChangeSeconds", "  a new Community meanwhile", Unit.SECONDS, during);
        awaitAll("have reported", agents::served, tunnels);
        Await.sleep(WARM_UP); // The audit log catches up with the reports.
        settle(connector);
        record.add(
            "idleCpuPercent",
            "CPU time of the connector without the workload, in % of a core",
            Unit.RATIO,
            cpuPercent(connector, IDLE_TIME));
        workload.start(tunnels, agents, keys, view);
        measureBusy(lab, connector, tunnels, record);
        double change = changeSeconds(lab, CHANGES);
        double revocation = revocationSeconds(build, lab, edges + REVOCATIONS);
        record.add("changeSeconds", "time until a new Community works", Unit.SECONDS, change);
        record.add(
            "revocationSeconds",
            "time until an edge applies a revocation",
            Unit.SECONDS,
            revocation);
        record.add(
            "changeRatio",
            "  the larger ratio to a fabric of two edges",
            Unit.RATIO,
            Math.max(change / smallChange, revocation / smallRevocation));
        record.add(
            "rssMiB",
            "memory of the connector's processes",
            Unit.MEBIBYTES,
            connector.residentBytes() / MIB);
        record.add(
            "peakMiB",
            "  peak of the JVM, whose limit is %d MiB".formatted(limitMiB()),
            Unit.MEBIBYTES,
            connector.jvm().bytes("VmHWM") / MIB);
        workload.stop();
        measureRestart(build, lab, tunnels, agents, record);
        return results;
      }
    }
  }

  /** Collects and prints the results. */
  private interface Recorder {
    void add(String name, String label, Unit unit, double value);
  }

  /** Returns the memory limit of a cloud node in the sizing table. */
  private int limitMiB() {
    return edges <= 3_000 ? 1_024 : edges <= 10_000 ? 2_048 : 3_072;
  }

  /** Measures the CPU time, and compares the emulated edges with an idle and an active real one. */
  private void measureBusy(
      Lab lab, NetnsProcesses connector, EmulatedTunnels tunnels, Recorder record) {
    var ping =
        CompletableFuture.runAsync(
            () ->
                lab.netns("b-p")
                    .run(
                        "ping",
                        "-qi" + FleetWorkload.POD_PERIOD_MILLIS / 1e3,
                        "-w" + busyTime.plus(WARM_UP).toSeconds(),
                        lab.podAddress(CONNECTOR + "-p")),
            Thread::startVirtualThread);
    Await.sleep(WARM_UP);
    DoubleSupplier real =
        () -> 0.9 * packets(lab.netns("box-a"), "wan") + 0.1 * packets(lab.netns("box-b"), "wan");
    DoubleSupplier emulated =
        () ->
            tunnels.sites().stream().mapToDouble(site -> packets(site.host(), "eth0")).sum()
                / connected;
    double realBefore = real.getAsDouble();
    double emulatedBefore = emulated.getAsDouble();
    long jvm = connector.jvm().id();
    var samples = new ArrayList<Double>();
    for (long start = System.nanoTime(); secondsSince(start) < busyTime.toSeconds(); ) {
      samples.add(cpuPercent(connector, WARM_UP));
      progress.print(
          "the busy connector uses %.0f%% of a core, and its JVM %.0f MiB"
              .formatted(samples.getLast(), connector.jvm().residentBytes() / MIB));
    }
    if (connector.jvm().id() != jvm) {
      throw new LabException("the connector has restarted: " + lab.process(CONNECTOR).logTail(5));
    }
    double ratio = (real.getAsDouble() - realBefore) / (emulated.getAsDouble() - emulatedBefore);
    ping.join();
    record.add(
        "busyCpuPercent",
        "CPU time of the connector in the busy fleet, in % of a core",
        Unit.RATIO,
        samples.stream().collect(Collectors.averagingDouble(each -> each)));
    record.add(
        "emulationRatio",
        "packet rate of a real edge, relative to an emulated one",
        Unit.RATIO,
        ratio);
  }

  private static double packets(Netns host, String device) {
    var program = "$1 == \"%s:\" { printf \"%%.0f\", $3 + $11 }".formatted(device);
    return Double.parseDouble(host.runOrThrow("awk", program, "/proc/net/dev"));
  }

  /** Restarts the connector with its IKE daemons, and revokes an edge during the recovery. */
  private void measureRestart(
      GitCheckout build, Lab lab, EmulatedTunnels tunnels, EmulatedAgents agents, Recorder record)
      throws IOException {
    lab.applyManifest("pair.yaml", community("pair", Stream.of("a", "b")));
    awaitReplies(lab, true);
    tunnels.restartDaemons();
    lab.process(CONNECTOR).kill();
    TunnelBenchmark.daemons(lab.files().resolve("nodes", CONNECTOR, "data"))
        .forEach(ProcessHandle::destroyForcibly);
    agents.reportOutage();
    long start = System.nanoTime();
    lab.process(CONNECTOR).start();
    var revocation =
        CompletableFuture.supplyAsync(
            () -> {
              awaitReplies(lab, true);
              return revoke(build, lab, "b");
            },
            Thread::startVirtualThread);
    var change =
        CompletableFuture.supplyAsync(
            () -> {
              long written = System.nanoTime();
              lab.applyManifest(
                  "late.yaml", community("late", Stream.of("a", "off" + (edges - 1))));
              while (!isPeer(lab, "off" + (edges - 1))
                  && secondsSince(written) < TIMEOUT.toSeconds()) {
                Await.sleep(Duration.ofSeconds(1));
              }
              return secondsSince(written);
            },
            Thread::startVirtualThread);
    tunnels.connect();
    record.add(
        "recoverySeconds",
        "time from a restart of the connector until all tunnels are up",
        Unit.SECONDS,
        secondsSince(start));
    awaitAll("have reported", agents::served, tunnels);
    record.add(
        "reportsSeconds",
        "  and until all reports are acknowledged",
        Unit.SECONDS,
        secondsSince(start));
    record.add(
        "recoveryRevocationSeconds", "  a revocation meanwhile", Unit.SECONDS, revocation.join());
    record.add("recoveryChangeSeconds", "  a new Community meanwhile", Unit.SECONDS, change.join());
  }

  /** Returns the median time to revoke offline peers of a complete edge, which it first adds. */
  private double revocationSeconds(GitCheckout build, Lab lab, int first) {
    var names = IntStream.range(first, first + REVOCATIONS).mapToObj(i -> "off" + i).toList();
    lab.applyManifest(
        "revoked.yaml",
        IntStream.range(first, first + REVOCATIONS)
                .mapToObj(FleetBenchmark::node)
                .collect(Collectors.joining())
            + community("revoked", Stream.concat(Stream.of("a"), names.stream())));
    Await.require(
        TIMEOUT,
        "an edge did not get its peers",
        () -> names.stream().allMatch(name -> isPeer(lab, name)));
    Await.sleep(Duration.ofSeconds(3));
    return BenchmarkMeasurement.percentile(
        names.stream().map(name -> revoke(build, lab, name)).toList(), 50);
  }

  private static boolean isPeer(Lab lab, String node) {
    return lab.requireStatus("a").tunnels().stream().anyMatch(each -> each.peer().equals(node));
  }

  /** Revokes a node, and returns the seconds until a complete edge has removed it. */
  private double revoke(GitCheckout build, Lab lab, String node) {
    long start = System.nanoTime();
    var command =
        CompletableFuture.runAsync(
            () -> build.selvedge("revoke", node, "--yes", "--lab", GitCheckout.LAB),
            Thread::startVirtualThread);
    while (!command.isCompletedExceptionally() && isPeer(lab, node)) {
      if (System.nanoTime() - start > TIMEOUT.toNanos()) {
        throw new LabException("a revocation had no effect within " + TIMEOUT);
      }
      Await.sleep(Duration.ofMillis(50));
    }
    double seconds = secondsSince(start);
    command.join();
    progress.print("a revocation took effect after %.1f s".formatted(seconds));
    return seconds;
  }

  private static String node(int number) {
    return """
    ---
    apiVersion: v1
    kind: Node
    metadata: { name: off%d, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: site%d } }
    spec: { podCIDRs: [10.%d.%d.0/24] }
    """
        .formatted(number, number / FleetWorkload.EDGES_PER_SITE, 129 + number / 256, number % 256);
  }

  /** Returns the Nodes of one file, and the Communities that start with one of them. */
  private String manifests(int first) {
    var text = new StringBuilder();
    for (int i = first; i < Math.min(edges, first + EDGES_PER_FILE); i++) {
      text.append(node(i));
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

  /**
   * Returns the median time from the manifest of a Community to the first reply between its pods.
   */
  private double changeSeconds(Lab lab, int changes) throws IOException {
    var file = lab.intentDirectory().resolve("pair.yaml");
    var samples = new ArrayList<Double>();
    for (int i = 0; i < changes; i++) {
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

  private void awaitAll(String state, LongSupplier count, EmulatedTunnels tunnels)
      throws IOException {
    for (long start = System.nanoTime();
        count.getAsLong() < connected;
        Await.sleep(Duration.ofSeconds(2))) {
      progress.print("%d edges %s".formatted(count.getAsLong(), state));
      tunnels.connect(); // A real edge also replaces a tunnel that it has lost.
      if (System.nanoTime() - start > TIMEOUT.toNanos()) {
        throw new LabException("the connector did not serve all edges within " + TIMEOUT);
      }
    }
  }

  /** Waits for at most five minutes until the connector is no longer busy. */
  private void settle(NetnsProcesses connector) {
    for (int i = 0;
        i < 60 && cpuPercent(connector, Duration.ofSeconds(5)) >= SETTLED_PERCENT;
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
