// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.audit.FabricStatusBuilder.TimestampedFact;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Mirrors the audit facts that are currently valid in memory.
 *
 * <p>An update reads the facts that started recently. A late report can start at any earlier time,
 * so an update also reads a checksum of all valid facts, and then longer periods until the checksum
 * matches. The checksum needs a scan, so a large fabric verifies it less often. The status at a
 * past time combines the mirror with the facts that have ended since then, which are always read
 * from the database.
 */
public final class JdbcAuditStatusReader implements AuditStatusReader {
  private static final long FIRST_WINDOW_MILLIS = 30_000;
  private static final int WINDOW_GROWTH = 8;

  /** The number of facts that adds one second to the interval between two checksums. */
  private static final int CHECKED_FACTS_PER_SECOND = 10_000;

  /**
   * The interval of complete reloads. The checksum misses a late report that replaces a fact with
   * the same start time.
   */
  private static final Duration RELOAD_INTERVAL = Duration.ofMinutes(5);

  /**
   * The heap that is reserved for each fact. It covers the mirror, the states that readers derive
   * from it, and the rest of the authority, whose JVM exits if it runs out of memory.
   */
  private static final int HEAP_BYTES_PER_FACT = 2_560;

  private static final String COLUMNS = "kind, entity, part, begins, fact, ends";

  private final DataSource database;
  private final JdbcAuditTrail trail;
  private final long maxFacts;
  private final int checkedFactsPerSecond;

  /** Caches parsed facts by their JSON, because a node reports equal facts for many tunnels. */
  private final Map<String, AuditedStateFact> parsed = new ConcurrentHashMap<>();

  private volatile @Nullable FactSnapshot mirror;

  /** The time at which the mirror was last known to be complete. Guarded by this. */
  private Instant verified = Instant.EPOCH;

  private record FactKey(EntityId entity, String name) {}

  /** An immutable copy of the valid facts, with the status that they describe. */
  private record FactSnapshot(
      Map<FactKey, TimestampedFact> facts, FabricStatus status, Instant loaded) {}

  /** The facts that one query returned, in which null marks a removal, and the checksum or 0. */
  private record FactChanges(
      Map<FactKey, @Nullable TimestampedFact> facts, long count, long startSum) {
    boolean matches(Map<FactKey, TimestampedFact> all) {
      return all.size() == count
          && all.values().stream().mapToLong(FactChanges::checksum).sum() == startSum;
    }

    /** Returns a remainder of the start time, whose sum cannot overflow in the database. */
    private static long checksum(TimestampedFact fact) {
      return fact.since().toEpochMilli() % Integer.MAX_VALUE;
    }
  }

  /**
   * Creates a replay without reading the database.
   *
   * @param database a source of connections in auto-commit mode
   */
  public JdbcAuditStatusReader(DataSource database) {
    this(
        database, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_FACT, CHECKED_FACTS_PER_SECOND);
  }

  JdbcAuditStatusReader(DataSource database, long maxFacts, int checkedFactsPerSecond) {
    this.checkedFactsPerSecond = checkedFactsPerSecond;
    this.maxFacts = maxFacts;
    this.database = database;
    this.trail = new JdbcAuditTrail(database);
  }

  @Override
  public FabricStatus current(Instant now) {
    return update(now).status();
  }

  private synchronized FactSnapshot update(Instant now) {
    var known = mirror;
    var next =
        known == null || Duration.between(known.loaded(), now).abs().compareTo(RELOAD_INTERVAL) > 0
            ? load(now)
            : update(known, now);
    mirror = next;
    return next;
  }

  private FactSnapshot update(FactSnapshot known, Instant now) {
    boolean verify =
        Duration.between(verified, now).abs().toSeconds()
            >= known.facts().size() / checkedFactsPerSecond;
    for (long window = FIRST_WINDOW_MILLIS; window < now.toEpochMilli(); window *= WINDOW_GROWTH) {
      var changes = changesSince(now.toEpochMilli() - window, verify);
      requireRoom(changes.count());
      var facts = apply(known.facts(), changes);
      requireRoom(facts.size());
      if (!verify || changes.matches(facts)) {
        verified = verify ? now : verified;
        return facts.equals(known.facts()) ? known : mirror(facts, now, known.loaded());
      }
    }
    return load(now);
  }

  private FactSnapshot load(Instant now) {
    requireRoom(changesSince(RelationalIntervalTree.NEVER, true).count());
    // The order of the rows is also their order in memory, which makes a scan faster.
    var facts = new LinkedHashMap<FactKey, TimestampedFact>();
    streamRows(
        "SELECT %s FROM audit_fact WHERE tree_node = %d"
            .formatted(COLUMNS, RelationalIntervalTree.OPEN),
        row -> {
          var part = part(row);
          facts.put(part, fact(part, row));
        });
    verified = now;
    return mirror(facts, now, now);
  }

  private void requireRoom(long facts) {
    if (facts > maxFacts) {
      throw new AuditUnavailableException(
          ("the fabric's state has more than %d entries, which do not fit into this"
                  + " node's heap; give its container or host more memory")
              .formatted(maxFacts));
    }
  }

  private FactSnapshot mirror(Map<FactKey, TimestampedFact> facts, Instant now, Instant loaded) {
    var builder = new FabricStatusBuilder();
    facts.values().forEach(builder::add);
    return new FactSnapshot(facts, builder.at(now, trail::nodeNames), loaded);
  }

  private static Map<FactKey, TimestampedFact> apply(
      Map<FactKey, TimestampedFact> known, FactChanges changes) {
    if (changes.facts().entrySet().stream()
        .allMatch(each -> Objects.equals(each.getValue(), known.get(each.getKey())))) {
      return known;
    }
    var facts = new LinkedHashMap<>(known);
    for (var change : changes.facts().entrySet()) {
      var fact = change.getValue();
      if (fact == null) {
        facts.remove(change.getKey());
      } else {
        facts.put(change.getKey(), fact);
      }
    }
    return facts;
  }

  /** Reads the changes and the checksum in one statement, so that they are consistent. */
  private FactChanges changesSince(long millis, boolean withChecksum) {
    var select = "SELECT %s FROM audit_fact WHERE begins >= %d AND ".formatted(COLUMNS, millis);
    var sql =
        String.join(
            " UNION ALL ",
            select + "tree_node = " + RelationalIntervalTree.OPEN,
            select
                + "tree_node = %d AND ends = %d"
                    .formatted(RelationalIntervalTree.NO_FACT, RelationalIntervalTree.NEVER));
    if (withChecksum) {
      sql +=
          (" UNION ALL SELECT '', '', '', CAST(COALESCE(SUM(MOD(begins, %d)), 0) AS"
                  + " BIGINT), '', COUNT(*) FROM audit_fact WHERE tree_node = %d")
              .formatted(Integer.MAX_VALUE, RelationalIntervalTree.OPEN);
    }
    var facts = new HashMap<FactKey, @Nullable TimestampedFact>();
    var checksum = new long[2];
    forEachRow(
        sql,
        row -> {
          if (row.getString(1).isEmpty()) {
            checksum[0] = row.getLong(6);
            checksum[1] = row.getLong(4);
          } else {
            requireRoom(facts.size());
            var part = part(row);
            facts.put(part, row.getString(5) == null ? null : fact(part, row));
          }
        });
    return new FactChanges(facts, checksum[0], checksum[1]);
  }

  @Override
  public FabricStatus statusAt(Instant moment) {
    var known = mirror;
    var valid = (known == null ? update(moment) : known).facts();
    long millis = Math.clamp(moment.toEpochMilli(), 1, RelationalIntervalTree.LATEST);
    var builder = new FabricStatusBuilder();
    // The mirror may still contain a fact that has ended since the last update.
    var ended = new HashSet<FactKey>();
    streamRows(
        JdbcAuditTrail.endedFactsSql(COLUMNS, millis),
        row -> {
          var part = part(row);
          ended.add(part);
          requireRoom(ended.size());
          builder.add(fact(part, row));
        });
    valid.forEach((part, fact) -> {
      if (!fact.since().isAfter(moment) && !ended.contains(part)) {
        builder.add(fact);
      }
    });
    trail.requireRetained(moment);
    return builder.at(moment, trail::nodeNames);
  }

  @Override
  public List<ChangesPerPeriod> activity(Instant from, long periodMillis, int periods) {
    long start = from.toEpochMilli();
    var failed =
        Stream.of("lost", "refused", "DOWN", "DEGRADED")
            .map("fact LIKE '%%\"health\":\"%s\"%%'"::formatted)
            .collect(Collectors.joining(" OR "));
    var sql =
        ("SELECT slot, COUNT(*), SUM(failed) FROM (SELECT (begins - %d) / %d AS slot,"
                + " CASE WHEN %s THEN 1 ELSE 0 END AS failed FROM audit_fact"
                + " WHERE begins >= %d AND begins < %d) AS changes GROUP BY slot")
            .formatted(start, periodMillis, failed, start, start + periodMillis * periods);
    var counts = new ArrayList<>(Collections.nCopies(periods, new ChangesPerPeriod(0, 0)));
    forEachRow(
        sql, row -> counts.set(row.getInt(1), new ChangesPerPeriod(row.getInt(2), row.getInt(3))));
    return counts;
  }

  @Override
  public @Nullable Instant changeBefore(Instant moment) {
    return firstOrLastChange("MAX", 0, moment.toEpochMilli());
  }

  @Override
  public @Nullable Instant changeAfter(Instant moment) {
    return firstOrLastChange("MIN", moment.toEpochMilli(), Long.MAX_VALUE);
  }

  /** Searches an open interval, without the changes at whose time the state has expired. */
  private @Nullable Instant firstOrLastChange(String function, long after, long before) {
    var expiredUntil = Objects.requireNonNullElse(trail.expiredUntil(), Instant.EPOCH);
    var sql =
        "SELECT %s(begins) FROM audit_fact WHERE begins > %d AND begins < %d"
            .formatted(function, Math.max(after, expiredUntil.toEpochMilli() - 1), before);
    var millis = new long[1];
    forEachRow(sql, row -> millis[0] = row.getLong(1));
    return millis[0] == 0 ? null : Instant.ofEpochMilli(millis[0]);
  }

  private static FactKey part(ResultSet row) throws SQLException {
    return new FactKey(
        new EntityId(EntityKind.valueOf(row.getString(1)), row.getString(2)), row.getString(3));
  }

  private TimestampedFact fact(FactKey part, ResultSet row) throws SQLException {
    if (parsed.size() > maxFacts) {
      parsed.clear();
    }
    long ends = row.getLong(6);
    return new TimestampedFact(
        part.entity(),
        Instant.ofEpochMilli(row.getLong(4)),
        parsed.computeIfAbsent(row.getString(5), AuditJson::fact),
        ends == RelationalIntervalTree.NEVER ? null : Instant.ofEpochMilli(ends));
  }

  /** Reads a large result, which H2 would copy to a temporary file unless it runs lazily. */
  private void streamRows(String sql, JdbcAuditTrail.RowConsumer consumer) {
    try (var connection = database.getConnection();
        var statement = connection.createStatement()) {
      if (connection.getMetaData().getDatabaseProductName().equals("H2")) {
        statement.execute("SET LAZY_QUERY_EXECUTION TRUE");
        try (var rows = statement.executeQuery(sql)) {
          while (rows.next()) {
            consumer.accept(rows);
          }
          return;
        } finally {
          statement.execute("SET LAZY_QUERY_EXECUTION FALSE");
        }
      }
    } catch (SQLException failed) {
      throw new AuditUnavailableException(failed);
    }
    forEachRow(sql, consumer);
  }

  private void forEachRow(String sql, JdbcAuditTrail.RowConsumer consumer) {
    JdbcAuditTrail.forEachRow(database, sql, consumer);
  }
}
