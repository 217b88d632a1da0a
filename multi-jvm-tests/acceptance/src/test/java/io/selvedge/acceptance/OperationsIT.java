// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.devtools.DevTools;
import io.selvedge.lab.JvmCommand;
import io.selvedge.lab.Lab;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the operational tools on a fabric of plain hosts: inspection commands, support bundles,
 * alerts and uninstalling. Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class OperationsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Map<String, List<String>> ORIGINAL_STATES = new HashMap<>();

  @TempDir private static Path directory;
  private static LabUnderTest fabric;

  @BeforeAll
  static void up() {
    fabric =
        LabUnderTest.up(
            "operations",
            LabUnderTest.examples(),
            lab ->
                lab.topology()
                    .nodes()
                    .forEach(node -> ORIGINAL_STATES.put(node.name(), state(lab, node.name()))));
    fabric.awaitStable();
  }

  @AfterAll
  static void down() {
    fabric.close();
  }

  @Test
  @Order(1)
  void providesEquivalentsOfFabctlCommands() throws Exception {
    assertThat(runOnNode("cloud1", "get", "fabric"))
        .contains("beijing", "10.244.0.0/16", "10.99.1.2");
    // The audit projection reads the journal asynchronously, and reports from edges arrive
    // later still.
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(runOnNode("cloud1", "get", "nodes,tunnels", "-o", "name"))
                .contains(
                    "node/cloud1",
                    "node/edge1",
                    "node/edge2",
                    "node/edge3",
                    "node/edge4",
                    "tunnel/edge3:edge4")
                .doesNotContain("edge1:edge3"));

    runIgnoringFailure("edge2-a", "ping -c20 -i0.01 -W1 " + fabric.lab().podAddress("edge3-a"));
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(runOnNode("cloud1", "status"))
                .as("the status shows the packets that the filter of" + " edge2 dropped")
                .containsPattern("edge2 +healthy +\\d{2,}\\s"));

    var config = "--config=" + files("edge1").resolve("node.conf");
    assertThat(selvedge("edge1", "swanctl", config, "--direct", "--", "--list-sas").out())
        .contains("ESTABLISHED", "edge2")
        .doesNotContain("cloud1");
    var certificates = runOnNode("edge1", "cert", "view", "-o", "json");
    assertThat(JsonSchemas.violations("certificates.schema.json", certificates)).isEmpty();
    assertThat(certificates).contains(fabric.lab().fabric().member("edge1").fabricAddress());
    assertThat(runOnNode("edge1", "cert", "verify")).contains("edge1", "is valid");
    var foreignCa =
        Files.writeString(
            directory.resolve("ca.crt"),
            CertificateAuthority.create("beijing", Instant.now(), new SecureRandom())
                .certificatePem());
    assertThat(selvedge("edge1", "cert", "verify", config, foreignCa.toString()).err())
        .contains("not signed by a CA that this node trusts");
  }

  @ParameterizedTest
  @ValueSource(strings = {"cloud1", "edge1"})
  @Order(2)
  void supportBundleContainsNoSecrets(String node) throws IOException {
    var log = files(node).resolve("data/charon/charon.log");
    Files.writeString(
        log,
        Files.readString(files(node).resolve("enrollment/ike.key")),
        StandardOpenOption.APPEND);
    var zip = directory.resolve(node + ".zip").toString();
    runOnNode(node, "support-bundle", "--to", zip);
    var all = ProcessRunner.runOrThrow(List.of("unzip", "-p", zip), "");
    assertThat(all)
        .contains(
            "table inet selvedge", "ESTABLISHED", "selvedge_tunnel_up", "data-dir", "REDACTED");
    var secrets = new ArrayList<String>();
    try (var files = Files.walk(fabric.lab().files())) {
      for (var file :
          files.filter(each -> each.toString().matches(".*[./](key|password)")).toList()) {
        var bytes = Files.readAllBytes(file);
        secrets.addAll(
            List.of(HexFormat.of().formatHex(bytes), Base64.getEncoder().encodeToString(bytes)));
        new String(bytes, StandardCharsets.ISO_8859_1)
            .lines()
            .filter(line -> line.length() > 15 && !line.startsWith("-----"))
            .forEach(secrets::add);
      }
    }
    assertThat(secrets).hasSizeGreaterThan(50).noneMatch(all::contains);
  }

  @Test
  @Order(3)
  void firesEachAlertOnlyAfterItsFault() throws IOException {
    var rules = Files.readString(LabPrometheus.MONITORING.resolve("alerts.yaml"));
    try (var prometheus =
        new LabPrometheus(
            fabric,
            Files.createDirectory(directory.resolve("prometheus")),
            Duration.ZERO,
            _ -> true)) {
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> prometheus.query("count_over_time(selvedge_records[1m]) > 2").size() == 5);
      await().atMost(TIMEOUT).untilAsserted(() -> assertThat(prometheus.firing()).isEmpty());

      Files.writeString(files("edge2").resolve("cni/net.d/00-other.conflist"), "{}");
      fabric.lab().cut(NetworkPartition.of("edge3", null));
      runIgnoringFailure(
          "edge1",
          "ip route add default via 192.168.50.1 table 99; ip rule add priority 209 to 10.244.4.99"
              + " table 99");
      runIgnoringFailure("edge1-a", "ping -c1 -W1 10.244.4.99");
      var spoof =
          "ip address add 10.244.3.99/32 dev eth0; ping -c1 -W1 -I 10.244.3.99 "
              + fabric.lab().podAddress("cloud1-a");
      // The port filter drops the packet of a pod. It does not check the probe pod, so that
      // pod's packet reaches the firewall. The alert must fire for each of the two counters.
      runIgnoringFailure("edge4-a", spoof);
      runIgnoringFailure(
          "edge1",
          "nsenter --net=/run/netns/%s-probe sh -c '%s'"
              .formatted(fabric.lab().netns("edge1").name(), spoof));
      runIgnoringFailure(
          "edge4",
          "timeout 2 socat -b64 -u /dev/zero UDP-SENDTO:%s:7946,bind=%s"
              .formatted(address("cloud1"), address("edge4")));
      var expected =
          new ArrayList<>(
              List.of(
                  "SelvedgeProblem nodes/edge2",
                  "SelvedgeSiteOffline sites/plant-b",
                  "SelvedgeClearTextStopped edge1",
                  "SelvedgeSpoofing edge1",
                  "SelvedgeSpoofing edge4",
                  "SelvedgeFlood cloud1"));
      var fired = new HashSet<String>();
      awaitFired(prometheus, fired, expected);
      // Only Prometheus notices an agent that stops while its tunnels work.
      fabric.lab().process("edge4").kill();
      expected.add("SelvedgeAgentDown edge4");
      fabric.lab().cut(NetworkPartition.of("edge2", null));
      expected.add("SelvedgeNodeOffline sites/plant-a");
      awaitFired(prometheus, fired, expected);

      assertThat(findAll("alert: (\\w+)", rules))
          .filteredOn(alert -> !AlertRulesIT.TESTED_ALERTS.contains(alert))
          .containsExactlyInAnyOrderElementsOf(
              expected.stream().map(each -> each.split(" ", -1)[0]).distinct().toList());

      var dashboard =
          new ObjectMapper().readTree(LabPrometheus.MONITORING.resolve("dashboard.json").toFile());
      // This lab has no remote clusters, so RemoteClusterMetricsTest checks the series about
      // them.
      for (var series : findAll("(selvedge_(?!cluster_)\\w+)", rules + dashboard)) {
        assertThat(prometheus.query("last_over_time(%s[5m])".formatted(series)))
            .as(series)
            .isNotEmpty();
      }
      for (var expression : dashboard.findValuesAsText("expr")) {
        assertThat(
                prometheus.query(
                    "last_over_time((%s)[5m:2s])"
                        .formatted(
                            expression.replace("$node", ".*").replace("$__rate_interval", "5m"))))
            .as(expression)
            .isNotEmpty();
      }
    }
    assertThat(findAll("for: (\\w+)", rules))
        .as("alerts wait longer than any disruption in the demo lasts")
        .hasSameSizeAs(findAll("alert: (\\w+)", rules))
        .allMatch(time -> DurationArgument.parse(time).toMinutes() >= 5);
  }

  @ParameterizedTest
  @ValueSource(strings = {"edge4", "cloud1"})
  @Order(5)
  void uninstallRestoresOriginalHostState(String node) {
    if (fabric.lab().process(node).pid().isEmpty()) { // The test of the alerts stops an agent.
      fabric.lab().process(node).start();
      await().atMost(TIMEOUT).until(() -> fabric.lab().status(node) != null);
    }
    runOnNode(node, "node", "install");
    assertThat(difference(node))
        .anyMatch(line -> line.endsWith("selvedge.service"))
        .anyMatch(line -> line.startsWith("+ sysctl"));
    assertThat(
            selvedge(node, "node", "uninstall", "--config=" + files(node).resolve("node.conf"))
                .err())
        .contains("the node agent is running");
    fabric.lab().process(node).kill();
    runOnNode(node, "node", "uninstall");
    assertThat(difference(node)).isEmpty();
    assertThat(runOnNode(node, "node", "uninstall")).as("again").contains("were kept");
  }

  /**
   * Uninstalls an isolated node that has one killed and one frozen IKE daemon, damaged enrollment
   * files and a missing route.
   */
  @Test
  @Order(4)
  void uninstallRestoresHostOfBrokenNode() throws IOException {
    runOnNode("edge3", "node", "install");
    fabric.lab().process("edge3").kill();
    fabric.daemon("edge3", "charon").destroyForcibly();
    runIgnoringFailure(
        "edge3",
        "kill -STOP %d; ip route del unreachable 10.244.0.0/16"
            .formatted(fabric.daemon("edge3", "direct").pid()));
    Files.writeString(files("edge3").resolve("enrollment/records"), "");
    runOnNode("edge3", "node", "uninstall", "--purge");
    assertThat(difference("edge3")).isEmpty();
    assertThat(List.of("enrollment", "data", "node.conf"))
        .noneMatch(name -> Files.exists(files("edge3").resolve(name)));
  }

  private static void awaitFired(
      LabPrometheus prometheus, Set<String> fired, List<String> expected) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> {
          fired.addAll(prometheus.firing());
          assertThat(fired).containsAll(expected);
        });
  }

  private static List<String> findAll(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(each -> each.group(1)).toList();
  }

  private static List<String> difference(String node) {
    return HostState.difference(
        Objects.requireNonNull(ORIGINAL_STATES.get(node)), state(fabric.lab(), node));
  }

  private static List<String> state(Lab lab, String node) {
    ProcessRunner.runOrThrow(
        List.of(
            "mkdir",
            "-p",
            directory + "/" + node + "/systemd/system",
            directory + "/" + node + "/systemd/network",
            directory + "/" + node + "/tmpfiles"),
        "");
    return HostState.of(
            lab.netns(node),
            List.of(
                directory.resolve(node),
                lab.files().resolve("nodes/" + node + "/cni"),
                Path.of("/run/netns", lab.netns(node).name() + "-probe")))
        .stream()
        .filter(line -> !line.contains("/cni/results/"))
        .toList();
  }

  private static String runOnNode(String node, String... arguments) {
    var command =
        Stream.concat(
                Stream.of(arguments), Stream.of("--config=" + files(node).resolve("node.conf")))
            .toArray(String[]::new);
    var result = selvedge(node, command);
    assertThat(result.code()).as(result.err()).isZero();
    return result.out();
  }

  /**
   * Runs a {@code selvedge} command on a node's host, with the systemd and tmpfiles directories
   * bind-mounted from the test directory.
   */
  private static ProcessRunner.Result selvedge(String node, String... arguments) {
    var command =
        new ArrayList<>(
            List.of(
                "nsenter",
                "--net=/run/netns/" + fabric.lab().netns(node).name(),
                "unshare",
                "--mount",
                "--propagation=unchanged",
                "sh",
                "-ec",
"""
mount --make-private "$(findmnt -no TARGET -T /etc)"
mount --bind $0/systemd /etc/systemd
for each in /etc/NetworkManager /etc/apparmor.d; do [ ! -d $each ] || mount -t tmpfs none $each; done
mount --bind $0/tmpfiles /etc/tmpfiles.d
SYSTEMD_OFFLINE=1 exec "$@"
""",
                directory.resolve(node).toString()));
    command.addAll(JvmCommand.of(DevTools.class.getName(), List.of(arguments)));
    return ProcessRunner.run(command, "");
  }

  private static void runIgnoringFailure(String namespace, String line) {
    ProcessRunner.run(fabric.lab().netns(namespace).command(List.of("sh", "-c", line)), "");
  }

  private static String address(String node) {
    return fabric.lab().fabric().member(node).fabricAddress();
  }

  private static Path files(String node) {
    return fabric.lab().files().resolve("nodes").resolve(node);
  }
}
