// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.failover.CloudMain.Order;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.sharding.Place;
import io.selvedge.pki.RecordKeys;
import io.selvedge.postgres.Database;
import io.selvedge.postgres.PostgresServer;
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
 * Tests authority failover with three cloud node processes and a shared PostgreSQL database, while clients on every node change the desired state. The nodes are killed, restarted, partitioned and frozen in turn, starting with the node that hosts the Fabric entity. With {@code -Dselvedge.failover.all=true}, every fault is injected into every node.
 */
@Tag("cluster")
class AuthorityFailoverIT {
    private static final int PROMISED_SECONDS = 25;

    /**
     * The longest accepted outage. It exceeds the failover target, which assumes one CPU core per cloud node, because here the nodes share the CPUs with other tests.
     */
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private static final Duration PATIENCE = Duration.ofSeconds(90);

    /**
     * The longest expected interval between two replies to a client when there is no fault.
     */
    private static final Duration ORDINARY = Duration.ofSeconds(3);

    @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();

    private final FailoverLedger ledger = new FailoverLedger();
    private final List<CloudProcess> nodes = new ArrayList<>();
    private final Map<Fault, List<Duration>> outages = new EnumMap<>(Fault.class);
    @TempDir private Path folder;

    @Test
    void othersDecideWithoutLossOrContradiction() throws Exception {
        var database = POSTGRES.newDatabase();
        TestJournals.server(database, folder);
        try {
            start(database.url());
            if (Boolean.getBoolean("selvedge.failover.all")) {
                for (var fault : Fault.values()) {
                    sufferInTurn(Collections.nCopies(nodes.size(), fault));
                }
            } else {
                sufferInTurn(List.of(Fault.values()));
            }
            for (var node : nodes) {
                node.order(Order.REST);
            }
            assertBooksAgree(database);
        } finally {
            nodes.forEach(CloudProcess::close);
        }
        outages.forEach((fault, silences) -> {
            Collections.sort(silences);
            System.out.printf(
                    "FIGURE %s: all entities reply after %s (median), at most %s" + " (target %d s)%n",
                    fault,
                    seconds(silences.get(silences.size() / 2)),
                    seconds(silences.getLast()),
                    PROMISED_SECONDS);
            assertThat(silences.getLast()).as("%s", fault).isLessThan(DEADLINE);
        });
    }

    private void start(String journal) throws Exception {
        var key = RecordKeys.generate(new SecureRandom()).toPem();
        for (var place : Place.onLoopback("127.0.78.", 3, folder)) {
            Files.writeString(folder.resolve(place.address() + "/" + CloudMain.KEY), key);
            nodes.add(new CloudProcess(place, journal, folder.resolve("password"), ledger));
        }
        awaitAllUp();
        for (var node : nodes) {
            node.order(Order.LOAD);
        }
    }

    private void sufferInTurn(List<Fault> faults) throws Exception {
        var spared = new ArrayList<>(nodes);
        for (var fault : faults) {
            if (spared.isEmpty()) {
                spared.addAll(nodes);
            }
            awaitAnswers(nodes);
            var victim =
                    spared.stream()
                            .filter(CloudProcess::ownsTheCluster)
                            .findFirst()
                            .orElse(spared.getFirst());
            spared.remove(victim);
            suffer(fault, victim);
        }
    }

    private void suffer(Fault fault, CloudProcess victim) throws Exception {
        var others = nodes.stream().filter(node -> !node.equals(victim)).toList();
        boolean wasOwner = victim.ownsTheCluster();
        long since = System.nanoTime();
        fault.begin(victim);
        if (fault != Fault.RESTARTED) {
            await("the other nodes to remove the faulty node")
                    .atMost(PATIENCE)
                    .until(() -> others.stream().allMatch(node -> node.up().equals(names(others))));
            awaitAnswers(others);
        }
        int meanwhile = ledger.answers(victim.name(), since);
        fault.end(victim);
        awaitAllUp();
        awaitAnswers(nodes);
        var silences = ledger.silences(names(others), since);
        var longest = Collections.max(silences.values());
        System.out.printf(
                "failover: %s %s%s, which received %d replies during the fault; of" + " %d request streams on other nodes, %d stalled for over 3 s, the" + " longest for %s%n",
                victim.name(),
                fault,
                wasOwner ? ", host of the Fabric entity" : "",
                meanwhile,
                silences.size(),
                silences.values().stream().filter(it -> it.compareTo(ORDINARY) > 0).count(),
                seconds(longest));
        outages.computeIfAbsent(fault, _ -> new ArrayList<>()).add(longest);
    }

    private void awaitAllUp() {
        await("every node to see all nodes as Up")
                .atMost(PATIENCE)
                .until(() -> nodes.stream().allMatch(node -> node.up().equals(names(nodes))));
    }

    /**
     * Waits until every client on the given nodes has received a new reply.
     */
    private void awaitAnswers(List<CloudProcess> at) {
        long from = System.nanoTime();
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(ledger.unanswered(names(at), from)).isEmpty());
    }

    /**
     * Asserts that the journal is consistent with the replies that the clients received and with the records that the nodes published.
     */
    private void assertBooksAgree(Database database) throws Exception {
        var decided = ledger.decided();
        var revisions = ledger.revisions();
        var published = ledger.published();
        var books = Books.read(database);
        assertThat(decided.values().stream().mapToInt(Integer::intValue).sum())
                .as("events decided during the test")
                .isGreaterThan(100);
        books.numbers()
                .forEach((entity, numbers) ->
                        assertThat(numbers)
                                .as(entity)
                                .containsExactlyElementsOf(
                                        LongStream.rangeClosed(1, numbers.size())
                                                .boxed()
                                                .toList()));
        assertThat(decided)
                .allSatisfy((entity, known) ->
                        assertThat(known)
                                .isLessThanOrEqualTo(
                                        books.numbers().getOrDefault(entity, List.of()).size()));
        assertThat(books.revisions().values())
                .allSatisfy(declared -> assertThat(declared).doesNotHaveDuplicates());
        assertThat(revisions)
                .allSatisfy((community, known) ->
                        assertThat(books.revisions().getOrDefault(community, List.of()))
                                .containsAll(known));
        assertThat(books.published())
                .extracting(record -> record.slot() + " " + record.version())
                .doesNotHaveDuplicates();
        assertThat(new HashSet<>(books.published())).containsAll(published);
        assertThat(books.addresses()).isNotEmpty().doesNotHaveDuplicates();
        System.out.printf(
                "failover: %d events of %d entities, %d records published%n",
                books.numbers().values().stream().mapToInt(List::size).sum(),
                books.numbers().size(),
                books.published().size());
    }

    private static SortedSet<String> names(List<CloudProcess> nodes) {
        return nodes.stream()
                .map(CloudProcess::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String seconds(Duration time) {
        return "%.1f s".formatted(time.toMillis() / 1e3);
    }
}
