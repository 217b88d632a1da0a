// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.lab.Await;
import io.selvedge.lab.Cut;
import io.selvedge.lab.NodeAnswer;
import io.selvedge.testkit.ResetAfterFailure;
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
import java.util.Objects;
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
 * Tests the audit history on a running fabric. The authority must report the decisions of the nodes in order and with their causes, including decisions made while the authority was down.
 * <p>The nodes have IPv6 fabric addresses, so all traffic between the node agents uses IPv6. Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(ResetAfterFailure.class)
class AuditIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final Duration LATER = Duration.ofSeconds(90);
    private static final List<String> EDGES = List.of("edge1", "edge2", "edge3", "edge4");

    @SuppressWarnings("NullAway.Init") // initialized by up() before any test runs
    private static LabUnderTest fabric;

    @TempDir private static Path folder = Path.of("");

    @BeforeAll
    static void up(@TempDir Path manifests) throws IOException, InterruptedException {
        for (var name : List.of("lab.yaml", "communities.yaml", "fabric.yaml", "nodes.yaml")) {
            Files.copy(LabUnderTest.examples().resolve(name), manifests.resolve(name));
        }
        Files.writeString(
                manifests.resolve("fabric.yaml"),
                "  fabricCIDR: fd71:5e1::/64\n",
                StandardOpenOption.APPEND);
        fabric = LabUnderTest.up("audit", manifests);
        fabric.awaitCalm();
        // The tests that restore a backup need a backup of this lab that contains the tunnel
        // between edge1 and edge4.
        assertThat(Await.until(LATER, () -> isShown("edge1", "edge4"))).isTrue();
        Files.deleteIfExists(folder.resolve("backup.jsonl.gz"));
        backup("export");
    }

    /**
     * Heals all network cuts and restarts the authority if an earlier test left it stopped.
     */
    @BeforeEach
    void mend() {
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
    void whatTheNodesDecidedIsToldWithItsCause() {
        assertThat(Await.until(LATER, () -> fates("edge1|edge4").contains("established")))
                .as("%s", history("edge1|edge4"))
                .isTrue();
        var planned =
                history("edge1|edge4").stream()
                        .filter(entry -> "planned".equals(entry.get("event")))
                        .findFirst()
                        .orElseThrow();
        assertThat(String.valueOf(planned.get("cause"))).contains("community line-1");
        assertThat(fates("edge1")).startsWith("declared", "granted", "published");
        assertThat(fates("line-1")).contains("declared", "published");
    }

    @Test
    @Order(2)
    void whatHappenedWithoutTheAuthorityIsToldWhenItIsBack() {
        fabric.lab().process("cloud1").kill();
        var gone = Instant.now();
        long before = made("edge1");
        fabric.lab().cut(Cut.of("edge1", "edge4"));
        assertThat(Await.until(SOON, () -> fabric.path("edge1", "edge4").equals("relay"))).isTrue();
        assertThat(Await.until(SOON, () -> made("edge1") > before)).isTrue();
        fabric.lab().healAll();
        assertThat(Await.until(LATER, () -> fabric.path("edge1", "edge4").equals("direct")))
                .isTrue();
        assertThat(outbox("edge1", "depth")).as("reports are queued in the outbox of edge1").isPositive();

        fabric.lab().process("cloud1").start();
        long started = System.nanoTime();
        assertThat(
                        Await.until(
                                LATER,
                                () ->
                                        happenedSince("edge1|edge4", gone)
                                                .containsAll(List.of("relayed", "established"))))
                .as("%s", history("edge1|edge4"))
                .isTrue();
        fabric.figure(
                ("events from the authority outage are in the history %.1f s after" + " the cloud node started")
                        .formatted((System.nanoTime() - started) / 1e9));
        fabric.awaitCalm();
        assertThat(Await.until(LATER, () -> EDGES.stream().allMatch(AuditIT::hasToldAll))).isTrue();
        for (var edge : EDGES) {
            assertThat(reportsOf(edge))
                    .as("every report of %s is journaled exactly once", edge)
                    .isEqualTo(outbox(edge, "acknowledged"));
            assertThat(outbox(edge, "dropped")).isZero();
        }
        var relayed = happened("edge1|edge4", "relayed", gone).plusMillis(1);
        assertThat(statusAt(relayed)).contains("\"state\":\"relayed\"");
        assertThat(statusAt(Instant.now())).doesNotContain("\"state\":\"relayed\"");
    }

    @Test
    @Order(3)
    void aBackupComesBackAboveWhatTheFabricHolds() throws Exception {
        Files.delete(folder.resolve("backup.jsonl.gz"));
        assertThat(backup("export")).contains("read again and whole");
        var before = fabric.operations();
        restore();
        fabric.awaitCalm();
        assertThat(Await.until(LATER, () -> fates("beijing").contains("epoch-begun")))
                .as("%s", fates("beijing"))
                .isTrue();
        for (var edge : EDGES) {
            var ipsec = edge + " ipsec";
            assertThat(fabric.operations().get(ipsec)).as(ipsec).isEqualTo(before.get(ipsec));
        }
    }

    @Test
    @Order(4)
    void aChangeIsTimedUntilTheLastNodeCarriesIt() throws IOException {
        assertThat(Await.until(LATER, () -> !wanted().equals("null")))
                .as("the authority knows the desired state before the change")
                .isTrue();
        var former = wanted();
        removeEdge4FromLine1();
        assertThat(Await.until(SOON, () -> !wanted().equals(former))).isTrue();
        var change = wanted();
        assertThat(Await.until(LATER, () -> untimed(change).isEmpty()))
                .as("%s", untimed(change))
                .isTrue();
        var body = body("convergence " + change);
        assertThat(String.valueOf(body.get("change"))).contains("nodes=5, carrying=5");
        fabric.figure("convergence of a change, per site: " + body.get("sites"));
    }

    @Test
    @Order(5)
    void aTunnelOfABackupThatNoProcessRemembersIsNotShown() throws Exception {
        removeEdge4FromLine1();
        assertThat(Await.until(LATER, () -> !isShown("edge1", "edge4"))).isTrue();
        assertThat(
                        Await.until(
                                LATER,
                                () -> EDGES.stream().allMatch(edge -> outbox(edge, "depth") == 0)))
                .isTrue();
        var left = "edge1"; // edge2 keeps its tunnel to edge4 as part of the backbone
        for (var edge : List.of(left, "edge4")) {
            fabric.lab().process(edge).kill();
            fabric.lab().process(edge).start();
            assertThat(Await.until(LATER, () -> outbox(edge, "depth") == 0)).isTrue();
        }
        restore();

        assertThat(
                        Await.until(
                                LATER,
                                () ->
                                        Collections.frequency(fates(left + "|edge4"), "removed")
                                                == 2))
                .as("%s", history(left + "|edge4"))
                .isTrue();
        assertThat(Await.until(LATER, () -> isShown("cloud1", left) && isShown("cloud1", "edge4")))
                .isTrue();
        assertThat(isShown(left, "edge4")).isFalse();
    }

    @Test
    @Order(6)
    void aRebuiltAuthorityHearsOfTunnelsThatStoodAllAlong() throws Exception {
        var node = fabric.lab().files().resolve("nodes/cloud1");

        loseJournal();
        selvedge(
                "authority",
                "rebuild",
                "--config=" + node.resolve("node.conf"),
                "--from=" + node.resolve("data"));
        fabric.lab().process("cloud1").start();

        assertThat(Await.until(LATER, () -> fates("edge1|edge2").contains("established"))).isTrue();
    }

    @Test
    @Order(7)
    void noRelayIsSaidToCarryToAnEdgeThatIsCutOff() {
        var cut = Instant.now();
        fabric.lab().cut(Cut.of("edge3", null));

        assertThat(Await.until(LATER, () -> happenedSince("edge3|edge4", cut).contains("lost")))
                .isTrue();
        assertThat(happenedSince("edge3|edge4", cut)).doesNotContain("relayed");
    }

    @Test
    @Order(8)
    void doctorNamesAnObjectThatIsRefused() throws Exception {
        var config = fabric.lab().files().resolve("nodes/cloud1/node.conf");
        var wrong =
                Files.writeString(
                        folder.resolve("wrong.yaml"),
                        "{apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: {name: x}, spec: {members: 7}}");
        fabric.lab().applyManifests(wrong);
        assertThat(
                        Await.until(
                                SOON,
                                () ->
                                        String.valueOf(body("checks").get("problems"))
                                                .contains("wrong.yaml")))
                .isTrue();

        var doctor = ForkedSelvedge.start(folder.resolve("output"), "doctor", "--config=" + config);

        assertThat(doctor.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(doctor.said()).contains("! wrong.yaml:1:", "not all that is wanted counts");
    }

    @Test
    @Order(9)
    void aRevocationIsAChangeOfItsOwn() throws Exception {
        var former = latestChange();
        selvedge(
                "revoke",
                "edge2",
                "--config=" + fabric.lab().files().resolve("nodes/cloud1/node.conf"));

        assertThat(Await.until(SOON, () -> !latestChange().equals(former))).isTrue();
        var change = "convergence " + latestChange();
        assertThat(
                        Await.until(
                                LATER,
                                () -> String.valueOf(body(change).get("nodes")).contains("edge1")))
                .as("the change affects a peer of the revoked node: %s", body(change))
                .isTrue();
    }

    private static void removeEdge4FromLine1() throws IOException {
        var file = folder.resolve("communities.yaml");
        var text = Files.readString(LabUnderTest.examples().resolve("communities.yaml"));
        Files.writeString(file, text.replace(", beijing.edge4]\n---", "]\n---"));
        fabric.lab().applyManifests(file);
    }

    private static String latestChange() {
        return String.valueOf(
                ((Map<?, ?>) Objects.requireNonNull(body("convergence").get("change"))).get("id"));
    }

    private static boolean isShown(String low, String high) {
        return statusAt(Instant.now())
                .contains("\"low\":\"%s\",\"high\":\"%s\"".formatted(low, high));
    }

    private static String backup(String verb) throws IOException, InterruptedException {
        var config = fabric.lab().files().resolve("nodes/cloud1/node.conf");
        return selvedge(
                "authority",
                verb,
                "--config=" + config,
                folder.resolve("backup.jsonl.gz").toString());
    }

    private void restore() throws IOException, InterruptedException {
        loseJournal();
        assertThat(backup("import")).contains("the authority goes on above what the fabric holds");
        fabric.lab().process("cloud1").start();
    }

    private static void loseJournal() throws IOException {
        fabric.lab().process("cloud1").kill();
        try (var files =
                Files.list(fabric.lab().files().resolve("nodes/cloud1/authority/journal"))) {
            for (var file : files.toList()) {
                Files.delete(file);
            }
        }
    }

    /**
     * Returns the nodes that have not yet reported how long they took to become healthy after the change.
     */
    private static List<?> untimed(String change) {
        return body("convergence " + change).get("nodes") instanceof List<?> nodes
                ? nodes.stream()
                        .filter(node ->
                                !(node instanceof Map<?, ?> fields
                                        && fields.get("toHealthySeconds") instanceof Number))
                        .toList()
                : List.of("the response has no list of nodes");
    }

    private static String wanted() {
        return String.valueOf(body("GET /v1/status").get("wanted"));
    }

    private static Map<?, ?> body(String question) {
        try {
            return JSON.std.mapFrom(fabric.ask("cloud1", question)).get("body")
                            instanceof Map<?, ?> body
                    ? body
                    : Map.of();
        } catch (IOException notUp) {
            return Map.of();
        }
    }

    private static String selvedge(String... arguments) throws IOException, InterruptedException {
        var forked = ForkedSelvedge.start(folder.resolve("output"), arguments);
        assertThat(forked.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(forked.process().exitValue()).as(forked.said()).isZero();
        return forked.said();
    }

    /**
     * Returns the number of the node's reports in the audit history, and asserts that none is missing.
     */
    private static long reportsOf(String node) {
        var told = fates(node);
        assertThat(told).doesNotContain("missed");
        return told.stream().filter("reported"::equals).count();
    }

    private static boolean hasToldAll(String edge) {
        return outbox(edge, "depth") == 0 && reportsOf(edge) == outbox(edge, "acknowledged");
    }

    /**
     * Returns the number of reports that the node has created, acknowledged or still queued. The outbox depth alone is unsuitable: it may still fall, because the status can be older than the last acknowledgment.
     */
    private static long made(String node) {
        var status = fabric.status(node);
        return outbox(status, "acknowledged") + outbox(status, "depth");
    }

    private static long outbox(String node, String field) {
        return outbox(fabric.status(node), field);
    }

    private static long outbox(NodeAnswer status, String field) {
        return status.document().get("outbox") instanceof Map<?, ?> outbox
                        && outbox.get(field) instanceof Number number
                ? number.longValue()
                : -1;
    }

    private static List<String> fates(String name) {
        return history(name).stream().map(entry -> String.valueOf(entry.get("event"))).toList();
    }

    private static List<String> happenedSince(String name, Instant since) {
        return history(name).stream()
                .filter(entry ->
                        Instant.parse(String.valueOf(entry.get("happened"))).isAfter(since))
                .map(entry -> String.valueOf(entry.get("event")))
                .toList();
    }

    private static Instant happened(String name, String event, Instant since) {
        return history(name).stream()
                .filter(entry -> event.equals(entry.get("event")))
                .map(entry -> Instant.parse(String.valueOf(entry.get("happened"))))
                .filter(moment -> moment.isAfter(since))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns the history entries of the named object, or an empty list if the authority does not respond.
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
        return fabric.ask("cloud1", "GET " + target);
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
