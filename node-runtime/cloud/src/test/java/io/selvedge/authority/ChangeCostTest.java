// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.behavior.InMemoryEntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.directory.IncrementalManifestReader;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.model.PersistentSortedMap;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows single changes from a manifest directory to the entities, and checks that the allocated
 * memory, as a measure of the work, does not grow with the number of edges.
 */
class ChangeCostTest {
  private static final int FEW = 200;
  private static final int MANY = 1_200;

  @TempDir private Path directory;

  @Test
  void workForOneChangeDoesNotGrowWithTheFabric() throws Exception {
    var few = new Pipeline(directory.resolve("few"), FEW).measure();
    var many = new Pipeline(directory.resolve("many"), MANY).measure();

    var perEdge = new TreeMap<>(many);
    perEdge.replaceAll((stage, bytes) -> (bytes - few.getOrDefault(stage, 0L)) / (MANY - FEW));
    assertThat(perEdge)
        .allSatisfy((stage, bytes) ->
            assertThat(bytes).as("allocated bytes per edge: %s", perEdge).isLessThan(limit(stage)));
  }

  /** Returns the bytes per edge that a stage may allocate. Parsing an edge takes far more. */
  private static int limit(String stage) {
    return switch (stage) {
      case "added node: send" -> 500; // The Fabric entity compares the uid with all others.
      case "added node: policies", "removed node: policies" -> 250; // One group in 64 changes.
      default -> stage.endsWith("read") ? 800 : 60; // All files are read and compared.
    };
  }

  /** The stages of an authority, on one thread and with in-memory entities. */
  private static final class Pipeline {
    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private final LargeFabricManifests manifests;
    private final IncrementalManifestReader reader;
    private final EffectiveIntentBuilder builder;
    private final InMemoryAuthority authority;
    private final IntentReconciler reconciler;
    private final SortedMap<String, NodeKeys> keys;

    /** The smallest number of bytes that each stage has allocated for each kind of change. */
    private final Map<String, Long> allocated = new TreeMap<>();

    private long mark;

    Pipeline(Path directory, int edges) throws IOException {
      manifests = LargeFabricManifests.create(directory, edges);
      reader = new IncrementalManifestReader(new ManifestDirectoryReader(manifests.intent()));
      builder = new EffectiveIntentBuilder(directory.resolve("good"), _ -> List.of());
      authority =
          new InMemoryAuthority(
              CloudNodeMain.CLUSTER,
              new CheapSigner(FabricFixture.keys(99, 0).recordKey()),
              new Random(1));
      reconciler =
          new IntentReconciler(
              new InMemoryEntityClient(authority, InMemoryAuthority::deliver),
              CloudNodeMain.CLUSTER,
              new Random(2));
      var all = new TreeMap<String, NodeKeys>();
      for (int edge = 0; edge <= edges + 3; edge++) {
        var pair = FabricFixture.keys(edge % 256, edge / 256);
        all.put(
            edge == edges + 3 ? "cloud1" : LargeFabricManifests.name(edge),
            new NodeKeys(pair.recordKey(), pair.ikeKey()));
      }
      keys = PersistentSortedMap.copyOf(all);
    }

    Map<String, Long> measure() throws Exception {
      manifests.declare("a");
      apply("start");
      allocated.clear();
      for (int round = 0; round < 3; round++) {
        var added = LargeFabricManifests.name(manifests.edges() + round);
        manifests.move(round + 1, "a", "b");
        apply("changed node");
        manifests.add(added);
        apply("added node");
        manifests.remove(added);
        apply("removed node");
        manifests.pair(round + 1);
        apply("changed Community");
        manifests.service(round + 1);
        apply("changed Service");
      }
      return allocated;
    }

    private void apply(String change) throws Exception {
      int events = authority.eventCount();
      mark = threads.getCurrentThreadAllocatedBytes();
      var declared = (IntentSourceReadResult.Snapshot) reader.declared();
      count(change + ": read");
      var result = (IntentLoadResult.Loaded) builder.update("intent", declared);
      builder.id(result.good());
      count(change + ": assemble");
      var desired = new IntentReconciler.DesiredState(result.intent(), keys, new TreeSet<>());
      var problems = reconciler.reconcile(desired);
      count(change + ": send");
      reconciler.reconcilePolicies(desired, false, Instant.EPOCH.plusSeconds(1));
      count(change + ": policies");
      assertThat(result.errors()).isEmpty();
      assertThat(problems).isEmpty();
      assertThat(authority.eventCount()).as("events for " + change).isGreaterThan(events);
    }

    private void count(String stage) {
      long now = threads.getCurrentThreadAllocatedBytes();
      allocated.merge(stage, now - mark, Math::min);
      mark = now;
    }
  }
}
