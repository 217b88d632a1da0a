// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.failover.CloudMain.ControlCommand;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.sharding.CloudNodeLocation;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.postgres.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests authority failover with three cloud node processes and a shared PostgreSQL database, while
 * clients on every node change the desired state. The nodes are killed, restarted, partitioned and
 * frozen in turn, starting with the node that hosts the Fabric entity. With {@code
 * -Dselvedge.failover.all=true}, every fault is injected into every node.
 */
@Tag("cluster")
class AuthorityFailoverIT {
  private static final int TARGET_SECONDS = 25;

  /**
   * The longest accepted outage. It exceeds the failover target, which assumes one CPU core per
   * cloud node, because here the nodes share the CPUs with other tests.
   */
  private static final Duration MAX_OUTAGE = Duration.ofSeconds(60);

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** The longest expected interval between two replies to a client when there is no fault. */
  private static final Duration NORMAL_REPLY_GAP = Duration.ofSeconds(3);

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  private final FailoverLedger ledger = new FailoverLedger();
  private final List<CloudProcess> nodes = new ArrayList<>();
  private final Map<CloudNodeFault, List<Duration>> outages = new EnumMap<>(CloudNodeFault.class);
  @TempDir private Path directory;

  @Test
  void failsOverWithoutLostOrConflictingDecisions() throws Exception {
    var database = POSTGRES.newDatabase();
    TestJournals.server(database, directory);
    try {
      start(database.url());
      if (Boolean.getBoolean("selvedge.failover.all")) {
        for (var fault : CloudNodeFault.values()) {
          injectInTurn(Collections.nCopies(nodes.size(), fault));
        }
      } else {
        injectInTurn(List.of(CloudNodeFault.values()));
      }
      for (var node : nodes) {
        node.send(ControlCommand.STOP_LOAD);
      }
      assertJournalIsConsistent(database);
    } finally {
      nodes.forEach(CloudProcess::close);
    }
    outages.forEach((fault, gaps) -> {
      Collections.sort(gaps);
      System.out.printf(
          "FIGURE %s: all entities reply after %s (median), at most %s" + " (target %d s)%n",
          fault, seconds(gaps.get(gaps.size() / 2)), seconds(gaps.getLast()), TARGET_SECONDS);
      assertThat(gaps.getLast()).as("%s", fault).isLessThan(MAX_OUTAGE);
    });
  }

  private void start(String journal) throws Exception {
    var key = RecordKeyPair.generate(new SecureRandom()).toPem();
    for (var location : CloudNodeLocation.onLoopback("127.0.78.", 3, directory)) {
      Files.writeString(directory.resolve(location.address() + "/" + CloudMain.KEY_FILE), key);
      nodes.add(new CloudProcess(location, journal, directory.resolve("password"), ledger));
    }
    awaitAllUp();
    for (var node : nodes) {
      node.send(ControlCommand.START_LOAD);
    }
  }

  private void injectInTurn(List<CloudNodeFault> faults) throws Exception {
    var remaining = new ArrayList<>(nodes);
    for (var fault : faults) {
      if (remaining.isEmpty()) {
        remaining.addAll(nodes);
      }
      awaitReplies(nodes);
      var victim =
          remaining.stream()
              .filter(CloudProcess::hostsFabricEntity)
              .findFirst()
              .orElse(remaining.getFirst());
      remaining.remove(victim);
      inject(fault, victim);
    }
  }

  private void inject(CloudNodeFault fault, CloudProcess victim) throws Exception {
    var others = nodes.stream().filter(node -> !node.equals(victim)).toList();
    boolean wasOwner = victim.hostsFabricEntity();
    long since = System.nanoTime();
    fault.inject(victim);
    if (fault != CloudNodeFault.RESTARTED) {
      await("the other nodes to remove the faulty node")
          .atMost(TIMEOUT)
          .until(() -> others.stream().allMatch(node -> node.up().equals(names(others))));
      awaitReplies(others);
    }
    int repliesDuringFault = ledger.replies(victim.name(), since);
    fault.clear(victim);
    awaitAllUp();
    awaitReplies(nodes);
    var gaps = ledger.longestGaps(names(others), since);
    var longest = Collections.max(gaps.values());
    System.out.printf(
        "failover: %s %s%s, which received %d replies during the fault; of"
            + " %d request streams on other nodes, %d stalled for over 3 s, the"
            + " longest for %s%n",
        victim.name(),
        fault,
        wasOwner ? ", host of the Fabric entity" : "",
        repliesDuringFault,
        gaps.size(),
        gaps.values().stream().filter(it -> it.compareTo(NORMAL_REPLY_GAP) > 0).count(),
        seconds(longest));
    outages.computeIfAbsent(fault, _ -> new ArrayList<>()).add(longest);
  }

  private void awaitAllUp() {
    await("every node to see all nodes as Up")
        .atMost(TIMEOUT)
        .until(() -> nodes.stream().allMatch(node -> node.up().equals(names(nodes))));
  }

  /** Waits until every client on the given nodes has received a new reply. */
  private void awaitReplies(List<CloudProcess> at) {
    long from = System.nanoTime();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(ledger.unanswered(names(at), from)).isEmpty());
  }

  /**
   * Asserts that the journal is consistent with the replies that the clients received and with the
   * records that the nodes published.
   */
  private void assertJournalIsConsistent(TestDatabase database) throws Exception {
    var decided = ledger.decided();
    var revisions = ledger.revisions();
    var published = ledger.published();
    var contents = JournalContents.read(database);
    assertThat(decided.values().stream().mapToInt(Integer::intValue).sum())
        .as("events decided during the test")
        .isGreaterThan(100);
    contents
        .sequenceNumbers()
        .forEach((entity, numbers) ->
            assertThat(numbers)
                .as(entity)
                .containsExactlyElementsOf(
                    LongStream.rangeClosed(1, numbers.size()).boxed().toList()));
    assertThat(decided)
        .allSatisfy((entity, known) ->
            assertThat(known)
                .isLessThanOrEqualTo(
                    contents.sequenceNumbers().getOrDefault(entity, List.of()).size()));
    assertThat(contents.revisions().values())
        .allSatisfy(declared -> assertThat(declared).doesNotHaveDuplicates());
    assertThat(revisions)
        .allSatisfy((community, known) ->
            assertThat(contents.revisions().getOrDefault(community, List.of())).containsAll(known));
    assertThat(contents.published())
        .extracting(record -> record.slot() + " " + record.version())
        .doesNotHaveDuplicates();
    assertThat(new HashSet<>(contents.published())).containsAll(published);
    assertThat(contents.addresses()).isNotEmpty().doesNotHaveDuplicates();
    System.out.printf(
        "failover: %d events of %d entities, %d records published%n",
        contents.sequenceNumbers().values().stream().mapToInt(List::size).sum(),
        contents.sequenceNumbers().size(),
        contents.published().size());
  }

  private static SortedSet<String> names(List<CloudProcess> nodes) {
    return nodes.stream().map(CloudProcess::name).collect(Collectors.toCollection(TreeSet::new));
  }

  private static String seconds(Duration time) {
    return "%.1f s".formatted(time.toMillis() / 1e3);
  }
}
