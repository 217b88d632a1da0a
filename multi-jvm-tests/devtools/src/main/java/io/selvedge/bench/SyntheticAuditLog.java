// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.selvedge.actors.audit.AuditEvent;
import io.selvedge.actors.audit.AuditFact;
import io.selvedge.actors.audit.AuditFactChange;
import io.selvedge.actors.audit.HistoryEntry;
import io.selvedge.actors.audit.JdbcAuditRecorder;
import io.selvedge.actors.audit.TunnelHealth;
import io.selvedge.actors.command.TunnelId;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Subject;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Writes the audit log of a simulated fabric. Each site has ten edges, and each edge has a tunnel
 * to the connector and to the next edge of its site. During the last hour, one site in five lost
 * its connection to the cloud for five minutes.
 */
final class SyntheticAuditLog {
    static final int SITE_SIZE = 10;
    static final Duration HISTORY = Duration.ofHours(1);

    private static final int CONNECTOR = -1;
    private static final int BATCH_SIZE = 500;

    private final DataSource database;
    private final List<AuditEvent> pending = new ArrayList<>();
    private final Map<EntityId, Long> sequences = new HashMap<>();

    SyntheticAuditLog(DataSource database) {
        this.database = database;
    }

    void fill(int edges, Instant now) throws SQLException {
        var start = now.minus(HISTORY).minusSeconds(60);
        declare(CONNECTOR, start);
        for (int edge = 0; edge < edges; edge++) {
            declare(edge, start);
            int next = edge / SITE_SIZE * SITE_SIZE + (edge + 1) % SITE_SIZE;
            for (int peer : List.of(CONNECTOR, next)) {
                tunnel(edge, peer, TunnelHealth.ESTABLISHED, start, edge, peer);
            }
            int site = edge / SITE_SIZE;
            if (site % 5 == 1) {
                var cut = now.minus(HISTORY).plusSeconds(site * 37L % 3_000);
                tunnel(edge, CONNECTOR, TunnelHealth.LOST, cut, edge, CONNECTOR);
                var healed = cut.plusSeconds(300);
                tunnel(edge, CONNECTOR, TunnelHealth.ESTABLISHED, healed, edge, CONNECTOR);
            }
        }
        commit();
    }

    /** Records that the connector has lost an edge which has had no earlier outage. */
    void disconnect(int edge, Instant time) throws SQLException {
        sequences.put(tunnelId(edge, CONNECTOR), 1L);
        tunnel(edge, CONNECTOR, TunnelHealth.LOST, time, CONNECTOR);
        commit();
    }

    private void declare(int node, Instant time) {
        boolean edge = node != CONNECTOR;
        var name = edge ? "edge-%05d".formatted(node) : "connector";
        var site = edge ? "site-%04d".formatted(node / SITE_SIZE) : "";
        var roles = edge ? List.of("edge") : List.of("cloud", "connector");
        var communities = edge ? List.of(site) : List.<String>of();
        int high = (node + 1) / 256;
        int low = (node + 1) % 256;
        add(
                new EntityId(EntityKind.NODE, subject(node).toString()),
                time,
                name,
                List.of(
                        new AuditFactChange(
                                "wanted",
                                new AuditFact.OfNode(
                                        name, roles, site, "", "", communities, List.of())),
                        new AuditFactChange(
                                "allotted",
                                new AuditFact.NodeAllocation(
                                        "100.64.%d.%d".formatted(high, low),
                                        List.of("10.%d.%d.0/24".formatted(high, low)))),
                        new AuditFactChange(
                                "health",
                                new AuditFact.Problem("", HealthChange.Level.HEALTHY, null))));
    }

    private void tunnel(int one, int other, TunnelHealth health, Instant time, int... reporters) {
        add(
                tunnelId(one, other),
                time,
                null,
                IntStream.of(reporters)
                        .mapToObj(reporter -> subject(reporter).toString())
                        .map(end ->
                                new AuditFactChange(
                                        end, new AuditFact.TunnelEnd(end, health, "direct")))
                        .toList());
    }

    private void add(
            EntityId entity, Instant time, @Nullable String name, List<AuditFactChange> changes) {
        var entry =
                new HistoryEntry(
                        entity,
                        sequences.merge(entity, 1L, Long::sum),
                        "simulated",
                        "simulated event",
                        new HybridTimestamp(time.toEpochMilli(), 0),
                        null,
                        time,
                        null,
                        null,
                        "{}");
        pending.add(new AuditEvent(entry, changes, name));
    }

    private void commit() throws SQLException {
        // In a random order of keys, H2 would rewrite most pages of its indexes for each batch.
        pending.sort(Comparator.comparing(AuditEvent::entity));
        try (var connection = database.getConnection()) {
            connection.setAutoCommit(false);
            for (var batch : pending.stream().gather(Gatherers.windowFixed(BATCH_SIZE)).toList()) {
                new JdbcAuditRecorder(connection).record(batch);
                connection.commit();
            }
            connection.setAutoCommit(true);
        }
        pending.clear();
    }

    private static EntityId tunnelId(int one, int other) {
        return new EntityId(
                EntityKind.TUNNEL, TunnelId.of(subject(one), subject(other)).toString());
    }

    /** Returns an id that is as long as the id of a Kubernetes Node. */
    private static Subject subject(int node) {
        return new Subject(
                "bench", UUID.nameUUIDFromBytes(String.valueOf(node).getBytes(UTF_8)).toString());
    }
}
