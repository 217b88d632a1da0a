// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.devtools.DevTools;
import io.selvedge.lab.JvmCommand;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts a site with two nodes, and checks what each tool and a real Prometheus report. Requires
 * root.
 */
@Tag("lab")
class OfflineSiteIT {
  /** Replaces the five minutes of the alerts. It exceeds the time until an outage is recorded. */
  private static final Duration PENDING = Duration.ofSeconds(100);

  private static final String OUTAGE = "site plant-a is offline (edge1, edge2)";

  @TempDir private Path directory;

  @Test
  void reportsOfflineSiteOnceInEachTool() throws IOException {
    try (var fabric = LabUnderTest.up("offline");
        var prometheus =
            new LabPrometheus(fabric, directory, PENDING, node -> reachesFromCloud(fabric, node))) {
      fabric.awaitStable();
      eventually(() ->
          assertThat(run(fabric, "get", "sites").out()).containsPattern("plant-a +healthy +2/2"));
      assertThat(fabric.loggedWarnings()).as("a clean start").isEmpty();
      var cut = Instant.now().toString();
      fabric.lab().cut(NetworkPartition.of("plant-a", null));

      eventually(() ->
          assertThat(prometheus.query("selvedge_node_unhealthy{health='offline'}")).hasSize(2));
      fabric.logMeasurement("the outage is recorded; the cut began at " + cut);
      var fired = new HashSet<String>();
      eventually(() -> {
        fired.addAll(prometheus.firing());
        assertThat(fired).contains("SelvedgeSiteOffline sites/plant-a");
      });
      var doctor = run(fabric, "doctor");
      assertThat(fired).hasSize(1);
      assertThat(prometheus.query("up == 0")).hasSize(2);

      assertThat(doctor.out())
          .containsPattern("edge1 +offline")
          .containsPattern("edge4 +healthy +2 of 2")
          .contains("3 of 5 nodes are healthy, 2 offline");
      assertThat(doctor.out().lines().filter(line -> line.matches(" *[-!] .*")))
          .singleElement()
          .asString()
          .contains("- site plant-a (edge1, edge2) is offline since");
      assertThat(doctor.code()).isZero();
      assertThat(run(fabric, "doctor", "edge1").out())
          .contains("site plant-a")
          .doesNotContain("edge4");
      assertThat(run(fabric, "doctor", "plant-b").out())
          .contains("edge3")
          .doesNotContain("plant-a");
      assertThat(run(fabric, "doctor", "edge9").err()).contains("not found");
      assertThat(run(fabric, "status", "--wait", "--timeout=30s").code()).isZero();
      assertThat(run(fabric, "get", "sites").out()).containsPattern("plant-a +offline +0/2");
      assertThat(run(fabric, "get", "events").out()).containsOnlyOnce(OUTAGE);
      assertThat(run(fabric, "history", "edge1").out()).containsOnlyOnce(OUTAGE);
      assertThat(run(fabric, "history", "--since", cut).out().lines().skip(1))
          .singleElement()
          .asString()
          .contains(OUTAGE);

      var nodes = fabric.lab().files().resolve("intent/nodes.yaml");
      var labeled =
          Files.readString(nodes)
              .replaceAll(
                  "( +)selvedge.io/site: .*plant-a.*",
                  "$0\n$1selvedge.io/expected-offline: 'true'");
      Files.move(
          Files.writeString(nodes.resolveSibling(".new"), labeled),
          nodes,
          StandardCopyOption.ATOMIC_MOVE);
      eventually(() -> assertThat(prometheus.query("ALERTS")).isEmpty());
      assertThat(run(fabric, "doctor").out()).contains("as expected");

      fabric.lab().heal(NetworkPartition.of("plant-a", null));
      eventually(
          () -> assertThat(run(fabric, "doctor").out()).contains("5 of 5 nodes are healthy"));
      eventually(() ->
          assertThat(run(fabric, "history", "plant-a").out())
              .containsOnlyOnce(OUTAGE)
              .contains("online"));
      eventually(() ->
          assertThat(run(fabric, "history", "edge1").out())
              .contains("node is degraded")
              .doesNotContain("node is down"));
      assertThat(run(fabric, "status", "--at", Instant.parse(cut).plusSeconds(50).toString()).out())
          .containsPattern("edge1 +offline");
    }
  }

  /** A scrape from the cloud uses the pod network, so it fails during a cut. */
  private static boolean reachesFromCloud(LabUnderTest fabric, String node) {
    var ping = List.of("ping", "-c1", "-W1", fabric.lab().podAddress(node + "-a").toString());
    return ProcessRunner.run(fabric.lab().netns("cloud1-a").command(ping), "").code() == 0;
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofMinutes(5))
        .pollInterval(Duration.ofSeconds(3))
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(assertion);
  }

  private static ProcessRunner.Result run(LabUnderTest fabric, String... words) {
    var arguments = new ArrayList<>(List.of(words));
    arguments.add("--config=" + fabric.lab().files().resolve("nodes/cloud1/node.conf"));
    var result =
        ProcessRunner.run(
            fabric
                .lab()
                .netns("cloud1")
                .command(JvmCommand.of(DevTools.class.getName(), arguments)),
            "");
    fabric.logMeasurement(String.join(" ", words) + "\n" + result.out() + result.err());
    return result;
  }
}
