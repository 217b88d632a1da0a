// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the audit history on a running fabric. The authority must report the decisions of the nodes
 * in order and with their causes, including decisions made while the authority was down.
 *
 * <p>The nodes have IPv6 fabric addresses, so all traffic between the node agents uses IPv6.
 * Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class AuditIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(90);
  private static final List<String> EDGES = List.of("edge1", "edge2", "edge3", "edge4");

  private static LabUnderTest fabric;

  @TempDir private static Path directory = Path.of("");

  @BeforeAll
  static void up() throws IOException, InterruptedException {
    var manifests = Files.createTempDirectory(directory, "manifests");
    for (var name : List.of("lab.yaml", "communities.yaml", "fabric.yaml", "nodes.yaml")) {
      Files.copy(LabUnderTest.examples().resolve(name), manifests.resolve(name));
    }
    Files.writeString(
        manifests.resolve("fabric.yaml"),
        "  fabricCIDR: fd71:5e1::/64\n",
        StandardOpenOption.APPEND);
    fabric = LabUnderTest.up("audit", manifests);
    fabric.awaitStable();
    // The tests that restore a backup need a backup of this lab that contains the tunnel
    // between edge1 and edge4.
    assertThat(Await.until(LONG_TIMEOUT, () -> isTunnelListed("edge1", "edge4"))).isTrue();
    Files.deleteIfExists(directory.resolve("backup.jsonl.gz"));
    backup("export");
  }

  /** Heals all network cuts and restarts the authority if an earlier test left it stopped. */
  @BeforeEach
  void restoreLab() {
    fabric.lab().healAll();
    var cloud = fabric.lab().process("cloud1");
    if (cloud.pid().isEmpty()) {
      cloud.start();
    }
  }

  @AfterAll
  static void down() {
    fabric.close();
  }

  @Test
  @Order(1)
  void recordsNodeDecisionsWithTheirCause() {
    assertThat(Await.until(LONG_TIMEOUT, () -> eventTypes("edge1|edge4").contains("established")))
        .as("%s", history("edge1|edge4"))
        .isTrue();
    var planned =
        history("edge1|edge4").stream()
            .filter(entry -> "planned".equals(entry.get("event")))
            .findFirst()
            .orElseThrow();
    assertThat(String.valueOf(planned.get("cause"))).contains("community line-1");
    assertThat(eventTypes("edge1")).startsWith("declared", "granted", "published");
    assertThat(eventTypes("line-1")).contains("declared", "published");
  }

  @Test
  @Order(2)
  void recordsEventsFromAuthorityOutageAfterRestart() {
    fabric.lab().process("cloud1").kill();
    var stoppedAt = Instant.now();
    long before = createdReports("edge1");
    fabric.lab().cut(NetworkPartition.of("edge1", "edge4"));
    assertThat(Await.until(TIMEOUT, () -> fabric.path("edge1", "edge4").equals("relay"))).isTrue();
    assertThat(Await.until(TIMEOUT, () -> createdReports("edge1") > before)).isTrue();
    fabric.lab().healAll();
    assertThat(Await.until(LONG_TIMEOUT, () -> fabric.path("edge1", "edge4").equals("direct")))
        .isTrue();
    assertThat(outbox("edge1", "depth"))
        .as("reports are queued in the outbox of edge1")
        .isPositive();

    fabric.lab().process("cloud1").start();
    long started = System.nanoTime();
    assertThat(
            Await.until(
                LONG_TIMEOUT,
                () ->
                    eventTypesSince("edge1|edge4", stoppedAt)
                        .containsAll(List.of("relayed", "established"))))
        .as("%s", history("edge1|edge4"))
        .isTrue();
    fabric.logMeasurement(
        ("events from the authority outage are in the history %.1f s after"
                + " the cloud node started")
            .formatted((System.nanoTime() - started) / 1e9));
    fabric.awaitStable();
    for (var edge : EDGES) {
      // A node reports its recovery a few seconds after it has become healthy.
      assertThat(Await.until(LONG_TIMEOUT, () -> hasDeliveredAllReports(edge)))
          .as("every report of %s is journaled exactly once", edge)
          .isTrue();
      assertThat(outbox(edge, "dropped")).isZero();
    }
    var relayed = eventTime("edge1|edge4", "relayed", stoppedAt).plusMillis(1);
    // The state is still "down" if the switch to the relay was slow enough to be an outage.
    assertThat(statusAt(relayed)).contains("\"detail\":\"by a relay\"");
    assertThat(statusAt(Instant.now())).doesNotContain("\"state\":\"relayed\"");
  }

  @Test
  @Order(3)
  void restoresBackupInNewEpochWithoutChangingTunnels() throws Exception {
    Files.delete(directory.resolve("backup.jsonl.gz"));
    assertThat(backup("export")).contains("created and verified backup");
    var before = fabric.settledOperations();
    restore();
    fabric.awaitStable();
    assertThat(Await.until(LONG_TIMEOUT, () -> eventTypes("beijing").contains("epoch-started")))
        .as("%s", eventTypes("beijing"))
        .isTrue();
    for (var edge : EDGES) {
      var ipsec = edge + " ipsec";
      assertThat(fabric.operations().get(ipsec))
          .as(() -> ipsec + "\n" + fabric.diagnostics())
          .isEqualTo(before.get(ipsec));
    }
  }

  @Test
  @Order(4)
  void allNodesConvergeOnAChange() throws IOException {
    assertThat(Await.until(LONG_TIMEOUT, () -> !desiredIntentId().equals("null")))
        .as("the authority knows the desired state before the change")
        .isTrue();
    var previous = desiredIntentId();
    removeEdge4FromLine1();
    assertThat(Await.until(TIMEOUT, () -> !desiredIntentId().equals(previous))).isTrue();
    assertThat(
            Await.until(LONG_TIMEOUT, () -> nodesAreCurrent().equals(Collections.nCopies(5, true))))
        .as("%s", body("GET /v1/checks"))
        .isTrue();
  }

  private List<?> nodesAreCurrent() {
    return body("GET /v1/checks").get("nodes") instanceof List<?> nodes
        ? nodes.stream().map(node -> ((Map<?, ?>) node).get("current")).toList()
        : List.of();
  }

  @Test
  @Order(5)
  void dropsStaleTunnelAfterRestoringOldBackup() throws Exception {
    removeEdge4FromLine1();
    assertThat(Await.until(LONG_TIMEOUT, () -> !isTunnelListed("edge1", "edge4"))).isTrue();
    assertThat(
            Await.until(
                LONG_TIMEOUT, () -> EDGES.stream().allMatch(edge -> outbox(edge, "depth") == 0)))
        .isTrue();
    var edge1 = "edge1"; // edge2 keeps its tunnel to edge4 as part of the backbone
    for (var edge : List.of(edge1, "edge4")) {
      fabric.lab().process(edge).kill();
      fabric.lab().process(edge).start();
      assertThat(Await.until(LONG_TIMEOUT, () -> outbox(edge, "depth") == 0)).isTrue();
    }
    restore();

    assertThat(
            Await.until(
                LONG_TIMEOUT,
                () -> Collections.frequency(eventTypes(edge1 + "|edge4"), "removed") == 2))
        .as("%s", history(edge1 + "|edge4"))
        .isTrue();
    assertThat(
            Await.until(
                LONG_TIMEOUT,
                () -> isTunnelListed("cloud1", edge1) && isTunnelListed("cloud1", "edge4")))
        .isTrue();
    assertThat(isTunnelListed(edge1, "edge4")).isFalse();
  }

  @Test
  @Order(6)
  void rebuiltAuthorityLearnsOfExistingTunnels() throws Exception {
    var node = fabric.lab().files().resolve("nodes/cloud1");

    deleteJournal();
    selvedge(
        "authority",
        "rebuild",
        "--config=" + node.resolve("node.conf"),
        "--from=" + node.resolve("data"));
    fabric.lab().process("cloud1").start();

    assertThat(Await.until(LONG_TIMEOUT, () -> eventTypes("edge1|edge2").contains("established")))
        .isTrue();
  }

  @Test
  @Order(7)
  void doesNotReportRelayToIsolatedEdge() {
    var cut = Instant.now();
    fabric.lab().cut(NetworkPartition.of("edge3", null));

    assertThat(
            Await.until(LONG_TIMEOUT, () -> eventTypesSince("edge3|edge4", cut).contains("lost")))
        .isTrue();
    assertThat(
            Await.until(LONG_TIMEOUT, () -> eventTypesSince("edge3|edge4", cut).contains("down")))
        .as("%s", history("edge3|edge4"))
        .isTrue();
    assertThat(eventTypesSince("edge3|edge4", cut)).doesNotContain("relayed");
  }

  @Test
  @Order(8)
  void doctorReportsRejectedManifest() throws Exception {
    var config = fabric.lab().files().resolve("nodes/cloud1/node.conf");
    var invalidManifest =
        Files.writeString(
            directory.resolve("wrong.yaml"),
            "{apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: {name: x}, spec:"
                + " {members: 7}}");
    fabric.lab().applyManifests(invalidManifest);
    assertThat(
            Await.until(
                TIMEOUT,
                () ->
                    String.valueOf(body("GET /v1/checks").get("rejections"))
                        .contains("wrong.yaml")))
        .isTrue();

    var doctor = ForkedSelvedge.start(directory.resolve("output"), "doctor", "--config=" + config);

    assertThat(doctor.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(doctor.readOutput()).contains("! wrong.yaml:1:", "fix: write it as a list");
  }

  @Test
  @Order(9)
  void checksOmitRevokedNode() throws Exception {
    selvedge(
        "revoke",
        "--yes",
        "edge2",
        "--config=" + fabric.lab().files().resolve("nodes/cloud1/node.conf"));

    assertThat(Await.until(LONG_TIMEOUT, () -> nodesAreCurrent().size() == 4))
        .as("the revoked node is no longer counted: %s", body("GET /v1/checks"))
        .isTrue();
    assertThat(history("edge1"))
        .as("the revoked node keeps its name")
        .anyMatch(entry -> String.valueOf(entry.get("message")).endsWith("(peer edge2)"));
  }

  private static void removeEdge4FromLine1() throws IOException {
    var file = directory.resolve("communities.yaml");
    var text = Files.readString(LabUnderTest.examples().resolve("communities.yaml"));
    Files.writeString(file, text.replace(", beijing.edge4]\n---", "]\n---"));
    fabric.lab().applyManifests(file);
  }

  private static boolean isTunnelListed(String low, String high) {
    return statusAt(Instant.now()).contains("\"low\":\"%s\",\"high\":\"%s\"".formatted(low, high));
  }

  private static String backup(String verb) throws IOException, InterruptedException {
    var config = fabric.lab().files().resolve("nodes/cloud1/node.conf");
    return selvedge(
        "authority", verb, "--config=" + config, directory.resolve("backup.jsonl.gz").toString());
  }

  private void restore() throws IOException, InterruptedException {
    deleteJournal();
    assertThat(backup("import"))
        .contains("the authority republishes its records with higher version numbers");
    fabric.lab().process("cloud1").start();
  }

  private static void deleteJournal() throws IOException {
    fabric.lab().process("cloud1").kill();
    try (var files = Files.list(fabric.lab().files().resolve("nodes/cloud1/authority/journal"))) {
      for (var file : files.toList()) {
        Files.delete(file);
      }
    }
  }

  private static String desiredIntentId() {
    return String.valueOf(body("GET /v1/status").get("desired"));
  }

  private static Map<?, ?> body(String request) {
    try {
      return JSON.std.mapFrom(fabric.query("cloud1", request)).get("body") instanceof Map<?, ?> body
          ? body
          : Map.of();
    } catch (IOException notUp) {
      return Map.of();
    }
  }

  private static String selvedge(String... arguments) throws IOException, InterruptedException {
    var forked = ForkedSelvedge.start(directory.resolve("output"), arguments);
    assertThat(forked.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(forked.process().exitValue()).as(forked.readOutput()).isZero();
    return forked.readOutput();
  }

  /**
   * Returns the number of the node's reports in the audit history, and asserts that none is
   * missing.
   */
  private static long journaledReports(String node) {
    var events = eventTypes(node);
    assertThat(events).doesNotContain("reports-lost");
    return history(node).stream()
        .filter(entry -> "node".equals(entry.get("kind")) && entry.get("reporter") != null)
        .count();
  }

  private static boolean hasDeliveredAllReports(String edge) {
    return outbox(edge, "depth") == 0 && journaledReports(edge) == outbox(edge, "acknowledged");
  }

  /**
   * Returns the number of reports that the node has created, acknowledged or still queued. The
   * outbox depth alone is unsuitable: it may still fall, because the status can be older than the
   * last acknowledgment.
   */
  private static long createdReports(String node) {
    var status = fabric.status(node);
    return outbox(status, "acknowledged") + outbox(status, "depth");
  }

  private static long outbox(String node, String field) {
    return outbox(fabric.status(node), field);
  }

  private static long outbox(NodeStatusReply status, String field) {
    return status.document().get("outbox") instanceof Map<?, ?> outbox
            && outbox.get(field) instanceof Number number
        ? number.longValue()
        : -1;
  }

  private static List<String> eventTypes(String name) {
    return history(name).stream().map(entry -> String.valueOf(entry.get("event"))).toList();
  }

  private static List<String> eventTypesSince(String name, Instant since) {
    return history(name).stream()
        .filter(entry -> Instant.parse(String.valueOf(entry.get("happened"))).isAfter(since))
        .map(entry -> String.valueOf(entry.get("event")))
        .toList();
  }

  private static Instant eventTime(String name, String event, Instant since) {
    return history(name).stream()
        .filter(entry -> event.equals(entry.get("event")))
        .map(entry -> Instant.parse(String.valueOf(entry.get("happened"))))
        .filter(moment -> moment.isAfter(since))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Returns the history entries of the named object, or an empty list if the authority does not
   * respond.
   */
  private static List<Map<?, ?>> history(String name) {
    try {
      var answer = JSON.std.mapFrom(get("/v1/history?name=" + encode(name)));
      var entries = new ArrayList<Map<?, ?>>();
      if (answer.get("body") instanceof Map<?, ?> body
          && body.get("entries") instanceof List<?> all) {
        all.forEach(each -> entries.add((Map<?, ?>) each));
      }
      return entries;
    } catch (IOException notUp) {
      return List.of();
    }
  }

  private static String statusAt(Instant moment) {
    try {
      return get("/v1/status?at=" + encode(moment.toString()));
    } catch (IOException notUp) {
      return String.valueOf(notUp);
    }
  }

  private static String get(String target) throws IOException {
    return fabric.query("cloud1", "GET " + target);
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
