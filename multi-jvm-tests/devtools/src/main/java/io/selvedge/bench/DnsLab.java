// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Question;
import io.selvedge.lab.Await;
import io.selvedge.lab.CoreDns;
import io.selvedge.lab.Dig;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Progress;
import io.selvedge.lab.kubernetes.KubernetesPrograms;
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
 * Benchmarks the DNS server of a real edge node with 10,000 services against CoreDNS, Knot and Unbound. All servers listen on the same address, serve the same names, and are measured in turn.
 */
record DnsLab(Progress progress) implements Benchmark {
    private static final String EDGE = "edge1";
    private static final SyntheticServices CROWD = new SyntheticServices(10_000);
    private static final InetSocketAddress OURS = new InetSocketAddress("169.254.25.10", 53);
    private static final int ROUNDS = 5;
    private static final int SECONDS = 3;
    private static final int RATE = 20_000;
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            var programs = KubernetesPrograms.find(build.file("."), "coredns");
            var lab = ServiceLab.up(build, 0, progress);
            lab.mishaps().switchOff("edge2");
            lab.process("cloud1").kill();
            try (var edge = new EdgeUnderTest(lab)) {
                return measure(lab, edge, programs);
            }
        } catch (IOException | KubernetesPrograms.Unavailable failed) {
            throw new LabException("the DNS benchmark failed: " + failed.getMessage(), failed);
        } finally {
            build.removeLab();
        }
    }

    private List<Measurement> measure(Lab lab, EdgeUnderTest edge, KubernetesPrograms programs)
            throws IOException {
        var figures = new ArrayList<Measurement>();
        Consumer<Measurement> found =
                figure -> {
                    figures.add(figure);
                    progress.print(figure.words() + ": " + figure.text());
                };
        found.accept(start(lab, edge, new SyntheticServices(100)));
        var options =
                Files.writeString(
                        lab.files().resolve("nodes").resolve(EDGE).resolve("pod.jvmoptions"),
                        "-Dselvedge.node.dns.enabled=off");
        edge.stop().learn(CROWD).start();
        double without = edge.settledRss();
        Files.delete(options);
        edge.stop().start(); // The other DNS servers listen on the edge's DNS address.
        progress.print("creating the same services in the API server for CoreDNS");
        CROWD.create(lab, 0);
        try (var coreDns = CoreDns.start(lab, EDGE, programs, "127.0.0.1:9")) {
            lab.loseIntent();
            found.accept(start(lab, edge, CROWD));
            var names = write(lab, "names", i -> name(i) + " A");
            var servers =
                    List.of(
                            new DnsPerf(
                                    lab.netns(EDGE),
                                    names,
                                    "selvedge",
                                    OURS,
                                    edge.processes().jvm()),
                            rival(lab, names, "coredns", CoreDns.PORT, coreDns.process()),
                            rival(lab, names, "knot", 5302, knot(lab)),
                            rival(lab, names, "unbound", 5303, unbound(lab)));
            contest(servers, "udp").forEach(found);
            contest(servers.subList(0, 2), "tcp").forEach(found);
            latencies(List.of(servers.getFirst(), servers.get(2))).forEach(found);
            found.accept(
                    new Measurement(
                            "corednsRss",
                            "CoreDNS memory",
                            Unit.BYTES,
                            (double) servers.get(1).process().bytes("VmRSS")));
        }
        found.accept(
                new Measurement(
                        "busyRss",
                        "edge memory right after the load",
                        Unit.BYTES,
                        (double) edge.processes().jvm().bytes("VmRSS")));
        double with = edge.settledRss();
        found.accept(new Measurement("rss", "  one minute later", Unit.BYTES, with));
        found.accept(
                new Measurement("moreRss", "  increase over an edge without DNS", Unit.BYTES, with - without));
        return figures;
    }

    private static Measurement start(Lab lab, EdgeUnderTest edge, SyntheticServices crowd)
            throws IOException {
        edge.stop().learn(crowd);
        int last = crowd.size() - 1;
        var query =
                DnsQuery.write(
                        1,
                        new DnsQuery.Asked(
                                new Question(DomainName.parse(name(last)), DnsType.A),
                                false,
                                false),
                        false);
        try (var socket = lab.netns(EDGE).inside(DatagramSocket::new)) {
            socket.setSoTimeout(20);
            long start = System.nanoTime();
            lab.process(EDGE).start();
            if (!Await.until(
                    PATIENCE, () -> SyntheticServices.clusterIp(last).equals(ask(socket, query)))) {
                throw new LabException(EDGE + " did not resolve " + name(last) + " before the timeout");
            }
            return crowd.seconds(
                    "start",
                    "%d services: time from process start to the first DNS answer"
                            .formatted(crowd.size()),
                    (System.nanoTime() - start) / 1e9);
        }
    }

    private static String ask(DatagramSocket socket, byte[] query) {
        var packet = new DatagramPacket(new byte[DnsQuery.UDP_MAX], DnsQuery.UDP_MAX);
        try {
            socket.send(new DatagramPacket(query, query.length, OURS));
            socket.receive(packet);
        } catch (IOException notYet) {
            return "";
        }
        var answers =
                Objects.requireNonNull(DnsResponse.parse(packet.getData())).sections().answers();
        if (answers.isEmpty()) {
            throw new LabException(EDGE + " returned no address for a service that is stored on its disk");
        }
        return answers.getFirst().value();
    }

    private static List<Measurement> contest(List<DnsPerf> servers, String mode) {
        return inTurns(
                servers,
                each -> each.perCpuSecond(mode, SECONDS),
                (server, rate) ->
                        new Measurement(
                                server + "_" + mode,
                                "%s over %s, queries per CPU second"
                                        .formatted(server, mode.toUpperCase(Locale.ROOT)),
                                Unit.PIECES,
                                rate));
    }

    private static List<Measurement> latencies(List<DnsPerf> servers) {
        return inTurns(
                servers,
                each -> each.p99(RATE, SECONDS),
                (server, p99) ->
                        new Measurement(
                                server + "_p99",
                                "%s, p99 latency at %d queries per second".formatted(server, RATE),
                                Unit.SECONDS,
                                p99));
    }

    /**
     * Measures the DNS servers in turn for several rounds and returns each server's median. The first round only warms up caches and JIT compilers.
     */
    private static List<Measurement> inTurns(
            List<DnsPerf> servers,
            ToDoubleFunction<DnsPerf> turn,
            BiFunction<String, Double, Measurement> figure) {
        var seen = new LinkedHashMap<String, List<Double>>();
        for (int round = 0; round <= ROUNDS; round++) {
            servers.forEach(each ->
                    seen.computeIfAbsent(each.server(), _ -> new ArrayList<>())
                            .add(turn.applyAsDouble(each)));
        }
        return seen.entrySet().stream()
                .map(each ->
                        figure.apply(
                                each.getKey(),
                                ServiceLab.median(
                                        each.getValue().stream()
                                                .skip(1)
                                                .mapToDouble(value -> value))))
                .toList();
    }

    private static DnsPerf rival(Lab lab, Path names, String server, int port, Process process) {
        var netns = lab.netns(EDGE);
        Await.require(
                PATIENCE,
                "DNS server " + server + " did not answer before the timeout",
                () ->
                        !Dig.from(netns, "@169.254.25.10", "-p", "" + port, name(0))
                                .answers()
                                .isEmpty());
        var address = new InetSocketAddress(OURS.getAddress(), port);
        return new DnsPerf(netns, names, server, address, ProcessFiles.of(process.pid()));
    }

    private static Process knot(Lab lab) throws IOException {
        var zone =
                write(
                        lab,
                        "zone",
                        i ->
                                (i == 0 ? "@ 30 SOA ns.dns hostmaster 1 7200 1800 86400 30\n" : "")
                                        + record(i));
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
                        .formatted(
                                write(
                                        lab,
                                        "data",
                                        i -> "local-data: \"%s\"".formatted(record(i)))));
    }

    /**
     * Starts a DNS server in the edge's network namespace. Like every process in the lab's namespaces, it is stopped when the lab is removed.
     */
    private static Process run(Lab lab, String program, String settings) throws IOException {
        var file = Files.writeString(lab.files().resolve(program + ".conf"), settings);
        var log = lab.files().resolve(program + ".log");
        return lab.netns(EDGE).start(log, program, "-c", file.toString());
    }

    private static Path write(Lab lab, String file, IntFunction<String> line) throws IOException {
        return Files.write(
                lab.files().resolve(file),
                IntStream.range(0, CROWD.size()).mapToObj(line).toList());
    }

    private static String name(int service) {
        return "till%d.default.svc.cluster.local.".formatted(service);
    }

    private static String record(int service) {
        return name(service) + " 30 A " + SyntheticServices.clusterIp(service);
    }
}
