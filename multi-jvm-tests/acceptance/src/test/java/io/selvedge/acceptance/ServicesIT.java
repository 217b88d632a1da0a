// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.disk.AtomicFile;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.lab.ServiceManifest;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests Services and their DNS names as applications see them, on real nodes, first with the cloud
 * reachable and then without it. Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class ServicesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern API_OUTDATED =
      Pattern.compile("not yet according to the Kubernetes API|API is not up to date");
  private static final String TILL_IP = "10.96.0.10";
  private static final String DESK_IP = "10.96.0.11";
  private static final String APART_IP = "10.96.0.12";

  /** Longer than both attempts of a resolver, so that retries alone cannot hide the outage. */
  private static final Duration AGENT_DOWNTIME = Duration.ofSeconds(12);

  private static final String DNS_GAP = "did not serve DNS for up to";
  private static final String TILLS_NAME = "tills.default.svc.global";
  private static final String DESKS_NAME = "desks.default.svc.cluster.local";

  @TempDir private Path directory = Path.of("");

  private static LabUnderTest fabric;

  @BeforeAll
  static void up() {
    fabric = LabUnderTest.up("services");
    var lab = fabric.lab();
    new ServiceManifest(
            "till",
            TILL_IP,
            "selvedge.io/nearest: 'node,site,all'",
            "",
            List.of("edge2-a", "edge3-a", "cloud1-a"))
        .apply(lab);
    new ServiceManifest("desk", DESK_IP, "", "", List.of("edge2-a")).apply(lab);
    new ServiceManifest("apart", APART_IP, "", "", List.of("edge3-a")).apply(lab);
    new ServiceManifest("tills", "None", "", "", List.of("edge2-a", "edge3-a", "cloud1-a"))
        .apply(lab);
    new ServiceManifest("desks", "None", "", "", List.of("edge2-a")).apply(lab);
    fabric.resetAndAwaitStable();
    for (var pod : List.of("edge1-a", "edge2-a", "edge3-a", "edge4-a")) {
      await()
          .atMost(TIMEOUT)
          .until(() ->
              DigResult.query(lab.netns(pod), "+search", "desk").values().equals(List.of(DESK_IP)));
    }
    fabric.dnsMonitor().expect("desk.default.svc.cluster.local", DESK_IP);
    fabric.awaitAkkaCluster();
  }

  @AfterAll
  static void down() {
    try (var lab = fabric) {
      assertThat(lab.clearTextPackets()).as("cleartext packets during all tests").isZero();
    }
  }

  @Test
  @Order(1)
  void selectsNearestAllowedEndpointAndExplainsChoice() throws IOException, InterruptedException {
    assertServedBy("edge1-a", TILL_IP, "edge2-a");
    assertServedBy("edge1", TILL_IP, "edge2-a");
    assertServedBy("edge2-a", TILL_IP, "edge2-a");
    assertServedBy("edge3-a", TILL_IP, "edge3-a");
    assertServedBy("cloud1", DESK_IP, "edge2-a");
    assertServedBy("edge4-a", APART_IP, "edge3-a");
    assertServedBy("edge1-a", APART_IP, ServiceConnectionTester.REFUSED);

    assertThat(selvedge(0, "service", "till", "--from", "edge1"))
        .contains("uses the nearest endpoints, which are in the same site")
        .containsPattern("edge2-a +edge2 +\\S+ +chosen")
        .doesNotContain("edge3-a")
        .containsPattern("cloud1-a .* (not-nearest|far)");
    var cloud = "--config=" + fabric.lab().files().resolve("nodes/cloud1/node.conf");
    assertThat(selvedge(0, "service", "till", "--from", "edge1", cloud))
        .containsPattern("edge3-a .* not-allowed +its node shares no Community");
    assertThat(
            selvedge(
                1, "service", "apart", "--from", fabric.lab().podAddress("edge1-a"), "-o", "json"))
        .contains("\"refused\"");
  }

  @Test
  @Order(1)
  void listsNearestEndpointFirstAndExplainsAndLogsQuery() throws IOException, InterruptedException {
    assertResolvesTo("edge1-a", TILLS_NAME, "edge2-a", "cloud1-a");
    assertResolvesTo("edge3-a", TILLS_NAME, "edge3-a", "cloud1-a");

    assertThat(selvedge(0, "resolve", TILLS_NAME, "--from", fabric.lab().podAddress("edge1-a")))
        .contains("from edge1: NOERROR", "nearest first")
        .containsPattern("edge2-a +edge2 +\\S+ +included +ready; in the same site")
        .doesNotContain("edge3-a");
    assertThat(selvedge(0, "resolve", "desk", "--from", "edge1"))
        .contains("desk.default.svc.cluster.local. A", DESK_IP);
    assertThat(selvedge(1, "resolve", "example.org", "--from", "edge1"))
        .contains("SERVFAIL", "no upstream DNS server is configured");
    assertThat(fabric.query("edge1", "metrics"))
        .containsPattern("dns_responses_total\\{origin=\"zone\",rcode=\"NOERROR\"} [1-9]");
    var log =
        ForkedSelvedge.start(
            directory.resolve("log"),
            "dns-log",
            "--seconds",
            "3",
            "--socket",
            fabric.lab().files().resolve("nodes/edge1/data/node.sock").toString());
    while (log.process().isAlive()) {
      DigResult.query(fabric.lab().netns("edge1-a"), TILLS_NAME);
    }
    assertThat(log.readOutput())
        .containsPattern(
            fabric.lab().podAddress("edge1-a") + " +UDP +NOERROR +zone +A +" + TILLS_NAME);
  }

  @Test
  @Order(1)
  void reportsServiceSettingsThatAreNotServed() throws IOException, InterruptedException {
    var manifest =
        new ServiceManifest(
                "odd",
                "10.96.0.13",
                "selvedge.io/nearest: node",
                "type: NodePort",
                List.of("edge2-a"))
            .text(fabric.lab())
            .replace(
                "{ port: 80,", "{ name: lost, port: 81 }, { name: web, nodePort: 4500, port: 80,")
            .replace("name: ''", "name: web");
    AtomicFile.write(fabric.lab().intentDirectory().resolve("odd.yaml"), manifest);
    assertServedBy("edge2-a", "10.96.0.13", "edge2-a");

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(selvedge(1, "service", "odd", "--from", "edge1"))
                .contains(
                    "outside the widest scope that selvedge.io/nearest allows",
                    "nodePort 4500 is not served",
                    "no EndpointSlice has a port named 'lost'"));
  }

  @Test
  @Order(2)
  void keepsRulesOnRestartReportsKubeProxyAndFixesDrift() throws IOException, InterruptedException {
    var node = fabric.lab().process("edge1");
    node.kill();
    assertServedBy("edge1-a", TILL_IP, "edge2-a");
    fabric.run("edge1", "nft", "add table ip kube-proxy");
    node.start();
    fabric.awaitStable();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(selvedge(1, "service", "apart", "--from", "edge1"))
                .contains("is left to kube-proxy", "nftables, table kube-proxy"));
    fabric.run("edge1", "nft", "delete table ip kube-proxy");
    assertThat(fabric.operations().get("edge1 services")).startsWith("0,");

    fabric.run("edge1", "nft", "flush table inet selvedge-services");
    assertServedBy("edge1-a", TILL_IP, "edge2-a");
    await()
        .untilAsserted(() ->
            assertThat(fabric.operations().get("edge1 services"))
                .contains(DriverOperationCounter.DRIFT_PREFIX));
  }

  @Test
  @Order(2)
  void answersDnsWhileAgentIsReplacedAndReportsGapAfterCrash()
      throws IOException, InterruptedException {
    var agent = fabric.lab().process("edge1");

    measureDnsDuring("SIGTERM", () -> replaceAgent("-TERM"));
    assertThat(fabric.query("edge1", "metrics")).contains("selvedge_dns_gap_seconds 0");

    // An agent that is killed before its first heartbeat has no gap to report.
    await()
        .atMost(TIMEOUT)
        .until(() ->
            fabric
                .run("edge1", "nft", "list ruleset")
                .matches("(?s).*set serving \\{[^}]* expires .*"));
    measureDnsDuring("SIGKILL", () -> replaceAgent("-KILL"));
    // A node is healthy before its DNS server starts, which ends the gap.
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          assertThat(fabric.query("edge1", "metrics"))
              .containsPattern("selvedge_dns_gap_seconds [1-9]\\d");
          assertThat(fabric.log("edge1")).contains(DNS_GAP);
        });
    fabric.awaitAkkaCluster();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          assertThat(selvedge(0, "doctor")).contains("- edge1: dns-gap: ", DNS_GAP);
          assertThat(selvedge(0, "history", "edge1")).contains(DNS_GAP);
        });

    var pid = Long.toString(agent.pid().orElseThrow());
    measureDnsDuring(
        "SIGSTOP",
        () -> {
          fabric.run("edge1", "kill", "-STOP", pid);
          awaitDowntime();
          fabric.run("edge1", "kill", "-CONT", pid);
        });
    fabric.awaitAkkaCluster();
  }

  private static void replaceAgent(String signal) {
    var agent = fabric.lab().process("edge1");
    fabric.run("edge1", "kill", signal, Long.toString(agent.pid().orElseThrow()));
    await().atMost(TIMEOUT).until(() -> agent.pid().isEmpty());
    awaitDowntime();
    agent.start();
  }

  private static void awaitDowntime() {
    await().pollDelay(AGENT_DOWNTIME).atMost(TIMEOUT).until(() -> true);
  }

  private static void measureDnsDuring(String name, Runnable outage) {
    var pod = fabric.lab().netns("edge1-a");
    try (var meter = new DnsGapMeter(pod, "desk.default.svc.cluster.local", DESK_IP)) {
      outage.run();
      fabric.awaitStable();
      var result = meter.stop();
      fabric.logMeasurement("agent down after %s: %s".formatted(name, result));
      assertThat(result.lookups()).isPositive();
      assertThat(result.failed()).as(result.toString()).isZero();
    }
  }

  @Test
  @Order(3)
  void removesUnreachableEndpointAndRestoresItOnRecovery() {
    var before = fabric.run("edge1", "nft", "list map inet selvedge-services to_tcp4");
    fabric.lab().cut(NetworkPartition.of("edge2", null));
    await()
        .atMost(TIMEOUT)
        .until(() ->
            !Objects.requireNonNull(fabric.status("edge1").tunnel("edge2"))
                .health()
                .equals("healthy"));
    long detected = System.nanoTime();
    await()
        .atMost(TIMEOUT)
        .until(() ->
            !fabric.run("edge1", "nft", "list map inet selvedge-services to_tcp4").equals(before));
    fabric.logMeasurement(
        ("unreachable endpoint removed %.1f s after the failed probe" + " (guarantee: 3 s)")
            .formatted((System.nanoTime() - detected) / 1e9));
    assertThat(call("edge1-a", TILL_IP).responders(5)).containsExactly("cloud1-a");
    assertServedBy("edge1-a", DESK_IP, ServiceConnectionTester.REFUSED);
    assertResolvesTo("edge1-a", TILLS_NAME, "cloud1-a", "edge2-a");

    fabric.resetAndAwaitStable();
    assertServedBy("edge1-a", TILL_IP, "edge2-a");
  }

  /** Covers the problems reported in OpenYurt issues 2809 and 2810. */
  @Test
  @Order(4)
  void routesClusterIpsToNewPodAddressesAfterOfflineReboot() {
    var lab = fabric.lab();
    lab.cut(NetworkPartition.of("plant-a", null));
    var address = lab.podAddress("edge2-a");
    var unchangedAddresses = List.of(lab.podAddress("edge1-a"), lab.podAddress("edge1-b"));
    Stream.of("edge1", "edge2").forEach(lab.faultInjector()::powerOff);

    long start = System.nanoTime();
    lab.faultInjector().powerOn("edge1", false);
    lab.faultInjector().powerOn("edge2", true);
    assertServedBy("edge1-a", DESK_IP, "edge2-a");
    assertResolvesTo("edge1-a", DESKS_NAME, "edge2-a");
    fabric.logMeasurement(
        "ClusterIP and DNS name are correct %.1f s after power returned to the site"
            .formatted((System.nanoTime() - start) / 1e9));

    assertThat(lab.podAddress("edge2-a")).isNotEqualTo(address);
    assertThat(List.of(lab.podAddress("edge1-a"), lab.podAddress("edge1-b")))
        .isEqualTo(unchangedAddresses);
    assertServedBy("edge2-a", TILL_IP, "edge2-a");
    fabric.run("edge1", "ip", "route", "del", "default");
    assertServedBy("edge1", TILL_IP, "edge2-a");
    fabric.run("edge1", "ip", "route", "add", "default", "via", "192.168.50.1");
  }

  @Test
  @Order(5)
  void followsPodMovedOfflineAndResyncsWithApiWithoutGap()
      throws IOException, InterruptedException {
    fabric.lab().cut(NetworkPartition.of("plant-a", null));
    fabric.lab().faultInjector().restart("edge2-a", "edge1", false);
    fabric.reload();
    assertServedBy("edge2", DESK_IP, "edge2-a");
    assertResolvesTo("edge1-a", DESKS_NAME, "edge2-a");
    assertServedBy("edge1-a", DESK_IP, "edge2-a");

    var call = call("edge1-a", DESK_IP);
    var responders = new ConcurrentSkipListSet<String>();
    var done = new AtomicBoolean();
    var caller =
        Thread.ofPlatform()
            .start(() -> {
              while (!done.get()) {
                responders.add(call.onceOrReason());
              }
            });
    try {
      fabric.resetAndAwaitStable();
      assertThat(selvedge(0, "service", "desk", "--from", "edge1"))
          .contains(
              "ready according to its node, but not yet according to the Kubernetes API",
              "its node no longer runs this pod");
      new ServiceManifest("desk", DESK_IP, "", "", List.of("edge2-a")).apply(fabric.lab());
      await()
          .atMost(TIMEOUT)
          .until(() ->
              !API_OUTDATED.matcher(selvedge(0, "service", "desk", "--from", "edge1")).find());
    } finally {
      done.set(true);
      caller.join();
    }
    assertThat(responders)
        .as(() -> fabric.diagnostics() + unansweredConnections())
        .containsExactly("edge2-a");
  }

  /** Shows to which backend each lost SYN was sent, and whether its TCP stack dropped it. */
  private static String unansweredConnections() {
    return fabric
            .lab()
            .netns("edge1")
            .run("conntrack", "-L", "-p", "tcp", "--state", "SYN_SENT")
            .out()
        + fabric.lab().netns("edge2-a").run("nstat", "--ignore", "--noupdate").out();
  }

  private static ServiceConnectionTester call(String from, String address) {
    return new ServiceConnectionTester(fabric.lab().netns(from), address, 80);
  }

  /** Waits until the name resolves to the addresses of the given pods, in the given order. */
  private static void assertResolvesTo(String from, String name, String... pods) {
    var addresses = Stream.of(pods).map(fabric.lab()::podAddress).toList();
    await(from + " resolves " + name)
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(DigResult.query(fabric.lab().netns(from), name).values())
                .isEqualTo(addresses));
  }

  /** Waits until calls to the address reach the given pod, first once and then consistently. */
  private static void assertServedBy(String from, String address, String pod) {
    await(from + " calls " + address)
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(call(from, address).once()).isEqualTo(pod));
    await(from + " calls " + address)
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(call(from, address).responders(8)).containsExactly(pod));
  }

  private String selvedge(int code, String... command) throws IOException, InterruptedException {
    boolean hasConfig = command[command.length - 1].startsWith("--config=");
    var arguments =
        Stream.concat(
            Stream.of(command), hasConfig ? Stream.of() : Stream.of("--lab", fabric.lab().name()));
    var forked =
        ForkedSelvedge.start(directory.resolve("output"), arguments.toArray(String[]::new));
    assertThat(forked.process().waitFor()).as(forked.readOutput()).isEqualTo(code);
    return forked.readOutput();
  }
}
