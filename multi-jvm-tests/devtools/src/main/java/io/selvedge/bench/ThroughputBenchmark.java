// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Compares userspace tunnels between two pods in alternating rounds. The hosts of every candidate
 * are on the same LAN bridge, including the connector of the relayed path. Each ratio is calculated
 * within a round, so that changes in the host's speed cancel out.
 *
 * <p>The cost of Selvedge's rules is measured by copying them to two hosts without a tunnel, whose
 * own variation would hide it. A build without the ESP plugin runs libipsec as its userspace
 * backend, and the candidates that need the plugin are omitted.
 */
record ThroughputBenchmark(Path manifests, Path wireguard, ProgressPrinter progress)
    implements Benchmark {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int ROUNDS = 7;
  private static final int INTERLEAVED_FLOWS = 32;

  /** A way to connect two pods. The suffix completes the names of its measurements. */
  enum Candidate {
    SELVEDGE("", "Selvedge"),
    RELAYED("Relayed", "Selvedge, relayed"),
    LIBIPSEC("Libipsec", "Selvedge with libipsec"),
    NEBULA("Nebula", "Nebula"),
    WIREGUARD("Wireguard", "wireguard-go"),
    PLAIN("Plain", "no tunnel"),
    RULES("RulesOnly", "no tunnel, with Selvedge's rules"),
    TWO_TUNNELS("TwoTunnels", "ESP plugin without rules, 2 tunnels"),
    MANY_TUNNELS("ManyTunnels", "ESP plugin without rules, 2,000 tunnels");

    private final String suffix;
    private final String label;

    Candidate(String suffix, String label) {
      this.suffix = suffix;
      this.label = label;
    }

    boolean measuresBulk() {
      return compareTo(WIREGUARD) <= 0;
    }
  }

  /** The quotient of two measurements, which is omitted if either is missing. */
  private record Ratio(String name, String label, String dividend, String divisor) {
    Optional<BenchmarkMeasurement> of(Map<String, Double> values) {
      var above = values.get(dividend);
      var below = values.get(divisor);
      return above == null || below == null
          ? Optional.empty()
          : Optional.of(new BenchmarkMeasurement(name, label, Unit.RATIO, above / below));
    }
  }

  /** The path between the pods of two edges, as their status must report it. */
  private record LabPath(String from, String to, String path, String esp, List<String> nodes) {
    PodTrafficGenerator traffic(Lab lab) {
      return new PodTrafficGenerator(
          lab.netns(from + "-a"),
          lab.netns(to + "-a"),
          lab.podAddress(to + "-a"),
          nodes.stream().map(lab::netns).toList());
    }

    boolean isEffective(Lab lab) {
      return nodes.stream().allMatch(node -> usesBackend(lab, node, esp))
          && usesPath(lab, from, to)
          && usesPath(lab, to, from);
    }

    private boolean usesPath(Lab lab, String node, String peer) {
      var tunnel = lab.requireStatus(node).tunnel(peer);
      return tunnel != null && tunnel.path().equals(path) && tunnel.health().equals("healthy");
    }
  }

  @Override
  public List<BenchmarkMeasurement> measure(GitCheckout build) {
    progress.print("starting the lab");
    return build.measureLab(manifests, progress, lab -> measure(build, lab));
  }

  private List<BenchmarkMeasurement> measure(GitCheckout build, Lab lab) throws IOException {
    boolean hasPlugin = Files.isDirectory(build.file("node-runtime/esp-plugin"));
    var paths = new LinkedHashMap<Candidate, LabPath>();
    paths.put(
        Candidate.SELVEDGE,
        new LabPath("edge1", "edge2", "lan", "userspace", List.of("edge1", "edge2")));
    paths.put(
        Candidate.RELAYED,
        new LabPath("edge1", "edge5", "relay", "userspace", List.of("edge1", "cloud1", "edge5")));
    if (hasPlugin) {
      paths.put(
          Candidate.LIBIPSEC,
          new LabPath("edge3", "edge4", "lan", "libipsec", List.of("edge3", "edge4")));
    }
    var candidates = new LinkedHashMap<Candidate, PodTrafficGenerator>();
    var lan = lab.netns("box-plant");
    isolatePort(lan, lab.netns("edge1"));
    isolatePort(lan, lab.netns("edge5"));
    for (var each : paths.entrySet()) {
      for (var node : each.getValue().nodes()) {
        selectBackend(build, lab, node, each.getValue().esp());
      }
      candidates.put(each.getKey(), each.getValue().traffic(lab));
    }
    paths.values().forEach(path -> await(lab, path));

    progress.print("starting the other candidates");
    lan.nft("flush ruleset"); // The lab's counters would add to the cost of every packet.
    candidates.put(Candidate.NEBULA, new BaselineHostPair(lab, lan, 1).nebula());
    candidates.put(Candidate.WIREGUARD, new BaselineHostPair(lab, lan, 2).wireguard(wireguard));
    candidates.put(Candidate.PLAIN, new BaselineHostPair(lab, lan, 3).plain());
    candidates.put(Candidate.RULES, new BaselineHostPair(lab, lan, 4).plainWithRules(lab));
    if (hasPlugin) {
      var plugin = build.file("target/dist/libstrongswan-selvedge-esp.so");
      candidates.put(Candidate.TWO_TUNNELS, new BaselineHostPair(lab, lan, 5).plugin(plugin, 2));
      candidates.put(
          Candidate.MANY_TUNNELS, new BaselineHostPair(lab, lan, 6).plugin(plugin, 2_000));
    }
    for (var link :
        lan.runOrThrow("ip", "-brief", "link", "show", "type", "veth").lines().toList()) {
      splitBatches(lan, link.substring(0, link.indexOf('@')));
    }
    for (var traffic : candidates.values()) {
      traffic.hosts().forEach(host -> splitBatches(host, "eth0"));
      traffic.receiver().runOrThrow("iperf3", "--server", "--daemon");
      var _ = traffic.cpuSecondsPerMillionPackets(1); // warms up
    }

    var rounds = new ArrayList<List<BenchmarkMeasurement>>();
    for (int round = 1; round <= ROUNDS; round++) {
      var bulk = new LinkedHashMap<Candidate, PodTrafficGenerator.Bulk>();
      var packets = new LinkedHashMap<Candidate, Double>();
      var interleaved = new LinkedHashMap<Candidate, Double>();
      for (var each : candidates.entrySet()) {
        var path = paths.get(each.getKey());
        if (path != null) {
          await(lab, path);
        }
        packets.put(each.getKey(), each.getValue().cpuSecondsPerMillionPackets(1));
        if (each.getKey().measuresBulk()) {
          interleaved.put(
              each.getKey(), each.getValue().cpuSecondsPerMillionPackets(INTERLEAVED_FLOWS));
          bulk.put(each.getKey(), each.getValue().bulk(lab.files().resolve("ping.log")));
        }
        if (path != null && !path.isEffective(lab)) {
          throw new LabException("the traffic left " + path + " during the measurement");
        }
      }
      var measurements = measurements(bulk, packets, interleaved);
      progress.print(
          "measurement %d of %d: %s"
              .formatted(
                  round,
                  ROUNDS,
                  measurements.stream()
                      .filter(each -> each.unit() == Unit.RATIO)
                      .map(each -> each.name() + " " + each.text())
                      .toList()));
      rounds.add(measurements);
    }
    return new MeasurementSeries(GitCheckout.LAB, rounds).medians();
  }

  /**
   * Returns the measurements of one round.
   *
   * @param packets the CPU seconds for a million small packets in bursts of one flow
   * @param interleaved the same for packets of many flows, which no tunnel can coalesce
   */
  static List<BenchmarkMeasurement> measurements(
      Map<Candidate, PodTrafficGenerator.Bulk> bulk,
      Map<Candidate, Double> packets,
      Map<Candidate, Double> interleaved) {
    var all = new ArrayList<BenchmarkMeasurement>();
    bulk.forEach((of, result) ->
        all.add(
            value("cpuPerGiB", "CPU time per GiB", of, Unit.SECONDS, result.cpuSecondsPerGiB())));
    packets.forEach((of, seconds) ->
        all.add(
            value(
                "cpuPerMillionPackets",
                "CPU time per million packets in bursts",
                of,
                Unit.SECONDS,
                seconds)));
    interleaved.forEach((of, seconds) ->
        all.add(
            value(
                "cpuPerMillionInterleavedPackets",
                "CPU time per million interleaved packets",
                of,
                Unit.SECONDS,
                seconds)));
    bulk.forEach((of, result) ->
        all.add(
            value(
                "bytesPerSecond",
                "throughput per second",
                of,
                Unit.BYTES,
                result.bytesPerSecond())));
    bulk.forEach((of, result) ->
        all.add(
            value(
                "loadedRoundTrip",
                "round trip under load",
                of,
                Unit.LATENCY_MILLIS,
                result.roundTripMillis())));
    var values =
        all.stream()
            .collect(Collectors.toMap(BenchmarkMeasurement::name, BenchmarkMeasurement::value));
    var ratios = new ArrayList<Ratio>();
    for (var other : List.of(Candidate.WIREGUARD, Candidate.LIBIPSEC, Candidate.NEBULA)) {
      ratios.add(
          new Ratio(
              "cpuPerGiBRatioTo" + other.suffix,
              "CPU time per GiB, ratio to " + other.label,
              "cpuPerGiB",
              "cpuPerGiB" + other.suffix));
    }
    ratios.add(
        new Ratio(
            "cpuPerGiBRatioOfRelayed",
            "CPU time per GiB, ratio of relayed to direct",
            "cpuPerGiBRelayed",
            "cpuPerGiB"));
    ratios.add(
        new Ratio(
            "cpuPerPacketRatioToWireguard",
            "CPU time per packet in bursts, ratio to wireguard-go",
            "cpuPerMillionPackets",
            "cpuPerMillionPacketsWireguard"));
    ratios.add(
        new Ratio(
            "cpuPerInterleavedPacketRatioToWireguard",
            "CPU time per interleaved packet, ratio to wireguard-go",
            "cpuPerMillionInterleavedPackets",
            "cpuPerMillionInterleavedPacketsWireguard"));
    ratios.add(
        new Ratio(
            "cpuPerPacketRatioOfManyTunnels",
            "CPU time per packet, ratio of 2,000 tunnels to 2",
            "cpuPerMillionPacketsManyTunnels",
            "cpuPerMillionPacketsTwoTunnels"));
    ratios.forEach(ratio -> ratio.of(values).ifPresent(all::add));
    double plain = Objects.requireNonNull(packets.get(Candidate.PLAIN));
    double rules = Objects.requireNonNull(packets.get(Candidate.RULES)) - plain;
    all.add(
        new BenchmarkMeasurement(
            "rulesCpuPerMillionPackets",
            "CPU time of one node's rules per million packets",
            Unit.SECONDS,
            rules / 2));
    all.add(
        new BenchmarkMeasurement(
            "rulesCpuRatioToPlain",
            "CPU time of the rules, ratio to no tunnel",
            Unit.RATIO,
            rules / plain));
    return all;
  }

  private static BenchmarkMeasurement value(
      String name, String label, Candidate of, Unit unit, double value) {
    return new BenchmarkMeasurement(name + of.suffix, label + ": " + of.label, unit, value);
  }

  /**
   * Stops a host from reaching the other isolated hosts on a bridge, at no cost for each packet.
   */
  private static void isolatePort(Netns lan, Netns host) {
    var index = host.runOrThrow("cat", "/sys/class/net/eth0/iflink").strip() + ": ";
    var link =
        lan.runOrThrow("ip", "-oneline", "link")
            .lines()
            .filter(line -> line.startsWith(index))
            .findFirst()
            .orElseThrow();
    var port = link.substring(index.length(), link.indexOf('@'));
    lan.ip(List.of("link set dev %s type bridge_slave isolated on".formatted(port)));
  }

  /** Restarts a node with the given value of {@code ipsec.backend}, unless it uses that backend. */
  private static void selectBackend(GitCheckout build, Lab lab, String node, String esp)
      throws IOException {
    var config = lab.files().resolve("nodes", node, "node.conf");
    var text = Files.readString(config);
    if (text.contains("backend = auto") && !usesBackend(lab, node, esp)) {
      lab.process(node).kill();
      Files.writeString(config, text.replace("backend = auto", "backend = " + esp));
      build.lab("start", node);
    }
  }

  private static boolean usesBackend(Lab lab, String node, String esp) {
    return esp.equals(lab.requireStatus(node).document().get("esp"));
  }

  private static void await(Lab lab, LabPath path) {
    Await.require(
        TIMEOUT, "the status of the nodes does not show " + path, () -> path.isEffective(lab));
  }

  /**
   * Makes a veth send single packets and merge received ones, as a network card does. By default,
   * it passes a whole batch to its peer as one packet.
   */
  private static void splitBatches(Netns netns, String device) {
    netns.runOrThrow(
        "ethtool",
        "-K",
        device,
        "tso",
        "off",
        "tx-udp-segmentation",
        "off",
        "tx-gso-list",
        "off",
        "gro",
        "on");
  }
}
