// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.lab.Await;
import io.selvedge.lab.CoreDns;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Benchmarks the DNS server of a real edge node with 10,000 services against CoreDNS, Knot and
 * Unbound. All servers listen on the same address, serve the same names, and are measured in turn.
 */
record DnsBenchmark(ProgressPrinter progress) implements Benchmark {
  private static final String EDGE = "edge1";
  private static final SyntheticServices SERVICES = new SyntheticServices(10_000);
  private static final InetSocketAddress SELVEDGE_DNS = new InetSocketAddress("169.254.25.10", 53);
  private static final int ROUNDS = 5;
  private static final int ROUND_SECONDS = 3;
  private static final int QUERIES_PER_SECOND = 20_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    try {
      var programs = KubernetesBinaries.find(build.file("."), "coredns");
      var lab = ServiceBenchmark.up(build, 0, progress);
      lab.faultInjector().powerOff("edge2");
      lab.process("cloud1").kill();
      try (var edge = new EdgeUnderTest(lab)) {
        return measure(lab, edge, programs);
      }
    } catch (IOException | KubernetesBinaries.Unavailable failed) {
      throw new LabException("the DNS benchmark failed: " + failed.getMessage(), failed);
    } finally {
      build.removeLab();
    }
  }

  private List<BenchmarkMeasurement> measure(
      Lab lab, EdgeUnderTest edge, KubernetesBinaries programs) throws IOException {
    var results = new ArrayList<BenchmarkMeasurement>();
    Consumer<BenchmarkMeasurement> report =
        result -> {
          results.add(result);
          progress.print(result.label() + ": " + result.text());
        };
    report.accept(start(lab, edge, new SyntheticServices(100)));
    var options =
        Files.writeString(
            lab.files().resolve("nodes").resolve(EDGE).resolve("pod.jvmoptions"),
            "-Dselvedge.node.dns.enabled=off");
    edge.stop().preload(SERVICES).start();
    double rssWithoutDns = edge.settledRss();
    Files.delete(options);
    edge.stop().start(); // Restart the edge with DNS enabled, because the compared DNS servers
    // also bind to the edge's DNS address.
    progress.print("creating the same services in the API server for CoreDNS");
    SERVICES.create(lab, 0);
    try (var coreDns = CoreDns.start(lab, EDGE, programs, "127.0.0.1:9")) {
      lab.disableIntentSource();
      report.accept(start(lab, edge, SERVICES));
      var names = write(lab, "names", i -> name(i) + " A");
      var servers =
          List.of(
              new DnsPerf(lab.netns(EDGE), names, "selvedge", SELVEDGE_DNS, edge.processes().jvm()),
              awaitServer(lab, names, "coredns", CoreDns.PORT, coreDns.process()),
              awaitServer(lab, names, "knot", 5302, knot(lab)),
              awaitServer(lab, names, "unbound", 5303, unbound(lab)));
      throughputs(servers, "udp").forEach(report);
      throughputs(servers.subList(0, 2), "tcp").forEach(report);
      latencies(List.of(servers.getFirst(), servers.get(2))).forEach(report);
      report.accept(
          new BenchmarkMeasurement(
              "corednsRss",
              "CoreDNS memory",
              Unit.BYTES,
              (double) servers.get(1).process().bytes("VmRSS")));
    }
    report.accept(
        new BenchmarkMeasurement(
            "busyRss",
            "edge memory right after the load",
            Unit.BYTES,
            (double) edge.processes().jvm().bytes("VmRSS")));
    double rssWithDns = edge.settledRss();
    report.accept(new BenchmarkMeasurement("rss", "  one minute later", Unit.BYTES, rssWithDns));
    report.accept(
        new BenchmarkMeasurement(
            "moreRss",
            "  increase over an edge without DNS",
            Unit.BYTES,
            rssWithDns - rssWithoutDns));
    return results;
  }

  private static BenchmarkMeasurement start(Lab lab, EdgeUnderTest edge, SyntheticServices services)
      throws IOException {
    edge.stop().preload(services);
    int last = services.size() - 1;
    var query =
        DnsQuery.write(
            1,
            new DnsQuery.QuestionWithFlags(
                new DnsQuestion(DomainName.parse(name(last)), DnsType.A), false, false),
            false);
    try (var socket = lab.netns(EDGE).inside(DatagramSocket::new)) {
      socket.setSoTimeout(20);
      long start = System.nanoTime();
      lab.process(EDGE).start();
      if (!Await.until(
          TIMEOUT, () -> SyntheticServices.clusterIp(last).equals(resolve(socket, query)))) {
        throw new LabException(EDGE + " did not resolve " + name(last) + " before the timeout");
      }
      return services.seconds(
          "start",
          "%d services: time from process start to the first DNS answer".formatted(services.size()),
          (System.nanoTime() - start) / 1e9);
    }
  }

  private static String resolve(DatagramSocket socket, byte[] query) {
    var packet = new DatagramPacket(new byte[DnsQuery.UDP_MAX], DnsQuery.UDP_MAX);
    try {
      socket.send(new DatagramPacket(query, query.length, SELVEDGE_DNS));
      socket.receive(packet);
    } catch (IOException notYet) {
      return "";
    }
    var answers = Objects.requireNonNull(DnsResponse.parse(packet.getData())).sections().answers();
    if (answers.isEmpty()) {
      throw new LabException(
          EDGE + " returned no address for a service that is stored on its disk");
    }
    return answers.getFirst().value();
  }

  private static List<BenchmarkMeasurement> throughputs(List<DnsPerf> servers, String mode) {
    return measureInTurn(
        servers,
        each -> each.perCpuSecond(mode, ROUND_SECONDS),
        (server, rate) ->
            new BenchmarkMeasurement(
                server + "_" + mode,
                "%s over %s, queries per CPU second"
                    .formatted(server, mode.toUpperCase(Locale.ROOT)),
                Unit.COUNT,
                rate));
  }

  private static List<BenchmarkMeasurement> latencies(List<DnsPerf> servers) {
    return measureInTurn(
        servers,
        each -> each.p99(QUERIES_PER_SECOND, ROUND_SECONDS),
        (server, p99) ->
            new BenchmarkMeasurement(
                server + "_p99",
                "%s, p99 latency at %d queries per second".formatted(server, QUERIES_PER_SECOND),
                Unit.SECONDS,
                p99));
  }

  /**
   * Measures the DNS servers in turn for several rounds and returns each server's median. The first
   * round only warms up caches and JIT compilers.
   */
  private static List<BenchmarkMeasurement> measureInTurn(
      List<DnsPerf> servers,
      ToDoubleFunction<DnsPerf> measureOnce,
      BiFunction<String, Double, BenchmarkMeasurement> toMeasurement) {
    var samples = new LinkedHashMap<String, List<Double>>();
    for (int round = 0; round <= ROUNDS; round++) {
      servers.forEach(each ->
          samples
              .computeIfAbsent(each.server(), _ -> new ArrayList<>())
              .add(measureOnce.applyAsDouble(each)));
    }
    return samples.entrySet().stream()
        .map(each ->
            toMeasurement.apply(
                each.getKey(),
                ServiceBenchmark.median(
                    each.getValue().stream().skip(1).mapToDouble(value -> value))))
        .toList();
  }

  private static DnsPerf awaitServer(
      Lab lab, Path names, String server, int port, Process process) {
    var netns = lab.netns(EDGE);
    Await.require(
        TIMEOUT,
        "DNS server " + server + " did not answer before the timeout",
        () ->
            !DigResult.query(netns, "@169.254.25.10", "-p", "" + port, name(0))
                .answers()
                .isEmpty());
    var address = new InetSocketAddress(SELVEDGE_DNS.getAddress(), port);
    return new DnsPerf(netns, names, server, address, ProcessStats.of(process.pid()));
  }

  private static Process knot(Lab lab) throws IOException {
    var zone =
        write(
            lab,
            "zone",
            i -> (i == 0 ? "@ 30 SOA ns.dns hostmaster 1 7200 1800 86400 30\n" : "") + record(i));
    return run(
        lab,
        "knotd",
"""
server:
  listen: 169.254.25.10@5302
  rundir: %1$s
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
database:
  storage: %1$s
zone:
  - domain: cluster.local
    file: %2$s
"""
            .formatted(lab.files(), zone));
  }

  private static Process unbound(Lab lab) throws IOException {
    return run(
        lab,
        "unbound",
"""
server:
  interface: 169.254.25.10@5303
  access-control: 169.254.25.10/32 allow
  do-daemonize: no
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  local-zone: cluster.local. static
  include: %s
"""
            .formatted(write(lab, "data", i -> "local-data: \"%s\"".formatted(record(i)))));
  }

  /**
   * Starts a DNS server in the edge's network namespace. Like every process in the lab's
   * namespaces, it is stopped when the lab is removed.
   */
  private static Process run(Lab lab, String program, String settings) throws IOException {
    var file = Files.writeString(lab.files().resolve(program + ".conf"), settings);
    var log = lab.files().resolve(program + ".log");
    return lab.netns(EDGE).start(log, program, "-c", file.toString());
  }

  private static Path write(Lab lab, String file, IntFunction<String> line) throws IOException {
    return Files.write(
        lab.files().resolve(file), IntStream.range(0, SERVICES.size()).mapToObj(line).toList());
  }

  private static String name(int service) {
    return "till%d.default.svc.cluster.local.".formatted(service);
  }

  private static String record(int service) {
    return name(service) + " 30 A " + SyntheticServices.clusterIp(service);
  }
}
