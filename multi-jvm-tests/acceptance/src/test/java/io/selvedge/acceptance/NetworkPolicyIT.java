// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.acceptance.PodConnection.Outcome;
import io.selvedge.lab.Await;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabTopology;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ServiceManifest;
import io.selvedge.lab.UdpTrafficGenerator;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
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
 * Tests network policies as pods see them, in the dual-stack network of the demo. The pod {@code
 * db} runs on edge1. Its clients run on the same node (1), on its LAN (2), outside its Communities
 * (3), across the WAN (4) and in the cloud (0). Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class NetworkPolicyIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(1);
  private static final String FILE = "policies.yaml";
  private static final String DB_SERVICE = "10.96.0.10";
  private static final String WEB_SERVICE = "10.96.0.11";
  private static final int PORT = 9000;

  private static final String WEB = "{ podSelector: { matchLabels: { app: web } } }";
  private static final String DB = "{ podSelector: { matchLabels: { app: db } } }";
  private static final String DENY_ALL =
      policy("deny-all", "podSelector: {}, policyTypes: [Ingress]");
  private static final String WEB_TO_DB = DENY_ALL + toDb("web-to-db", "{ from: [" + WEB + "] }");

  @TempDir private static Path directory = Path.of("");

  private static LabUnderTest fabric;

  @BeforeAll
  static void up() throws IOException {
    var manifests = Files.createTempDirectory(directory, "manifests");
    var examples = LabUnderTest.examples();
    Files.copy(
        Path.of("src/test/resources/network-policy/lab.yaml"), manifests.resolve("lab.yaml"));
    Files.copy(examples.resolve("communities.yaml"), manifests.resolve("communities.yaml"));
    Files.copy(
        examples.resolveSibling("network-policy/namespaces.yaml"),
        manifests.resolve("namespaces.yaml"));
    Files.writeString(manifests.resolve("fabric.yaml"), fabricManifest(true));
    Files.writeString(
        manifests.resolve("nodes.yaml"),
        Files.readString(examples.resolve("nodes.yaml"))
            .replaceAll("10\\.244\\.([1-4])\\.0/24", "$0, 'fd00:244:0:$1::/64'"));
    fabric = LabUnderTest.up("policies", manifests);
    new ServiceManifest("db", DB_SERVICE, "", "", List.of("db")).apply(lab());
    new ServiceManifest("web", WEB_SERVICE, "", "", List.of("web2")).apply(lab());
    fabric.awaitStable();
  }

  private static String fabricManifest(boolean enforce) throws IOException {
    return Files.readString(LabUnderTest.examples().resolve("fabric.yaml"))
            .replace("[10.244.0.0/16]", "[10.244.0.0/16, 'fd00:244::/48']")
        + (enforce ? "" : "  networkPolicy: { enabled: false }\n");
  }

  @AfterAll
  static void down() {
    try (var lab = fabric) {
      assertThat(lab.clearTextPackets()).as("cleartext packets during all tests").isZero();
    }
  }

  @Test
  @Order(1)
  void allowsByLabelOnEveryPath() {
    expect("job1>db job2>db job4>db job0>db job2>db/v6 ops2>db", "");

    apply(WEB_TO_DB);

    expect(
        "web1>db web2>db web4>db web0>db web1>db/v6 web2>db/v6 web4>db/v6 web2>db/udp",
        "job1>db job2>db job4>db job0>db job1>db/v6 job2>db/v6 job4>db/v6 job2>db/udp");
    expect("edge1>db db>db db>ops2", "ops2>db edge2>db db>web1 db>web0 web2>web0");
    var service = DB_SERVICE + ":80";
    expect(
        "web1>S web2>S web0>S db>S".replace("S", service),
        "job1>S job2>S job0>S".replace("S", service));
    assertThat(PodConnection.parse("web3>db").attempt(lab()))
        .as("a pod whose node shares no Community with the server's node")
        .isNotEqualTo(Outcome.ANSWERED);

    lab().cut(NetworkPartition.of("edge1", "edge4"));
    await().atMost(TIMEOUT).until(() -> fabric.path("edge4", "edge1").equals("relay"));
    expect("web4>db web4>db/v6", "job4>db job4>db/v6");
    lab().healAll();
  }

  @Test
  @Order(2)
  void matchesPortsNamespacesAndAddressBlocks() {
    apply(
        toDb(
            "ports",
            """
            { from: [%s], ports: [{ port: query }] },
            { from: [{ podSelector: { matchLabels: { app: job } } }],
              ports: [{ port: echo, protocol: UDP }, { port: 8081, endPort: 8090 }, { port: 8080, protocol: SCTP }] },
            { from: [{ namespaceSelector: { matchLabels: { team: ops } } }] }
            """
                .formatted(WEB)));
    expect(
        "web2>db web2>db/v6 job2>db/udp job1>db/udp/v6 ops2>db ops2>db/udp",
        "web2>db/udp web2>db:8081 job2>db job2>db:8091");
    // Nothing listens on these ports, so a reset shows that the policy passed the packet.
    expect(Map.of(Outcome.REJECTED, "job2>db:8081 job2>db:8090"));

    var excepted = lab().podAddresses("job2");
    apply(
        toDb(
            "blocks",
            """
            { from: [{ ipBlock: { cidr: 10.244.2.0/24, except: [%s/32] } },
                     { ipBlock: { cidr: 'fd00:244:0:2::/64', except: ['%s/128'] } }] }
            """
                .formatted(excepted.getFirst(), excepted.getLast())));
    expect("web2>db web2>db/v6 ops2>db", "job2>db job2>db/v6 web1>db web1>db/v6");
  }

  @Test
  @Order(3)
  void restrictsEgressButNotTheDnsServerOfTheNode() {
    apply(
        policy(
            "egress",
            """
            podSelector: { matchLabels: { app: job } }, policyTypes: [Egress],
            egress: [{ to: [%s] }, { to: [%s], ports: [{ port: echo, protocol: UDP }] }]
            """
                .formatted(WEB, DB)));

    expect(
        "job1>web1 job1>web2/v6 job1>web0 job0>web1 job2>db/udp web1>job1 job1>%s:80"
            .formatted(WEB_SERVICE),
        "job1>db job1>job2/v6 job1>job0 job0>job1 job1>ops2 job2>%s:80".formatted(DB_SERVICE));
    assertThat(DigResult.query(lab().netns("job1"), "db.shop.svc.cluster.local").values())
        .containsExactly(DB_SERVICE);
  }

  @Test
  @Order(4)
  void evaluatesTiersInOrderAndFailsClosedOnUnsupportedPeer() throws Exception {
    var shop = "{ namespaces: { matchLabels: { kubernetes.io/metadata.name: shop } } }";
    var ops = "{ namespaces: { matchLabels: { team: ops } } }";
    var admin =
        clusterPolicy(
            "admin",
            "Admin",
            "db",
            """
            ingress: [{ action: Accept, from: [%s] },
                      { action: Pass, from: [%s], protocols: [{ tcp: { destinationPort: { number: 8080 } } }] },
                      { action: Deny, from: [%2$s] }]
            """
                .formatted(ops, shop));
    var baseline =
        clusterPolicy(
            "baseline",
            "Baseline",
            "db",
            "ingress: [{ action: Deny, from: [{ namespaces: {} }] }]");
    apply(WEB_TO_DB + admin + baseline);
    expect("ops2>db web2>db", "job2>db web2>db/udp");

    apply(admin + baseline);
    expect("ops2>db web2>job1", "web2>db job2>db");

    apply(
        clusterPolicy(
            "to-nodes", "Admin", "job", "egress: [{ action: Deny, to: [{ nodes: {} }] }]"));
    expect("web2>db", "job2>db job1>web1");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(selvedge("doctor").text()).contains("'nodes' is not supported"));
  }

  @Test
  @Order(5)
  void stopsForbiddenConnectionsInBothDirectionsAndLeavesOthers() {
    apply(WEB_TO_DB);
    expect("web2>db", "job2>db");
    lab().podEditor().label("job2", Map.of("app", "web"));
    try (var server = new UdpTrafficGenerator(lab().netns("db"), PORT);
        var client = new UdpTrafficGenerator(lab().netns("job2"), PORT);
        var other = ping("web2", "db")) {
      client.send("request", at("db"));
      awaitIncrease(() -> server.received("request"));
      server.send("reply", at("job2"));
      awaitIncrease(() -> client.received("reply"));

      lab().podEditor().label("job2", Map.of("app", "job"));

      expect("web2>db", "job2>db");
      assertConstant(() -> server.received("request") + client.received("reply"));
      fabric.assertNothingLost(List.of(other));
    }
  }

  @Test
  @Order(6)
  void isolatesFirstPacketOfPodThatReusesAnAllowedAddress() {
    apply(WEB_TO_DB);
    expect("web1>db", "job1>db");
    lab()
        .podEditor()
        .add(new LabTopology.Pod("old", "edge1", "shop", Map.of("app", "web"), List.of()));
    fabric.reload();
    var reused = lab().podAddresses("old");
    try (var server = new UdpTrafficGenerator(lab().netns("db"), PORT);
        var successor = new UdpTrafficGenerator(lab().netns("job1"), PORT)) {
      try (var client = new UdpTrafficGenerator(lab().netns("old"), PORT)) {
        client.send("allowed", at("db"));
        awaitIncrease(() -> server.received("allowed"));
        server.send("reply", at("old"));
        awaitIncrease(() -> client.received("reply"));
      }
      successor.send("forbidden", at("db"));
      lab().podEditor().remove("old");
      fabric.reload();

      lab().faultInjector().reattach("job1", true, () -> reserve(reused, "shop/job1"));

      assertThat(lab().podAddresses("job1")).isEqualTo(reused);
      expect("job1>ops2 web1>db", "job1>db");
      awaitIncrease(successor::sent);
      assertThat(server.received("forbidden")).isZero();
      assertThat(successor.received("reply")).isZero();
    }
  }

  /** Makes edge1 assign the addresses to a pod, by recording them as its previous addresses. */
  private static void reserve(List<String> addresses, String pod) {
    var history = lab().files().resolve("nodes/edge1/cni/ipam/selvedge.released");
    try {
      for (var address : addresses) {
        Files.writeString(history.resolve(address), pod + "\n\n\n");
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Test
  @Order(7)
  void reachesPodThatRestartsWithItsAddressAndAnotherMac() {
    apply(WEB_TO_DB);
    var allowed = "web1>db web2>db web1>db/v6 web2>db/v6";
    expect(allowed, "job1>db");

    lab().faultInjector().restart("db", null, false);
    long start = System.nanoTime();

    expect(allowed, "");
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(4));
  }

  @Test
  @Order(8)
  void dropsPacketsWithTheAddressOfANeighbor() {
    apply(WEB_TO_DB);
    expect("web1>db", "job1>db");
    var stolen = at("web1");
    var mac = fabric.run("db", "cat", "/sys/class/net/eth0/address").strip();
    // The static entry lets the packets leave although the forged ARP request is dropped.
    lab()
        .netns("job1")
        .ip(
            List.of(
                "address add %s/32 dev eth0".formatted(stolen.getHostString()),
                "neighbor replace %s lladdr %s dev eth0".formatted(lab().podAddress("db"), mac)));
    try (var server = new UdpTrafficGenerator(lab().netns("db"), PORT);
        var forger = new UdpTrafficGenerator(lab().netns("job1"), stolen);
        var owner = new UdpTrafficGenerator(lab().netns("web1"), PORT)) {
      forger.send("forged", at("db"));
      owner.send("genuine", at("db"));
      awaitIncrease(forger::sent);
      awaitIncrease(() -> server.received("genuine"));

      expect("web1>db", "job1>db");
      assertThat(server.received("forged")).isZero();
    }
    lab().faultInjector().restart("job1", null, false);
  }

  @Test
  @Order(9)
  void leavesRunningPodsAloneAndNewPodsClosedWhileTheAgentIsDown() {
    apply(WEB_TO_DB);
    expect("web1>db web2>db", "job1>db");
    try (var running = ping("web2", "db");
        var server = new UdpTrafficGenerator(lab().netns("db"), PORT);
        var forbidden = new UdpTrafficGenerator(lab().netns("job1"), PORT)) {
      forbidden.send("forbidden", at("db"));

      lab().process("edge1").kill();
      lab().faultInjector().restart("web1", null, false);
      expect("web2>db job1>ops2", "job2>db job1>db edge1>web1");
      assertThat(PodConnection.parse("web1>db").attempt(lab())).isNotEqualTo(Outcome.ANSWERED);
      lab().process("edge1").start();

      expect("web1>db edge1>web1", "job1>db job2>db");
      fabric.assertNothingLost(List.of(running));
      assertThat(server.received("forbidden")).isZero();
    }
  }

  @Test
  @Order(10)
  void turnsEnforcementOffAndOnWithoutLosingAllowedPackets() throws IOException {
    apply(WEB_TO_DB);
    var forbidden = "job1>db job2>db job0>db";
    expect("web1>db web2>db web0>db", forbidden);
    try (var local = ping("web1", "db");
        var peer = ping("web2", "db");
        var cloud = ping("web0", "db")) {
      lab().applyManifest("fabric.yaml", fabricManifest(false));
      expect(forbidden, "");

      lab().applyManifest("fabric.yaml", fabricManifest(true));
      expect("web2>db", forbidden);

      fabric.assertNothingLost(List.of(local, peer, cloud));
    }
  }

  @Test
  @Order(11)
  void explainsPredictsAndCountsDenials() throws Exception {
    apply(WEB_TO_DB);
    expect("web2>db", "job2>db");
    fabric.awaitAkkaCluster();

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          var denied = selvedge("why-not", "shop/job2", "shop/db", "--port", "8080");
          assertThat(denied.text()).containsPattern("ingress on edge1: denied: .*shop/deny-all");
          assertThat(denied.code()).isEqualTo(1);
        });
    // A node that has just joined the Akka cluster may miss a query.
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(selvedge("why-not", "shop/web2", "shop/db", "--port", "query").text())
                .containsPattern("ingress on edge1: allowed: .*shop/web-to-db")
                .contains("ingress[0]"));

    var proposal = Files.writeString(directory.resolve(FILE), DENY_ALL);
    assertThat(selvedge("diff", proposal.toString()).text())
        .containsPattern("- blocked on all ports\\s+from .*app=web.*\\s+to +shop/db\\n");

    long before = deniedPackets();
    expect("web2>db", "job2>db");
    awaitAbove(NetworkPolicyIT::deniedPackets, before);
    assertThat(fabric.status("edge1").document().get("networkPolicy"))
        .asString()
        .contains("state=enforcing", "policies=2")
        .containsPattern("ageSeconds=\\d+");
  }

  private static long deniedPackets() {
    try {
      return Pattern.compile("(?m)^selvedge_policy_denied_packets_total\\{.*ingress.*\\} (\\d+)")
          .matcher(fabric.query("edge1", "metrics"))
          .results()
          .mapToLong(match -> Long.parseLong(match.group(1)))
          .sum();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Compares the verdicts for generated policies with real connections. */
  @Test
  @Order(12)
  void whyNotAgreesWithConnectionsOfEveryKind() {
    var services =
        service("default/kubernetes", "10.96.0.1", "", 443, 6443, "addresses: [10.99.1.2]")
            + service(
                "shop/cloud-host",
                "10.96.0.20",
                "",
                80,
                8080,
                "addresses: [10.99.1.2], nodeName: cloud1")
            + service(
                "shop/edge-host",
                "10.96.0.21",
                "",
                80,
                8080,
                "addresses: [10.99.4.2], nodeName: edge4")
            + service(
                "shop/exposed",
                "10.96.0.22",
                "type: NodePort,",
                80,
                8080,
                "addresses: [%s], nodeName: edge1, targetRef: { kind: Pod, name: db }"
                    .formatted(lab().podAddress("db")));
    lab().applyManifest("kinds.yaml", services);
    var connections = new ArrayList<String>();
    for (var client : List.of("job0", "job1", "job2")) {
      Stream.of(
              "db",
              "db/udp",
              "web0",
              DB_SERVICE + ":80",
              "10.96.0.1:443",
              "10.96.0.20:80",
              "10.96.0.21:80",
              "10.99.1.2",
              "10.244.0.1",
              "10.99.4.2",
              "10.244.1.1:30080")
          .forEach(server -> connections.add(client + ">" + server));
    }
    for (var client : List.of("cloud1", "edge1", "edge2")) {
      Stream.of("db", "web0", DB_SERVICE + ":80")
          .forEach(server -> connections.add(client + ">" + server));
    }
    connections.addAll(
        List.of(
            "job2>192.168.50.11:30080",
            "edge2>192.168.50.11:30080",
            "job2>192.168.50.12:30080",
            "job1>10.244.0.1:7950"));

    long seed = Long.getLong("selvedge.test.seed", 1);
    var random = new Random(seed);
    var denied = new ConcurrentSkipListSet<String>();
    var softly = new SoftAssertions();
    for (int round = 0; round < 12; round++) {
      int suffix = round;
      var policies = round == 0 ? toDb("servers-0", "{}") : generatedPolicies(random, round);
      apply(policies);
      await()
          .atMost(TIMEOUT)
          .until(() -> explain(PodConnection.parse("job2>db")).contains("shop/servers-" + suffix));
      var differences = new ConcurrentSkipListMap<String, String>();
      connections.forEach(text -> differences.put(text, ""));
      // The other nodes may receive the policies a little later.
      for (int attempt = 0; attempt < 3 && !differences.isEmpty(); attempt++) {
        Await.sleep(QUIET_PERIOD);
        try (var threads = Executors.newFixedThreadPool(8)) {
          for (var text : List.copyOf(differences.keySet())) {
            threads.execute(() -> {
              var connection = PodConnection.parse(text);
              var explanation = explain(connection);
              boolean dropped = connection.attempt(lab()) == Outcome.DROPPED;
              if (!explanation.contains("\"verdict\":\"" + (dropped ? "denied" : "allowed"))) {
                differences.put(text, explanation.replaceFirst(".*\"pending\"", ""));
              } else if (differences.remove(text) != null && dropped) {
                denied.add(text);
              }
            });
          }
        }
      }
      softly.assertThat(differences).as("seed %d, round %d:%n%s", seed, round, policies).isEmpty();
    }
    softly.assertAll();
    assertThat(denied)
        .as("connections that some policy denied")
        .hasSizeGreaterThan(connections.size() / 2);
    lab().deleteManifest("kinds.yaml", services);
  }

  /** Returns random egress rules for the jobs, and random ingress rules for their servers. */
  private static String generatedPolicies(Random random, int round) {
    var peers =
        Stream.concat(
                Stream.of(
                    DB,
                    WEB,
                    "{ namespaceSelector: {} }",
                    "{ ipBlock: { cidr: 0.0.0.0/0, except: [10.99.0.0/16] } }",
                    "{ ipBlock: { cidr: 0.0.0.0/0, except: [10.244.0.0/16] } }"),
                Stream.of(
                        "10.99.1.2/32",
                        "10.99.4.2/32",
                        "10.244.0.1/32",
                        "10.244.2.1/32",
                        "10.244.0.0/16",
                        "192.168.50.0/24")
                    .map("{ ipBlock: { cidr: %s } }"::formatted))
            .toList();
    var ports =
        List.of(
            "",
            "",
            "{ port: 8080 }",
            "{ port: 6443 }",
            "{ port: 7950 }",
            "{ port: 30080 }",
            "{ protocol: UDP }");
    UnaryOperator<String> rules =
        field ->
            Stream.generate(() ->
                    "{ %s: [%s], ports: [%s] }"
                        .formatted(
                            field,
                            peers.get(random.nextInt(peers.size())),
                            ports.get(random.nextInt(ports.size()))))
                .limit(3)
                .collect(Collectors.joining(", "));
    return policy(
            "jobs",
            "podSelector: { matchLabels: { app: job } }, policyTypes: [Egress], egress: [%s]"
                .formatted(rules.apply("to")))
        + policy(
            "servers-" + round, "podSelector: {}, ingress: [%s]".formatted(rules.apply("from")));
  }

  private static String service(
      String id, String clusterIp, String type, int port, int target, String endpoint) {
    return """
    ---
    { apiVersion: v1, kind: Service, metadata: { namespace: %1$s, name: %2$s },
      spec: { %4$s clusterIP: %3$s, ports: [{ port: %5$d, targetPort: %6$d%8$s }] } }
    ---
    { apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, ports: [{ port: %6$d }], endpoints: [{ %7$s }],
      metadata: { namespace: %1$s, name: %2$s-1, labels: { kubernetes.io/service-name: %2$s } } }
    """
        .formatted(
            id.split("/", -1)[0],
            id.split("/", -1)[1],
            clusterIp,
            type,
            port,
            target,
            endpoint,
            type.isEmpty() ? "" : ", nodePort: 30080");
  }

  /** Returns the JSON response that {@code why-not} formats. */
  private static String explain(PodConnection connection) {
    UnaryOperator<String> name =
        end -> lab().topology().hasPod(end) ? lab().topology().pod(end).id() : end;
    try {
      return fabric.query(
          "cloud1",
          "GET /v1/explain?from=%s&to=%s:%d/%s"
              .formatted(
                  name.apply(connection.client()),
                  name.apply(connection.server()),
                  connection.port(),
                  connection.udp() ? "udp" : "tcp"));
    } catch (IOException failed) {
      return failed.toString();
    }
  }

  @Test
  @Order(13)
  void enforcesAndFollowsPodsWithoutTheCloudAndAppliesDeletionAfterwards() {
    apply(WEB_TO_DB);
    expect("web1>db web2>db", "job1>db job2>db");
    lab().cut(NetworkPartition.of("plant-a", null));
    var previous = lab().podAddress("web2");
    try (var server = new UdpTrafficGenerator(lab().netns("db"), PORT);
        var client = new UdpTrafficGenerator(lab().netns("web2"), PORT)) {
      var start = new AtomicLong();
      var target = at("db");
      lab()
          .faultInjector()
          .reattach(
              "web2",
              true,
              () -> {
                client.send("moved", target);
                start.set(System.nanoTime());
              });
      awaitAbove(() -> server.received("moved"), 0);
      fabric.logMeasurement(
          "a peer's new address was allowed %.2f s after its pod started in a partition"
              .formatted((System.nanoTime() - start.get()) / 1e9));
    }
    assertThat(lab().podAddress("web2")).isNotEqualTo(previous);

    var db = at("db");
    try (var forbidden = new UdpTrafficGenerator(lab().netns("job2"), PORT)) {
      forbidden.send("forbidden", db);
      lab().faultInjector().powerOff("edge1");
      lab().faultInjector().powerOnWithoutNode("edge1", false);
      assertThat(at("db")).isEqualTo(db);
      try (var server = new UdpTrafficGenerator(lab().netns("db"), PORT)) {
        assertThat(PodConnection.parse("job1>db").attempt(lab())).isNotEqualTo(Outcome.ANSWERED);
        lab().process("edge1").start();
        expect("web1>db web2>db web2>db/v6", "job1>db job2>db job2>db/v6");
        assertThat(server.received("forbidden")).isZero();
      }
    }

    lab().deleteManifest(FILE, WEB_TO_DB);
    expect("web2>db", "job2>db");
    lab().healAll();
    expect("job1>db job2>db", "");
  }

  private static Lab lab() {
    return fabric.lab();
  }

  /** Replaces all policies. */
  private static void apply(String policies) {
    lab().applyManifest(FILE, policies);
  }

  private static String policy(String name, String spec) {
    return """
    ---
    { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: %s, namespace: shop }, spec: { %s } }
    """
        .formatted(name, spec.replace('\n', ' '));
  }

  private static String toDb(String name, String rules) {
    return policy(
        name, "podSelector: { matchLabels: { app: db } }, ingress: [%s]".formatted(rules));
  }

  private static String clusterPolicy(String name, String tier, String app, String rules) {
    return """
    ---
    apiVersion: policy.networking.k8s.io/v1beta1
    kind: ClusterNetworkPolicy
    metadata: { name: %s }
    spec:
      tier: %s
      priority: 1
      subject: { pods: { namespaceSelector: {}, podSelector: { matchLabels: { app: %s } } } }
      %s
    """
        .formatted(name, tier, app, rules.replace('\n', ' '));
  }

  /**
   * Waits until, at the same time, the allowed connections are answered and the denied ones time
   * out. Each argument is a list of {@link PodConnection}s, separated by spaces.
   */
  private static void expect(String allowed, String denied) {
    expect(Map.of(Outcome.ANSWERED, allowed, Outcome.DROPPED, denied));
  }

  private static void expect(Map<Outcome, String> connections) {
    var expected = new TreeMap<String, Outcome>();
    connections.forEach((outcome, list) ->
        Stream.of(list.split(" ", -1))
            .filter(text -> !text.isEmpty())
            .forEach(text -> expected.put(text, outcome)));
    var actual = new ConcurrentSkipListMap<String, Outcome>();
    Await.until(
        TIMEOUT,
        () -> {
          actual.clear();
          try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var text : expected.keySet()) {
              var connection = PodConnection.parse(text);
              threads.execute(() -> actual.put(text, connection.attempt(lab())));
            }
          }
          return actual.equals(expected);
        });
    assertThat(actual).containsExactlyInAnyOrderEntriesOf(expected);
  }

  private static InetSocketAddress at(String pod) {
    return new InetSocketAddress(lab().podAddress(pod), PORT);
  }

  /** Starts to ping, and returns once a ping was answered. */
  private static Pinger ping(String from, String to) {
    var pinger = Pinger.start(from + "->" + to, lab().netns(from), null, lab().podAddress(to));
    LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
    return pinger;
  }

  private static void awaitIncrease(LongSupplier counter) {
    awaitAbove(counter, counter.getAsLong());
  }

  private static void awaitAbove(LongSupplier counter, long value) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> counter.getAsLong() > value);
  }

  private static void assertConstant(LongSupplier counter) {
    long before = counter.getAsLong();
    Await.sleep(QUIET_PERIOD);
    assertThat(counter.getAsLong()).isEqualTo(before);
  }

  private record CommandOutput(int code, String text) {}

  private static CommandOutput selvedge(String... command)
      throws IOException, InterruptedException {
    var arguments = Stream.concat(Stream.of(command), Stream.of("--lab", lab().name()));
    var forked =
        ForkedSelvedge.start(directory.resolve("output"), arguments.toArray(String[]::new));
    return new CommandOutput(forked.process().waitFor(), forked.readOutput());
  }
}
