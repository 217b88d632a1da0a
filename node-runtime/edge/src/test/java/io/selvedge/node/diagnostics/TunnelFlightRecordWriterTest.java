// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.status.TunnelFlightRecorder;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import io.selvedge.paths.PeerHealth;
import io.selvedge.plan.CloudEdgeAccessPlan;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TunnelFlightRecordWriterTest {
  private final AtomicLong now = new AtomicLong();
  private final TunnelFlightRecorder recorder = new TunnelFlightRecorder(now::get);

  @Test
  void savesEventsBeforeFailureAndMergesPeerEventsLater(@TempDir Path data) throws IOException {
    var answer = new AtomicReference<>("");
    var directory = Files.createDirectories(data.resolve(TunnelFlightRecordWriter.DIRECTORY));
    for (int i = 0; i < TunnelFlightRecordWriter.FILES_MAX; i++) {
      Files.createFile(directory.resolve("20200101T0000%02d-edge9.txt".formatted(i)));
    }
    recorder.onFailure(
        new TunnelFlightRecordWriter(
                "edge1",
                data,
                recorder,
                _ -> CompletableFuture.completedStage(answer.get()),
                Duration.ofMillis(50))
            ::failed);
    recorder.observe(new PeerHealth("edge2", PathHealth.HEALTHY, 0, null, PathQuality.UNKNOWN));
    now.set(5_000);
    recorder.observe(new PeerHealth("edge2", PathHealth.DOWN, 0, null, PathQuality.UNKNOWN));
    IntStream.range(0, 1_000).forEach(i -> recorder.note("edge2", "try " + i));
    Callable<String> newest =
        () -> {
          try (var files = Files.list(directory)) {
            return Files.readString(
                files
                    .filter(file -> file.toString().endsWith(".txt"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow());
          }
        };

    await()
        .until(
            newest, text -> text.contains("edge2 are missing because it could not be queried yet"));
    answer.set("2500 path: \u001b[2Jnone\nno line of a flight");
    var text = await().until(newest, content -> content.contains("path:"));

    assertThat(text)
        .containsSubsequence(
            "edge1  probes: healthy", "edge2  path:  [2Jnone", "edge1  probes: down", "try 999")
        .doesNotContain("try 500", "no line", "queried yet");
    assertThat(directory.toFile().list()).hasSize(TunnelFlightRecordWriter.FILES_MAX);
  }

  @Test
  void writesNoRecordWhenPeerWasRemovedFromPlan(@TempDir Path data) {
    var writer =
        new TunnelFlightRecordWriter(
            "edge1",
            data,
            recorder,
            _ -> CompletableFuture.completedStage("0 path: none"),
            Duration.ofMillis(50));
    failTunnel("removed");
    recorder.observe(
        withoutPeers(), new IkeSaAndRouteSnapshot(List.of(), List.of(), new TreeSet<>()), Map.of());
    failTunnel("fallen");

    writer.failed("removed");
    writer.failed("fallen");

    var directory = data.resolve(TunnelFlightRecordWriter.DIRECTORY).toFile();
    await()
        .during(Duration.ofMillis(300))
        .untilAsserted(
            () -> assertThat(directory.list()).singleElement(STRING).endsWith("-fallen.txt"));
  }

  private void failTunnel(String peer) {
    recorder.observe(new PeerHealth(peer, PathHealth.HEALTHY, 0, null, PathQuality.UNKNOWN));
    recorder.observe(new PeerHealth(peer, PathHealth.DOWN, 0, null, PathQuality.UNKNOWN));
  }

  private static NodeNetworkPlan withoutPeers() {
    return new NodeNetworkPlan(
        new RecordSubjectId("beijing", "edge1"),
        null,
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        CloudEdgeAccessPlan.NONE);
  }
}
