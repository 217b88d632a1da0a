// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static io.selvedge.bench.BenchmarkMeasurement.percentile;
import static io.selvedge.bench.SyntheticPolicies.CLIENT;
import static io.selvedge.bench.SyntheticPolicies.EDGE;
import static io.selvedge.bench.SyntheticPolicies.OPEN_PORT;
import static io.selvedge.bench.SyntheticPolicies.PEER_EDGE;
import static io.selvedge.bench.SyntheticPolicies.SERVER;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.bench.SyntheticPolicies.Change;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures network policies on an edge, side by side with an equal edge that does not enforce them.
 * The lab starts with enforcement turned off. A {@link FakePolicyPublisher} then turns it on at
 * only one of the two sites, which do not exchange records.
 *
 * @param settleTime the idle time before memory is read, in which the JVMs shrink their heaps
 */
record PolicyBenchmark(Size size, Duration settleTime, ProgressPrinter progress)
    implements Benchmark {
  private static final String CONTROL_EDGE = "edge2";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(30);
  private static final int LOAD_ATTEMPTS = 3;
  private static final int LOG_LINES = 30;
  private static final int WARM_UP_CHANGES = 20;
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
  private static final Duration SLICE = Duration.ofMillis(250);

  /** The time after which the records of a change are assumed to be lost, and are sent again. */
  private static final Duration RESEND_INTERVAL = Duration.ofSeconds(2);

  /** The size of each part of the benchmark, as described by {@link PolicyBenchCommand}. */
  record Size(
      int policies, int pods, int localPods, int changes, int starts, int moves, int slices) {}

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    try {
      progress.print("starting two edges with %d pods each".formatted(size.localPods()));
      var lab = ServiceBenchmark.up(build, "policy.yaml", labPods(), progress);
      Await.require(
          TIMEOUT,
          "the edges did not establish their direct tunnels before the timeout",
          () -> isDirect(lab, EDGE, PEER_EDGE) && isDirect(lab, CONTROL_EDGE, "edge4"));
      lab.process(FakePolicyPublisher.CONNECTOR).kill();
      try (var sender = new FakePolicyPublisher(lab)) {
        return measure(lab, sender);
      } catch (RuntimeException failed) {
        progress.print("last log lines of " + EDGE + ":");
        lab.process(EDGE).logTail(LOG_LINES).forEach(progress::print);
        throw failed;
      }
    } catch (IOException failed) {
      throw new LabException("the policy benchmark failed: " + failed.getMessage(), failed);
    } finally {
      build.removeLab();
    }
  }

  private List<BenchmarkMeasurement> measure(Lab lab, FakePolicyPublisher sender)
      throws IOException {
    var results = new ArrayList<BenchmarkMeasurement>();
    var all = load(lab, sender, size.policies(), 0);
    report(results, memory(lab));
    report(results, connectionRate(lab));
    var withAll = timeChanges(lab, sender, all);
    report(results, latencies(withAll, "", size.policies()));
    int fewer = Math.max(20, size.policies() / 10);
    var few = load(lab, sender, fewer, all.markerPort());
    var withFew = timeChanges(lab, sender, few);
    report(results, latencies(withFew, "FewPolicies", fewer));
    report(results, List.of(growth(withAll, withFew, fewer)));
    load(lab, sender, size.policies(), few.markerPort());
    lab.cut(NetworkPartition.of("cloud", null));
    try (var meter = new PodStartupPolicyLatencyMeter(lab)) {
      report(results, meter.movePeer(size.moves()));
      report(results, meter.restartPods(size.starts()));
    }
    return results;
  }

  private void report(List<BenchmarkMeasurement> results, List<BenchmarkMeasurement> part) {
    part.forEach(result -> progress.print(result.label() + ": " + result.text()));
    results.addAll(part);
  }

  private Stream<String> labPods() {
    var entry = "{ name: %s, node: %s, namespace: %s }";
    var local =
        Stream.of(EDGE, CONTROL_EDGE)
            .flatMap(edge ->
                IntStream.range(0, size.localPods())
                    .mapToObj(pod ->
                        entry.formatted(
                            SyntheticPolicies.name(edge, pod),
                            edge,
                            SyntheticPolicies.namespace(pod))));
    var peer = entry.formatted(SyntheticPolicies.PEER, PEER_EDGE, SyntheticPolicies.namespace(0));
    return Stream.concat(local, Stream.of(peer));
  }

  private static boolean isDirect(Lab lab, String node, String peer) {
    var tunnel = lab.requireStatus(node).tunnel(peer);
    return tunnel != null && tunnel.isDirect();
  }

  /** Sends a new set of policies, and waits until the kernel enforces it. */
  private SyntheticPolicies load(
      Lab lab, FakePolicyPublisher sender, int policies, int previousMarkerPort) {
    progress.print("loading %d policies and %d pods".formatted(policies, size.pods()));
    var state = new SyntheticPolicies(policies, size.pods(), size.localPods(), previousMarkerPort);
    for (int attempt = 0; attempt < LOAD_ATTEMPTS; attempt++) {
      sender.load(state.intent(), List.of(EDGE, PEER_EDGE));
      if (Await.until(LOAD_TIMEOUT, () -> isEnforced(lab, state))) {
        return state;
      }
    }
    throw new LabException(EDGE + " did not enforce the policies before the timeout");
  }

  /**
   * Returns whether the server's kernel refuses the current marker port, on which nothing listens,
   * and the policies drop the previous one.
   */
  private static boolean isEnforced(Lab lab, SyntheticPolicies state) {
    var client = lab.netns(SyntheticPolicies.name(EDGE, CLIENT));
    var server = lab.podAddress(SyntheticPolicies.name(EDGE, SERVER));
    return new ServiceConnectionTester(client, server, state.markerPort())
            .once()
            .equals(ServiceConnectionTester.REFUSED)
        && new ServiceConnectionTester(client, server, state.markerPort() - 1).once().isEmpty();
  }

  private List<BenchmarkMeasurement> memory(Lab lab) {
    Await.sleep(settleTime);
    var with = NetnsProcesses.of(lab.netns(EDGE)).jvm();
    var without = NetnsProcesses.of(lab.netns(CONTROL_EDGE)).jvm();
    var differences =
        DoubleStream.generate(() -> {
          Await.sleep(Duration.ofSeconds(1));
          return (double) (with.bytes("VmRSS") - without.bytes("VmRSS"));
        });
    return List.of(
        new BenchmarkMeasurement(
            "rssMiB",
            "additional memory of the edge",
            Unit.MEBIBYTES,
            ServiceBenchmark.median(differences.limit(5)) / (1 << 20)),
        new BenchmarkMeasurement(
            "rssWithoutMiB",
            "  memory without enforcement",
            Unit.MEBIBYTES,
            (double) without.bytes("VmRSS") / (1 << 20)));
  }

  /** Measures the two edges in short alternating slices, so that other load affects both. */
  private List<BenchmarkMeasurement> connectionRate(Lab lab) throws IOException {
    connectionsPerSecond(lab, EDGE);
    connectionsPerSecond(lab, CONTROL_EDGE);
    var rates = DoubleStream.builder();
    var ratios = DoubleStream.builder();
    for (int slice = 0; slice < size.slices(); slice++) {
      boolean withFirst = slice % 2 == 0;
      double first = connectionsPerSecond(lab, withFirst ? EDGE : CONTROL_EDGE);
      double second = connectionsPerSecond(lab, withFirst ? CONTROL_EDGE : EDGE);
      rates.add(withFirst ? first : second);
      ratios.add(withFirst ? first / second : second / first);
    }
    return List.of(
        new BenchmarkMeasurement(
            "connectionRate",
            "new connections between two pods",
            Unit.RATE,
            ServiceBenchmark.median(rates.build())),
        new BenchmarkMeasurement(
            "connectionRateRatio",
            "  relative to an edge without enforcement",
            Unit.RATIO,
            ServiceBenchmark.median(ratios.build())));
  }

  /** Opens, accepts and resets connections between two pods of an edge, on one thread. */
  private static double connectionsPerSecond(Lab lab, String edge) throws IOException {
    var server = SyntheticPolicies.name(edge, SERVER);
    var target = new InetSocketAddress(lab.podAddress(server), OPEN_PORT);
    try (var listener = lab.netns(server).inside(() -> new ServerSocket(OPEN_PORT))) {
      listener.setSoTimeout(CONNECT_TIMEOUT_MILLIS);
      return lab.netns(SyntheticPolicies.name(edge, CLIENT))
          .inside(() -> {
            long start = System.nanoTime();
            int connections = 0;
            while (System.nanoTime() - start < SLICE.toNanos()) {
              connect(target, listener);
              connections++;
            }
            return connections * 1e9 / (System.nanoTime() - start);
          });
    }
  }

  private static void connect(InetSocketAddress target, ServerSocket listener) throws IOException {
    Socket accepted;
    try (var socket = new Socket()) {
      // A reset leaves no socket in TIME_WAIT, which would exhaust the client's ports.
      socket.setSoLinger(true, 0);
      socket.connect(target, CONNECT_TIMEOUT_MILLIS);
      accepted = listener.accept();
    }
    accepted.close();
  }

  /** Alternates the kinds of change, and returns the milliseconds until each was committed. */
  private Map<Change, List<Double>> timeChanges(
      Lab lab, FakePolicyPublisher sender, SyntheticPolicies state) {
    var millis = new EnumMap<Change, List<Double>>(Change.class);
    try (var commits = NftCommitCounter.in(lab.netns(EDGE))) {
      for (int i = -WARM_UP_CHANGES; i < size.changes(); i++) {
        for (var change : Change.values()) {
          state.apply(change);
          var send = sender.prepareChange(state.intent(), EDGE);
          double seconds = commits.untilNext(send, RESEND_INTERVAL);
          if (i >= 0) {
            millis.computeIfAbsent(change, _ -> new ArrayList<>()).add(seconds * 1_000);
          }
        }
      }
    }
    var table =
        lab.netns(EDGE).runOrThrow("nft", "list table inet " + NftTableName.POLICY.shortName());
    var address = Pattern.compile(Pattern.quote(state.latestAddress().toString()) + "\\b");
    if (!address.matcher(table).find() || !isEnforced(lab, state)) {
      throw new LabException(
          "the measurement is invalid: the kernel lacks the latest policy or pod change");
    }
    return millis;
  }

  private static List<BenchmarkMeasurement> latencies(
      Map<Change, List<Double>> samples, String suffix, int policies) {
    var results = new ArrayList<BenchmarkMeasurement>();
    results.add(
        millis(
            "changeP99Millis" + suffix,
            "%d policies: change until it is in the kernel, p99".formatted(policies),
            samples.values().stream()
                .mapToDouble(values -> percentile(values, 99))
                .max()
                .orElseThrow()));
    samples.forEach((change, values) -> {
      results.add(
          millis(
              change.key + "P99Millis" + suffix,
              "  " + change.label + ", p99",
              percentile(values, 99)));
      results.add(
          millis(
              change.key + "MedianMillis" + suffix,
              "  " + change.label + ", median",
              percentile(values, 50)));
    });
    return results;
  }

  /** Compares medians, because a p99 depends on too few samples to show a trend. */
  private BenchmarkMeasurement growth(
      Map<Change, List<Double>> withAll, Map<Change, List<Double>> withFew, int fewer) {
    double ratio = 0;
    for (var kind : withAll.entrySet()) {
      var baseline = Objects.requireNonNull(withFew.get(kind.getKey()));
      ratio = Math.max(ratio, percentile(kind.getValue(), 50) / percentile(baseline, 50));
    }
    return new BenchmarkMeasurement(
        "changeGrowthRatio",
        "median change with %d policies relative to %d".formatted(size.policies(), fewer),
        Unit.RATIO,
        ratio);
  }

  private static BenchmarkMeasurement millis(String name, String label, double value) {
    return new BenchmarkMeasurement(name, label, Unit.LATENCY_MILLIS, value);
  }
}
