// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.serialization.EventExamples;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.postgres.PostgresExtension;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the audit projections are distributed over the cloud nodes and resume on another node
 * when a cloud node fails.
 */
@Tag("slow")
class AuditProjectionsFailoverTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int ENTITIES = 8;
  private static final String SETTINGS =
      """
      akka.actor.provider = cluster
      akka.cluster.roles = [cloud]
      akka.cluster.downing-provider-class = ""
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      # Simulate a crash: do not leave the cluster gracefully.
      akka.coordinated-shutdown.run-by-actor-system-terminate = off
      akka.cluster.jmx.enabled = off
      akka.loglevel = ERROR
      """;

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private Path directory;

  @Test
  void keepsRecordingEventsAfterCloudNodeFails() throws Exception {
    var settings = TestJournals.server(POSTGRES.newDatabase(), directory);
    var names = Set.of("c1", "c2", "c3");
    try (var first = JournalDatabase.open(settings, TestJournals.of("c1", names));
        var second = JournalDatabase.open(settings, TestJournals.of("c2", names))) {
      var one = start(first);
      var other = start(second);
      var seed = Cluster.get(one.system());
      seed.join(seed.selfAddress());
      Cluster.get(other.system()).join(seed.selfAddress());
      await().atMost(TIMEOUT).until(() -> countUpMembers(one) == 2 && countUpMembers(other) == 2);
      new AuditProjections(first, () -> false).startOn(one.system());
      new AuditProjections(second, () -> false).startOn(other.system());
      long events = write(one);
      await().atMost(TIMEOUT).until(() -> countHistoryRows(first) == events);

      var gone = Cluster.get(other.system()).selfAddress();
      other.shutdownTestKit();
      seed.down(gone);
      long more = write(one);
      await().atMost(TIMEOUT).until(() -> countHistoryRows(first) == events + more);
      assertThat(countHistoryRows(first)).isEqualTo(events + more);
      one.shutdownTestKit();
    }
  }

  private static ActorTestKit start(JournalDatabase journal) {
    return ActorTestKit.create(
        "cloud",
        ConfigFactory.parseString(SETTINGS)
            .withFallback(new AuditProjections(journal, () -> false).settings())
            .withFallback(journal.settings())
            .withFallback(JournalJacksonModule.settings())
            .withFallback(ConfigFactory.load())
            .resolve());
  }

  private static long countUpMembers(ActorTestKit kit) {
    var members = Cluster.get(kit.system()).state().getMembers();
    return StreamSupport.stream(members.spliterator(), false)
        .filter(member -> member.status().equals(MemberStatus.up()))
        .count();
  }

  /**
   * Journals events for enough entities to cover every projection slice, and returns the number of
   * events.
   */
  private static long write(ActorTestKit kit) {
    var events = EventExamples.events().filter(each -> each instanceof NodeEvent).toList();
    for (int node = 0; node < ENTITIES; node++) {
      JournalEventWriter.write(kit, new EntityId(EntityKind.NODE, "beijing/n" + node), events);
    }
    return (long) ENTITIES * events.size();
  }

  private static long countHistoryRows(JournalDatabase journal) {
    try (var connection = journal.reads().getConnection();
        var statement = connection.createStatement();
        var rows = statement.executeQuery("SELECT count(*) FROM history")) {
      rows.next();
      return rows.getLong(1);
    } catch (SQLException failed) {
      throw new AssertionError(failed);
    }
  }
}
