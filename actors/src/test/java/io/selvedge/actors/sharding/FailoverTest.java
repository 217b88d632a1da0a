// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.sharding.Counter.Count;
import io.selvedge.actors.sharding.Counter.State;
import io.selvedge.postgres.PostgresExtension;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests sharding failover with three cloud nodes and a PostgreSQL journal. One node is partitioned,
 * downs itself, restarts and rejoins.
 */
@Tag("slow")
class FailoverTest {
  private static final int TARGET_SECONDS = 25;
  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);
  private static final List<String> IDS = List.of("a", "b", "c", "d", "e", "f");
  private static final EntityShardingConfig<Counter.Command> COUNTERS = Counter.remembered();

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path directory;

  @Test
  void movesEntitiesWithoutDuplicateEventsAfterPartition() throws Exception {
    var settings = TestJournals.server(POSTGRES.newDatabase(), directory);
    try (var cloud = new CloudNodes(3, directory)) {
      var nodes = cloud.start(settings, List.of(COUNTERS));
      var first = nodes.getFirst();
      var second = nodes.get(1);
      for (var id : IDS) {
        countAt(second, id, "before");
      }

      var partitionedSystem = first.system();
      first.partition();
      long partitionedAt = System.nanoTime();
      // The old owners have not detected the partition yet. Commands that they still accept
      // must be neither lost nor applied twice.
      var oldOwner = new ArrayList<Optional<State>>();
      IDS.forEach(id -> oldOwner.add(tryCount(first, id, "during")));
      for (var id : IDS) {
        countAt(second, id, "during");
      }
      var took = Duration.ofNanos(System.nanoTime() - partitionedAt);
      System.out.printf(
          "FIGURE all entities reply %.1f s after the partition (target %d s)%n",
          took.toMillis() / 1e3, TARGET_SECONDS);
      assertThat(oldOwner).anySatisfy(answer -> assertThat(answer).isPresent());

      // The partitioned node downs itself and restarts. It must not form a separate cluster.
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              !first.system().equals(partitionedSystem) && !first.clusterManager.uptime().isZero());
      await()
          .during(Duration.ofSeconds(10))
          .atMost(Duration.ofSeconds(12))
          .until(() -> first.clusterManager.members().isEmpty());
      first.heal();
      await("the partitioned node to rejoin the cluster")
          .atMost(Duration.ofSeconds(60))
          .until(() -> first.up().size() == 3 && second.up().size() == 3);
      for (var id : IDS) {
        assertThat(countAt(first, id, "after").count()).as(id).isEqualTo(3);
        assertThat(countAt(second, id, "after").count()).as(id).isEqualTo(3);
      }
      assertThat(journaled(first)).isEqualTo(3L * IDS.size());
    }
  }

  /** Retries the command until it gets a reply, as real callers do. The command is idempotent. */
  private static State countAt(CloudNode node, String id, String cause) {
    return await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> tryCount(node, id, cause), Optional::isPresent)
        .orElseThrow();
  }

  private static Optional<State> tryCount(CloudNode node, String id, String cause) {
    return node.sharding
        .entity(COUNTERS, id)
        .flatMap(entity -> {
          try {
            var reply = entity.<State>ask(to -> new Count(cause, to), ASK_TIMEOUT);
            return Optional.of(reply.toCompletableFuture().join());
          } catch (CompletionException unanswered) {
            return Optional.empty();
          }
        });
  }

  private static long journaled(CloudNode node) throws SQLException {
    try (var connection = node.journal.reads().getConnection();
        var statement = connection.createStatement();
        var rows =
            statement.executeQuery(
                "SELECT count(*) FROM event_journal WHERE persistence_id LIKE 'Counter|%'")) {
      rows.next();
      return rows.getLong(1);
    }
  }
}
