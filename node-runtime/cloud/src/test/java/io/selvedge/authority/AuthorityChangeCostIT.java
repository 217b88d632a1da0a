// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.ServiceSpec;
import io.selvedge.postgres.PostgresExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the time from writing one changed manifest until its record is signed, on {@link
 * ThreeCloudNodes} and for each number of edges in {@code -Dauthority.sizes}. The results are
 * printed and written to {@code target/authority-change-cost.json}.
 */
@Tag("cluster")
@EnabledIfSystemProperty(named = "authority.sizes", matches = ".+")
class AuthorityChangeCostIT {
  private static final int WARM_UP_ROUNDS = 5;
  private static final int ROUNDS = Integer.getInteger("authority.rounds", 11);

  /** During its first minute, an authority checks the whole journal before every change. */
  private static final Duration START_PERIOD = Duration.ofSeconds(61);

  /** The pause before each change, in which the previous change ends. */
  private static final Duration PAUSE = Duration.ofMillis(300);

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path directory;

  /**
   * The results for one number of edges, by the kind of change.
   *
   * @param ratio the median, divided by the median with the first number of edges
   */
  record FleetResult(int edges, Map<String, Double> medianMillis, Map<String, Double> ratio) {}

  private interface ManifestEdit {
    void run() throws IOException;
  }

  @Test
  void measuresSingleChanges() throws Exception {
    var results = new ArrayList<FleetResult>();
    for (var size : System.getProperty("authority.sizes").split(",", -1)) {
      int edges = Integer.parseInt(size);
      var medians = measure(edges);
      var first = results.isEmpty() ? medians : results.getFirst().medianMillis();
      var ratios = new LinkedHashMap<String, Double>();
      medians.forEach((change, millis) -> {
        double ratio = millis / Objects.requireNonNull(first.get(change));
        ratios.put(change, Math.round(ratio * 100) / 100.0);
        System.out.printf(
            "FIGURE %d edges, %s: %.1f ms, ratio %.2f%n", edges, change, millis, ratio);
      });
      results.add(new FleetResult(edges, medians, ratios));
    }
    var json = new ObjectMapper().writeValueAsString(results);
    System.out.println("FIGURE " + json);
    Files.writeString(
        Files.createDirectories(Path.of("target")).resolve("authority-change-cost.json"),
        json + "\n");
  }

  private Map<String, Double> measure(int edges) throws Exception {
    var home = Files.createTempDirectory(directory, "fabric");
    try (var cloud = new ThreeCloudNodes(home, edges)) {
      var manifests = cloud.manifests();
      manifests.register(WARM_UP_ROUNDS + ROUNDS);
      cloud.start(POSTGRES);
      cloud.moveFabricEntityOffManifestReader();
      long started = System.nanoTime();
      manifests.declare("a");
      await("all edges are granted")
          .atMost(cloud.timeout())
          .pollInterval(Duration.ofSeconds(1))
          .until(
              () -> cloud.granted("a") == edges && cloud.communities() == manifests.communities());
      Thread.sleep(START_PERIOD.minusNanos(System.nanoTime() - started));
      awaitIdle(cloud);
      var samples = new LinkedHashMap<String, List<Double>>();
      for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
        var times = round(cloud, round);
        if (round >= WARM_UP_ROUNDS) {
          times.forEach((change, millis) ->
              samples.computeIfAbsent(change, _ -> new ArrayList<>()).add(millis));
        }
      }
      var medians = new LinkedHashMap<String, Double>();
      samples.forEach(
          (change, all) -> medians.put(change, all.stream().sorted().toList().get(all.size() / 2)));
      return medians;
    }
  }

  /** Waits until the audit log has caught up, so that the nodes use less than half a core. */
  private static void awaitIdle(ThreeCloudNodes cloud) {
    var last = new AtomicLong(Long.MIN_VALUE / 2);
    await("the cloud nodes are idle")
        .atMost(cloud.timeout())
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> {
          long now = cloud.nodes().stream().mapToLong(node -> node.cpuTime().toMillis()).sum();
          return now - last.getAndSet(now) < 1_000;
        });
  }

  /** Makes one change of each kind, and returns their times in milliseconds. */
  private static Map<String, Double> round(ThreeCloudNodes cloud, int round) throws Exception {
    var manifests = cloud.manifests();
    int edge = 1 + (int) ((manifests.edges() - 1L) * round / (WARM_UP_ROUNDS + ROUNDS));
    var added = LargeFabricManifests.name(manifests.edges() + round);
    var times = new LinkedHashMap<String, Double>();
    times.put(
        "changedNode",
        time(
            cloud,
            () -> manifests.move(edge, "a", "b"),
            payload ->
                payload instanceof NodeGrant grant
                    && grant.name().equals(LargeFabricManifests.name(edge))
                    && grant.zone().equals("b")));
    times.put(
        "addedNode",
        time(
            cloud,
            () -> manifests.add(added),
            payload -> payload instanceof NodeGrant grant && grant.name().equals(added)));
    times.put(
        "removedNode",
        time(cloud, () -> manifests.remove(added), Payload.Revocation.class::isInstance));
    times.put(
        "changedCommunity", time(cloud, () -> manifests.pair(edge), Community.class::isInstance));
    times.put(
        "changedService",
        time(cloud, () -> manifests.service(1 + round), ServiceSpec.class::isInstance));
    return times;
  }

  private static double time(ThreeCloudNodes cloud, ManifestEdit edit, Predicate<Payload> isResult)
      throws Exception {
    Thread.sleep(PAUSE);
    var signed = new CompletableFuture<Long>();
    cloud.onPublished(payload -> {
      if (isResult.test(payload)) {
        signed.complete(System.nanoTime());
      }
    });
    long since = System.nanoTime();
    edit.run();
    long nanos = signed.get(cloud.timeout().toSeconds(), TimeUnit.SECONDS) - since;
    return Math.round(nanos / 1e5) / 10.0;
  }
}
