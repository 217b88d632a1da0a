// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.socket.LineProtocolClient;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A running lab, by default the demo fabric, with helper methods to manipulate and query it from
 * tests. Not thread-safe.
 */
final class LabUnderTest implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(150);
  private static final int LOG_LINES = 30;

  /** The best path for each pair of edges that share a Community and can connect directly. */
  private static final Map<List<String>, String> BEST_PATHS =
      Map.of(
          List.of("edge1", "edge2"), "lan",
          List.of("edge1", "edge4"), "direct",
          List.of("edge2", "edge4"), "direct",
          List.of("edge3", "edge4"), "direct");

  private final LabLifecycleManager session;
  private Lab lab;
  private final ProgressPrinter progress;
  private final DnsMonitor dnsMonitor;
  private long excusedClearTextPackets;

  private LabUnderTest(LabLifecycleManager session, Lab lab, ProgressPrinter progress) {
    this.session = session;
    this.lab = lab;
    this.progress = progress;
    this.dnsMonitor = new DnsMonitor(lab);
  }

  static LabUnderTest up(String name) {
    return up(name, examples());
  }

  static LabUnderTest up(String name, Path manifests) {
    return up(name, manifests, _ -> {});
  }

  static LabUnderTest up(String name, Path manifests, Consumer<Lab> beforeInstall) {
    var progress = new ProgressPrinter(System.out);
    var session = LabLifecycleManager.of(name, progress).withBeforeInstall(beforeInstall);
    session.down();
    return new LabUnderTest(session, session.up(manifests, (_, _) -> List.of(), TIMEOUT), progress);
  }

  static Path checkout() {
    return Path.of("../..").toAbsolutePath().normalize();
  }

  static Path examples() {
    return checkout().resolve("examples/demo");
  }

  Lab lab() {
    return lab;
  }

  DnsMonitor dnsMonitor() {
    return dnsMonitor;
  }

  /** Reloads the lab after a command has added or removed a host. */
  void reload() {
    lab = lab.reload();
  }

  /** Prints a measurement to the test log. */
  void logMeasurement(String text) {
    progress.print("FIGURE " + text);
  }

  /**
   * Heals all network cuts, applies the demo manifests, and waits until all nodes are healthy and
   * use their best paths.
   */
  void resetAndAwaitStable() {
    lab.healAll();
    for (var file : List.of("communities.yaml", "nodes.yaml")) {
      lab.applyManifests(examples().resolve(file));
    }
    awaitStable();
  }

  void awaitStable() {
    if (!Await.until(TIMEOUT, () -> instabilities().isEmpty())) {
      throw new AssertionError(
          "the lab is not stable after %s: %s".formatted(TIMEOUT, instabilities()));
    }
  }

  /**
   * Returns the unhealthy nodes and the suboptimal paths, or an empty list if the lab is stable.
   */
  List<String> instabilities() {
    var reasons = new ArrayList<String>();
    lab.unhealthyNodes().forEach((node, reason) -> reasons.add(node + ": " + reason));
    BEST_PATHS.forEach((pair, best) -> {
      for (var direction : List.of(pair, pair.reversed())) {
        var path = path(direction.getFirst(), direction.getLast());
        if (!path.equals(best)) {
          reasons.add("the path of %s is %s, expected %s".formatted(direction, path, best));
        }
      }
    });
    return reasons;
  }

  /**
   * Returns the path to a peer as the node reports it, or "none" if the node does not respond or
   * has no tunnel to the peer.
   */
  String path(String node, String peer) {
    var status = lab.status(node);
    var tunnel = status == null ? null : status.tunnel(peer);
    return tunnel == null ? "none" : tunnel.path();
  }

  NodeStatusReply status(String node) {
    return lab.requireStatus(node);
  }

  List<NodeStatusReply> statuses() {
    return lab.topology().nodes().stream().map(node -> status(node.name())).toList();
  }

  /**
   * Returns the operation count and the cause of the last operation for every driver of every node,
   * counted since the node started.
   */
  SortedMap<String, String> operations() {
    var all = new TreeMap<String, String>();
    for (var status : statuses()) {
      status
          .operations()
          .forEach((driver, done) ->
              all.put(
                  status.node() + " " + driver, done.count() + ", last for " + done.lastCause()));
    }
    return all;
  }

  /**
   * Returns {@link #operations} as soon as the duplicate IKE SAs are deleted, which remain for up
   * to 20 s after both ends have initiated a tunnel.
   */
  SortedMap<String, String> settledOperations() {
    Await.require(
        TIMEOUT,
        "duplicate IKE SAs remain",
        () -> statuses().stream().noneMatch(this::hasDuplicateIkeSas));
    return operations();
  }

  private boolean hasDuplicateIkeSas(NodeStatusReply status) {
    var socket = lab.files().resolve("nodes/%s/data/e2e/charon.vici".formatted(status.node()));
    var endToEnd =
        !Files.exists(socket)
            ? List.<String>of()
            : run(status.node(), "swanctl", "--list-sas", "--uri", "unix://" + socket)
                .lines()
                .filter(line -> line.contains(", IKEv2, "))
                .map(line -> line.replaceFirst("-\\w+: #.*", ""))
                .toList();
    return endToEnd.stream().distinct().count() < endToEnd.size()
        || status.tunnels().stream().anyMatch(tunnel -> tunnel.ikeIds().size() > 1);
  }

  /**
   * Waits until all nodes are members of their Akka clusters, so that the cloud node can query
   * them. On an overloaded host, edges join up to two minutes after their tunnels are established.
   */
  void awaitAkkaCluster() {
    if (!Await.until(TIMEOUT, () -> !membersUp().containsValue(0L))) {
      throw new AssertionError(
          "not all Akka cluster members are Up after %s: %s".formatted(TIMEOUT, membersUp()));
    }
  }

  /** Returns, for each node, the number of Akka cluster members that the node sees as Up. */
  SortedMap<String, Long> membersUp() {
    var up = new TreeMap<String, Long>();
    for (var status : statuses()) {
      var members = status.document().get("members");
      up.put(
          status.node(),
          members instanceof List<?> list
              ? list.stream()
                  .filter(entry ->
                      entry instanceof Map<?, ?> member && "Up".equals(member.get("status")))
                  .count()
              : 0L);
    }
    return up;
  }

  /** Starts pinging from the pod of one node to the pod of another node. */
  Pinger ping(String from, String to) {
    return Pinger.start(from + "->" + to, lab.netns(from + "-a"), null, lab.podAddress(to + "-a"));
  }

  /** Starts pinging from the fabric address of one node to the fabric address of another node. */
  Pinger pingFabric(String from, String to) {
    return Pinger.start(from + "=>" + to, lab.netns(from), fabric(from), fabric(to));
  }

  private String fabric(String node) {
    return lab.fabric().member(node).fabricAddress();
  }

  static PingReport stop(Pinger pinger) {
    return Pinger.stop(List.of(pinger)).getFirst();
  }

  /** Stops the pingers and asserts that no ping was lost. */
  void assertNothingLost(List<Pinger> pingers) {
    var reports = Pinger.stop(pingers);
    if (reports.stream().anyMatch(report -> report.lost() > 0)) {
      throw new AssertionError(
          "pings were lost: %s; they were sent 50 ms apart, starting at %s\n%s"
              .formatted(reports, pingers.stream().map(Pinger::startedAt).toList(), diagnostics()));
    }
  }

  /**
   * Describes the lab for a failure message: the host's load, and each node's status, drop counters
   * and last log lines.
   */
  String diagnostics() {
    var snapshot = lab.snapshot();
    var lines = new ArrayList<String>();
    lines.add(
        "lab at %s, load average %.1f"
            .formatted(
                Instant.now(),
                ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage()));
    lines.add(snapshot.table());
    snapshot
        .nodes()
        .forEach((node, status) -> {
          lines.add(
              "%s: filter drops %s, kernel drops %s"
                  .formatted(node, status == null ? "unknown" : status.drops(), kernelDrops(node)));
          var log = log(node).lines().filter(line -> line.contains(" i.s.")).toList();
          log.subList(Math.max(0, log.size() - LOG_LINES), log.size())
              .forEach(line -> lines.add("  %.240s".formatted(line)));
        });
    return String.join("\n", lines);
  }

  /** Returns the kernel's counters of lost packets that are not zero. */
  private List<String> kernelDrops(String node) {
    return lab.netns(node)
        .run("nstat", "--ignore", "--noupdate")
        .out()
        .lines()
        .filter(line -> line.matches("\\w*(Error|Drop|Discard|NoRoute|Filter).*"))
        .map(line -> line.replaceFirst(" +(\\d+).*", "=$1"))
        .toList();
  }

  /**
   * Waits until none of the pingers gets a reply for one second, and returns the time until that
   * second started.
   */
  static Duration awaitUnanswered(List<Pinger> pingers, Duration timeout) {
    long start = System.nanoTime();
    while (System.nanoTime() - start < timeout.toNanos()) {
      long now = System.nanoTime();
      var sent = pingers.stream().map(Pinger::highestSequence).toList();
      if (!Await.within(Duration.ofSeconds(1), () -> anyAnswered(pingers, sent))) {
        return Duration.ofNanos(now - start);
      }
    }
    throw new AssertionError("pings are still answered after " + timeout);
  }

  private static boolean anyAnswered(List<Pinger> pingers, List<Integer> sent) {
    for (int i = 0; i < pingers.size(); i++) {
      // Ignore a ping that was already in flight when the check started.
      if (pingers.get(i).answeredAfter(sent.get(i) + 1)) {
        return true;
      }
    }
    return false;
  }

  /** Waits until every pinger gets a reply to a new ping, and returns the time that this took. */
  static Duration awaitAnswered(List<Pinger> pingers, Duration timeout) {
    long start = System.nanoTime();
    var sent = pingers.stream().map(Pinger::highestSequence).toList();
    var unanswered = new ArrayList<Pinger>();
    boolean answered =
        Await.until(
            timeout,
            () -> {
              unanswered.clear();
              for (int i = 0; i < pingers.size(); i++) {
                if (!pingers.get(i).answeredAfter(sent.get(i))) {
                  unanswered.add(pingers.get(i));
                }
              }
              return unanswered.isEmpty();
            });
    if (!answered) {
      throw new AssertionError("pings are still unanswered after " + timeout + ": " + unanswered);
    }
    return Duration.ofNanos(System.nanoTime() - start);
  }

  /**
   * Runs a command on a node or in a pod and returns its output. Fails the test if the command
   * fails.
   */
  String run(String namespace, String... command) {
    var result = ProcessRunner.run(lab.netns(namespace).command(List.of(command)), "");
    if (result.code() != 0) {
      throw new AssertionError(String.join(" ", command) + ": " + result.err());
    }
    return result.out();
  }

  /** Sends a request line to the node's Unix socket and returns the response. */
  String query(String node, String line) throws IOException {
    var client = new LineProtocolClient(data(node).resolve("node.sock"), TIMEOUT);
    return new String(client.request(line), StandardCharsets.UTF_8);
  }

  /**
   * Returns the process of one of a node's IKE daemons, such as {@code charon} or {@code direct}.
   */
  ProcessHandle daemon(String node, String name) throws IOException {
    var pid = Files.readString(data(node).resolve(name).resolve("charon.pid")).strip();
    return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
  }

  /** Returns whether a new process has replaced the node's IKE daemon that died. */
  boolean isReplaced(ProcessHandle dead, String node, String name) {
    try {
      var now = daemon(node, name);
      return now.isAlive() && now.pid() != dead.pid();
    } catch (IOException | NoSuchElementException | NumberFormatException notYet) {
      return false;
    }
  }

  Path data(String node) {
    return lab.files().resolve("nodes").resolve(node).resolve("data");
  }

  String log(String node) {
    return String.join("\n", lab.process(node).logTail(Integer.MAX_VALUE));
  }

  /** Returns the number of cleartext packets that have not been excused. */
  long clearTextPackets() {
    return ClearTextCounters.total(lab.counters().read()) - excusedClearTextPackets;
  }

  /** Excuses the cleartext packets counted so far, which a test has caused on purpose. */
  void excuseClearText() {
    excusedClearTextPackets += clearTextPackets();
  }

  void assertNoClearText() {
    long packets = clearTextPackets();
    if (packets != 0) {
      throw new AssertionError(
          "%d new cleartext packets; totals: %s".formatted(packets, lab.counters().read()));
    }
  }

  /** Returns the warnings and errors that the nodes have logged since the lab started. */
  List<String> loggedWarnings() {
    return lab().topology().nodes().stream()
        .flatMap(node ->
            lab().process(node.name()).logTail(Integer.MAX_VALUE).stream()
                .filter(line -> line.matches("(\\S+ |\\[)(WARN|ERROR).*"))
                .map(line -> node.name() + ": " + line))
        .toList();
  }

  @Override
  public void close() {
    try {
      logMeasurement("%d DNS responses, all correct".formatted(dnsMonitor.stop()));
    } finally {
      session.down();
    }
  }
}
