// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.IntentSourceReadResult;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks that the cache converges to the objects of the API server, regardless of which watch
 * events it misses.
 */
class KubernetesObjectCacheProperties {
  private static final int STEPS = 200;
  private static final int NAMES = 12;
  private static final IntentSourceReadResult.Snapshot NOTHING =
      new IntentSourceReadResult.Snapshot(List.of(), List.of());

  /** A simulated API server, and a cache that receives its watch events only while connected. */
  private static final class WatchScenario {
    private final Random random;
    private final TreeMap<String, Long> server = new TreeMap<>();
    private final KubernetesObjectCache cache =
        new KubernetesObjectCache(Map.of(), 0, new BulkDeletionLimit(0, Duration.ofSeconds(1)));
    private Instant now = Instant.EPOCH;
    private long version = 1;
    private boolean connected;

    WatchScenario(long seed) {
      random = new Random(seed);
      // Keep one object permanently, because the cache treats an empty list as an error.
      server.put("always", version);
      list();
    }

    void step() {
      now = now.plusSeconds(5);
      cache.settle(now);
      version++;
      var name = "node" + random.nextInt(NAMES);
      switch (random.nextInt(6)) {
        case 0 -> connected = false;
        case 1 -> list();
        case 2, 3 -> remove(name);
        default -> {
          server.put(name, version);
          deliver(new KubernetesWatchUpdate.Changed(object(name)));
        }
      }
    }

    /**
     * Deletes an object. At most one deletion is missed while disconnected, so that no confirmation
     * is required.
     */
    private void remove(String name) {
      long missed =
          cache.objects().keySet().stream().filter(each -> !server.containsKey(each)).count();
      if ((connected || missed == 0) && server.remove(name) != null) {
        deliver(new KubernetesWatchUpdate.Deleted(name, version));
      }
    }

    private void deliver(KubernetesWatchUpdate update) {
      if (connected) {
        cache.apply(update, false, now);
      }
    }

    void list() {
      now = now.plusSeconds(5);
      var objects = server.keySet().stream().map(this::object).toList();
      cache.apply(new KubernetesWatchUpdate.FullList(version, objects), false, now);
      connected = true;
    }

    private CachedKubernetesObject object(String name) {
      return new CachedKubernetesObject(name, server.getOrDefault(name, 0L), NOTHING, "");
    }
  }

  @Property(tries = 300)
  void cacheConvergesToServerState(@ForAll long seed) {
    var scenario = new WatchScenario(seed);
    for (int i = 0; i < STEPS; i++) {
      scenario.step();
    }
    scenario.list();

    assertThat(scenario.cache.objects().keySet()).isEqualTo(scenario.server.keySet());
    assertThat(scenario.cache.objects())
        .allSatisfy((name, object) -> {
          assertThat(object.anomaly()).isNull();
          assertThat(object.version()).isEqualTo(scenario.server.get(name));
        });
    assertThat(scenario.cache.version()).isEqualTo(scenario.version);
  }
}
