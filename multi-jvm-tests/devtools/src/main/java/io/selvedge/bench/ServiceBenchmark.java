// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.lab.ServiceManifest;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Benchmarks service load balancing in a lab with a cloud node, a real API server and two edges.
 * One edge is rebooted with its pods. The other edge gets an increasing number of services and is
 * compared with kube-proxy and iptables-restore, each in its own network namespace.
 */
record ServiceBenchmark(ProgressPrinter progress) implements Benchmark {
  private static final int PODS = 20;
  private static final List<Integer> SIZES = List.of(100, 1_000, 10_000, 30_000);
  private static final List<Integer> COMPARED_SIZES = List.of(1_000, 10_000);
  private static final int ROUNDS = 4;
  private static final int CHANGES_PER_ROUND = 100;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /**
   * The manifests of fake cloud Nodes, which exist only in the API server. The benchmark's
   * synthetic pods are assigned to these Nodes.
   */
  private static final String SYNTHETIC_NODES =
      IntStream.range(0, SyntheticServices.PODS)
          .mapToObj(i ->
              "---\n{ apiVersion: v1, kind: Node, metadata: { name: far%1$d }, spec: { podCIDRs: [10.244.%2$d.0/18] }, status: { addresses: [{ type: InternalIP, address: 10.99.1.1%1$d }] } }\n"
                  .formatted(i, 64 * (i + 1)))
          .collect(Collectors.joining());

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    try {
      var programs = KubernetesBinaries.find(build.file("."), "kube-proxy");
      var lab = up(build, PODS, progress);
      ProcessRunner.runOrThrow(lab.kubectl(List.of("create", "-f", "-")), SYNTHETIC_NODES);
      var results = new ArrayList<>(List.of(reboot(lab)));
      lab.faultInjector().powerOff("edge2");
      lab.process("cloud1").kill();
      SyntheticServices.releaseClusterIps(lab);
      try (var edge = new EdgeUnderTest(lab);
          var proxy = new KubeProxyBaseline(lab, lab.netns("cloud1-proxy"), programs)) {
        progress.print("measuring the edge without services");
        edge.stop().start();
        double baseRss = edge.settledRss();
        results.add(
            new BenchmarkMeasurement("rss_0", "edge memory without services", Unit.BYTES, baseRss));
        for (int size : SIZES) {
          results.addAll(
              measure(
                  new SyntheticServices(size),
                  edge,
                  baseRss,
                  proxy,
                  new IptablesBaseline(lab.netns("cloud1-iptables"))));
        }
        progress.print("measuring connections while endpoints change");
        results.addAll(new ConnectionLoadGenerator(lab, edge).measure());
      }
      return results;
    } catch (IOException | KubernetesBinaries.Unavailable failed) {
      throw new LabException("the service benchmark failed: " + failed.getMessage(), failed);
    } finally {
      build.removeLab();
    }
  }

  /** Starts the benchmark lab with the given number of pods on edge2. */
  static Lab up(GitCheckout build, int podCount, ProgressPrinter progress) throws IOException {
    var pods =
        Stream.concat(
                Stream.of("cloud1-proxy", "cloud1-iptables", "cloud1-a", "edge1-a", "edge1-b"),
                IntStream.range(0, podCount).mapToObj(i -> "edge2-p" + i))
            .map(
                pod -> "{ name: %s, node: %s }".formatted(pod, pod.substring(0, pod.indexOf('-'))));
    return up(build, "services.yaml", pods, progress, "--kubernetes", "--no-operator");
  }

  /**
   * Starts the benchmark lab from a resource whose first document is the Lab document.
   *
   * @param pods the entries of the Lab document's list of pods
   * @param options the options for {@code selvedge lab up}
   */
  static Lab up(
      GitCheckout build,
      String resource,
      Stream<String> pods,
      ProgressPrinter progress,
      String... options)
      throws IOException {
    var file = Files.createTempDirectory("selvedge-bench").resolve("all.yaml");
    var labFile = file.resolveSibling("lab.yaml");
    try (var own = Objects.requireNonNull(ServiceBenchmark.class.getResourceAsStream(resource))) {
      var texts = new String(own.readAllBytes(), StandardCharsets.UTF_8).split("---\n", 2);
      Files.writeString(labFile, texts[0].formatted(pods.collect(Collectors.joining(", "))));
      Files.writeString(file, texts[1]);
      var up = Stream.of("up", "-f", String.valueOf(file.getParent()));
      build.lab(Stream.concat(up, Stream.of(options)).toArray(String[]::new));
      return LabLifecycleManager.of(GitCheckout.LAB, progress).open();
    } finally {
      Files.deleteIfExists(file);
      Files.deleteIfExists(labFile);
      Files.delete(file.getParent());
    }
  }

  /**
   * Reboots an edge that is cut off from the cloud, which gives its pods new addresses. Measures
   * the time from power-on until a pod on a neighboring edge reaches each of them through its
   * ClusterIP.
   */
  private BenchmarkMeasurement reboot(Lab lab) {
    progress.print("rebooting an edge with %d pods while the cloud is unreachable".formatted(PODS));
    var calls = new TreeMap<String, ServiceConnectionTester>();
    for (int i = 0; i < PODS; i++) {
      var call = new ServiceConnectionTester(lab.netns("edge1-a"), "10.96.0." + (100 + i), 80);
      calls.put("edge2-p" + i, call);
      new ServiceManifest("p" + i, call.address(), "", "", List.of("edge2-p" + i)).apply(lab);
    }
    Runnable awaitAllPods =
        () ->
            calls.forEach((pod, call) -> {
              if (!Await.until(TIMEOUT, () -> call.once().equals(pod))) {
                throw new LabException(
                    "pod "
                        + pod
                        + " did not respond at ClusterIP "
                        + call.address()
                        + " before the timeout");
              }
            });
    awaitAllPods.run();
    lab.cut(NetworkPartition.of("plant", null));
    lab.faultInjector().powerOff("edge2");
    long start = System.nanoTime();
    lab.faultInjector().powerOn("edge2", true);
    awaitAllPods.run();
    var result =
        new BenchmarkMeasurement(
            "reboot",
            "offline reboot with %d pods, until all ClusterIPs work".formatted(PODS),
            Unit.SECONDS,
            (System.nanoTime() - start) / 1e9);
    progress.print(result.label() + ": " + result.text());
    lab.healAll();
    lab.awaitHealthy(TIMEOUT);
    return result;
  }

  private List<BenchmarkMeasurement> measure(
      SyntheticServices services,
      EdgeUnderTest edge,
      double baseRss,
      KubeProxyBaseline proxy,
      IptablesBaseline iptables)
      throws IOException {
    boolean compared = COMPARED_SIZES.contains(services.size());
    var results = new ArrayList<BenchmarkMeasurement>();
    progress.print("measuring %d services".formatted(services.size()));
    results.add(
        services.seconds(
            "start",
            "%d services: time from process start to installed rules".formatted(services.size()),
            edge.stop().preload(services).start()));
    if (services.size() == COMPARED_SIZES.getLast()) {
      results.add(
          services.measurement(
              "moreRss", "  additional memory", Unit.BYTES, edge.settledRss() - baseRss));
    }
    results.add(
        services.seconds(
            "load", "  full load", median(DoubleStream.generate(edge::reload).limit(3))));
    if (compared) {
      results.addAll(proxy.start(services));
    }
    var edgeSamples = new ChangeSamples();
    var proxySamples = new ChangeSamples();
    for (int round = 0; round < ROUNDS; round++) {
      edgeSamples.measure(edge.processes(), CHANGES_PER_ROUND, () -> edge.change(services));
      if (compared) {
        proxySamples.measure(proxy.processes(), 1, () -> proxy.change(services));
      }
    }
    edge.verifyKernelState();
    results.add(services.seconds("change", "  single change", edgeSamples.quantile(50)));
    results.add(services.seconds("changeP99", "    p99", edgeSamples.quantile(99)));
    results.add(services.seconds("cpu", "    CPU time", edgeSamples.cpu()));
    if (compared) {
      results.add(
          services.seconds(
              "kubeProxyChange", "  kube-proxy: single change", proxySamples.quantile(50)));
      results.add(services.seconds("kubeProxyCpu", "    CPU time", proxySamples.cpu()));
      results.add(services.measurement("kubeProxyRss", "    memory", Unit.BYTES, proxy.rss()));
      proxy.stop();
      results.addAll(iptables.measure(services));
    }
    results.forEach(result -> progress.print(result.label() + ": " + result.text()));
    return results;
  }

  static double median(DoubleStream values) {
    var sorted = values.sorted().toArray();
    return sorted[sorted.length / 2];
  }

  /**
   * Collects the latency of endpoint changes for one implementation, and the CPU time that the
   * processes in its network namespace used for them.
   */
  private static final class ChangeSamples {
    private final List<Double> seconds = new ArrayList<>();
    private Duration cpuTime = Duration.ZERO;

    void measure(NetnsProcesses processes, int changes, DoubleSupplier change) {
      var before = processes.cpuTime();
      DoubleStream.generate(change).limit(changes).forEach(seconds::add);
      cpuTime = cpuTime.plus(processes.cpuTime().minus(before));
    }

    double quantile(int percent) {
      return seconds.stream()
          .sorted()
          .toList()
          .get(Math.ceilDiv(seconds.size() * percent, 100) - 1);
    }

    double cpu() {
      return cpuTime.toNanos() / 1e9 / seconds.size();
    }
  }
}
