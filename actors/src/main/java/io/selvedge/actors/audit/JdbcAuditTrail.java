// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.audit.FabricStatusBuilder.TimestampedFact;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.TextFormatting;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Answers audit queries from the tables that {@link JdbcAuditRecorder} fills in the journal's
 * database.
 */
public final class JdbcAuditTrail implements AuditTrail {
  private static final String BOOKKEEPING_EVENTS =
      TextFormatting.join(", ", Query.BOOKKEEPING_EVENTS, "'%s'"::formatted);

  private final DataSource database;

  /**
   * Creates an audit trail that reads from the given database.
   *
   * @param database a source of connections in auto-commit mode
   */
  public JdbcAuditTrail(DataSource database) {
    this.database = database;
  }

  @Override
  public HistoryResult history(Query query) {
    try (var connection = database.getConnection()) {
      if (query.name().isEmpty()) {
        return new HistoryResult.Entries(fabricEntries(connection, query), null);
      }
      var resolution = new JdbcEntityNameLookup(connection).resolve(query.kind(), query.name());
      if (resolution instanceof EntityNameResolver.Resolution.Entity(var id)) {
        return new HistoryResult.Entries(
            id.kind() == EntityKind.NODE
                ? nodeEntries(connection, id, query)
                : entries(connection, id, "%", query),
            expiredUntil(connection, id, query));
      }
      var why = ((EntityNameResolver.Resolution.Unresolved) resolution).why();
      if (!(why instanceof HistoryResult.EntityNotFound)) {
        return why;
      }
      if (isPolicy(connection, query)) {
        var pattern = PolicyAuditEventMapper.summaryPattern(query.name());
        return new HistoryResult.Entries(
            entries(connection, PolicyEntityIds.HISTORY, pattern, query), null);
      }
      var site = new EntityId(EntityKind.SITE, query.name());
      return isSite(connection, query)
          ? new HistoryResult.Entries(
              entries(connection, site, "%", query), expiredUntil(connection, site, query))
          : why;
    } catch (SQLException failed) {
      throw new AuditUnavailableException(failed);
    }
  }

  @Override
  public FabricStatus statusAt(Instant moment) {
    long millis = Math.clamp(moment.toEpochMilli(), 1, RelationalIntervalTree.LATEST);
    var builder = new FabricStatusBuilder();
    forEachRow(database, factsAtSql(millis), row -> builder.add(datedFact(row)));
    requireRetained(moment);
    return builder.at(moment, this::nodeNames);
  }

  /** Returns the time up to which events of any entity have expired, or null if none has. */
  @Nullable Instant expiredUntil() {
    try (var connection = database.getConnection()) {
      return new JdbcAuditCheckpoints(connection).expiredUntil();
    } catch (SQLException failed) {
      throw new AuditUnavailableException(failed);
    }
  }

  /**
   * Throws {@link AuditExpiredException} if the state at a time is incomplete. Call this method
   * after reading the state, so that it also detects concurrent pruning.
   */
  void requireRetained(Instant moment) {
    var expiredUntil = expiredUntil();
    if (expiredUntil != null && moment.isBefore(expiredUntil)) {
      throw new AuditExpiredException(moment, expiredUntil);
    }
  }

  private static @Nullable Instant expiredUntil(Connection connection, EntityId id, Query query)
      throws SQLException {
    var checkpoint = new JdbcAuditCheckpoints(connection).of(id);
    return query.after() < checkpoint.sequence() && millis(query.since(), 0) <= checkpoint.millis()
        ? checkpoint.expiredUntil()
        : null;
  }

  /** Receives one row of a query result. */
  @FunctionalInterface
  interface RowConsumer {
    void accept(ResultSet row) throws SQLException;
  }

  /** Runs a query without loading its whole result into memory. */
  static void forEachRow(DataSource database, String sql, RowConsumer consumer) {
    try (var connection = database.getConnection()) {
      // In auto-commit mode, the PostgreSQL driver loads all rows before it returns the first
      // row.
      connection.setAutoCommit(false);
      try (var query = connection.prepareStatement(sql)) {
        query.setFetchSize(1_000);
        try (var rows = query.executeQuery()) {
          while (rows.next()) {
            consumer.accept(rows);
          }
        }
      } finally {
        connection.rollback();
        connection.setAutoCommit(true);
      }
    } catch (SQLException failed) {
      throw new AuditUnavailableException(failed);
    }
  }

  @Override
  public Map<String, String> nodeNames() {
    var sql =
        "SELECT kind, entity, begins, fact, ends FROM audit_fact WHERE kind = 'NODE'"
            + " AND part = ? AND fact IS NOT NULL ORDER BY begins";
    var names = new LinkedHashMap<String, String>();
    var part = NodeAuditEventMapper.DECLARATION_PART;
    for (var dated : query(sql, JdbcAuditTrail::datedFact, part)) {
      if (dated.fact() instanceof AuditedStateFact.DeclaredNodeAttributes node) {
        names.putLast(dated.entity().id(), node.name());
      }
    }
    return names;
  }

  /** Returns a number that changes whenever the health of a node or tunnel changes. */
  public long healthVersion() {
    var sql =
        "SELECT SUM(begins) FROM audit_fact WHERE tree_node = %d AND part LIKE '%s%%'"
            .formatted(RelationalIntervalTree.OPEN, AuditFactChange.HEALTH_PART);
    return query(sql, row -> row.getLong(1)).getFirst();
  }

  @Override
  public @Nullable Instant firstEventTime() {
    long millis = query("SELECT MIN(happened) FROM history", row -> row.getLong(1)).getFirst();
    return millis == 0 ? null : Instant.ofEpochMilli(millis);
  }

  /**
   * Builds the SQL query for the state of all entities at a time, given as Unix time in
   * milliseconds. Numbers are inlined instead of being bound as parameters, so that H2 and
   * PostgreSQL plan the query for the actual values. Inlining is safe because this method computes
   * all the numbers itself.
   */
  private static String factsAtSql(long millis) {
    var columns = "kind, entity, begins, fact, ends";
    return "SELECT %s FROM audit_fact WHERE tree_node = %d AND begins <= %d UNION ALL %s"
        .formatted(columns, RelationalIntervalTree.OPEN, millis, endedFactsSql(columns, millis));
  }

  /** Builds the SQL query for the facts that were valid at a time and have ended since. */
  static String endedFactsSql(String columns, long millis) {
    var select = "SELECT %s FROM audit_fact s ".formatted(columns);
    var join = "JOIN (VALUES %s) AS n (node) ON s.tree_node = n.node ";
    var parts = new ArrayList<String>();
    var before = RelationalIntervalTree.before(millis);
    if (!before.isEmpty()) {
      parts.add(select + join.formatted(values(before)) + "WHERE ends > " + millis);
    }
    parts.add(
        select
            + join.formatted(values(RelationalIntervalTree.from(millis)))
            + "WHERE begins <= "
            + millis);
    return String.join(" UNION ALL ", parts);
  }

  private static String values(List<Long> nodes) {
    return TextFormatting.join(", ", nodes, "(CAST(%d AS BIGINT))"::formatted);
  }

  private static TimestampedFact datedFact(ResultSet row) throws SQLException {
    long ends = row.getLong(5);
    return new TimestampedFact(
        new EntityId(EntityKind.valueOf(row.getString(1)), row.getString(2)),
        Instant.ofEpochMilli(row.getLong(3)),
        AuditJson.fact(row.getString(4)),
        ends == RelationalIntervalTree.NEVER ? null : Instant.ofEpochMilli(ends));
  }

  /**
   * Returns whether the query names a network policy. The names of policies are not in the table of
   * names, where they would make the name of a Service ambiguous.
   */
  private static boolean isPolicy(Connection connection, Query query) throws SQLException {
    var id = PolicyEntityIds.HISTORY;
    var sql = "SELECT 1 FROM history WHERE kind = ? AND entity = ? AND message LIKE ? LIMIT 1";
    var pattern = PolicyAuditEventMapper.summaryPattern(query.name());
    return (query.kind() == null || query.kind() == id.kind())
        && !JdbcStatements.query(connection, sql, _ -> true, id.kind().name(), id.id(), pattern)
            .isEmpty();
  }

  /** Returns whether the query names a site that has had an outage, or that has nodes. */
  private static boolean isSite(Connection connection, Query query) throws SQLException {
    var sql =
        "SELECT 1 FROM history WHERE kind = 'SITE' AND entity = ? UNION ALL"
            + " SELECT 1 FROM audit_fact WHERE kind = 'NODE' AND POSITION(? IN fact) > 0 LIMIT 1";
    var field = "\"site\":\"%s\"".formatted(query.name());
    return (query.kind() == null || query.kind() == EntityKind.SITE)
        && !JdbcStatements.query(connection, sql, _ -> true, query.name(), field).isEmpty();
  }

  /** Returns the entries of a node, with the outages of its site that affected it. */
  private static List<AuditHistoryEntry> nodeEntries(
      Connection connection, EntityId id, Query query) throws SQLException {
    var entries = new ArrayList<>(entries(connection, id, "%", query));
    var sql =
        "SELECT fact FROM audit_fact WHERE kind = 'NODE' AND entity = ? AND part = ? AND fact IS"
            + " NOT NULL";
    var outages = new HashSet<AuditHistoryEntry>();
    for (var fact :
        JdbcStatements.query(
            connection,
            sql,
            row -> AuditJson.fact(row.getString(1)),
            id.id(),
            NodeAuditEventMapper.DECLARATION_PART)) {
      var node = (AuditedStateFact.DeclaredNodeAttributes) fact;
      outages.addAll(
          latest(
              connection,
              query,
              "kind = 'SITE' AND entity = ? AND POSITION(? IN details) > 0",
              node.site(),
              '"' + node.name() + '"'));
    }
    entries.addAll(outages);
    entries.sort(AuditHistorySorter.BY_TIME);
    return query.after() > 0
        ? entries
        : entries.subList(Math.max(0, entries.size() - query.limit()), entries.size());
  }

  /** Returns the entries of all entities. Most reports of nodes need a kind or {@code notes}. */
  private static List<AuditHistoryEntry> fabricEntries(Connection connection, Query query)
      throws SQLException {
    var kind = query.kind() == null ? "1 = 1" : "kind = '%s'".formatted(query.kind().name());
    var omitted =
        " AND event NOT IN (%s)".formatted(BOOKKEEPING_EVENTS)
            + (query.kind() == null
                ? " AND (reporter IS NULL OR event IN ('record-rejected', 'fault')) AND kind <>"
                    + " 'SERVICE'"
                : "");
    return latest(connection, query, query.notes() ? kind : kind + omitted);
  }

  /** Returns the latest entries of the queried period that meet an SQL condition, oldest first. */
  private static List<AuditHistoryEntry> latest(
      Connection connection, Query query, String condition, Object... parameters)
      throws SQLException {
    var sql =
        "SELECT * FROM history WHERE %s AND happened >= %d AND happened < %d ORDER BY happened DESC LIMIT %d"
            .formatted(
                condition,
                millis(query.since(), 0),
                millis(query.until(), Long.MAX_VALUE),
                query.limit());
    JdbcStatements.RowMapper<AuditHistoryEntry> entry =
        row ->
            entry(
                new EntityId(EntityKind.valueOf(row.getString("kind")), row.getString("entity")),
                row);
    return JdbcStatements.query(connection, sql, entry, parameters).stream()
        .sorted(AuditHistorySorter.BY_TIME)
        .toList();
  }

  @Override
  public List<FabricStatus.NodeHealthPeriod> outagesOf(String node) {
    var sql =
        "SELECT kind, entity, begins, fact, ends FROM audit_fact"
            + " WHERE kind = 'SITE' AND part = ? AND fact IS NOT NULL";
    return query(sql, JdbcAuditTrail::datedFact, AuditFactChange.OFFLINE_PART + node).stream()
        .map(each -> new FabricStatus.NodeHealthPeriod("offline", null, each.since(), each.until()))
        .toList();
  }

  /** Returns the start of each recorded outage, by site and node name. */
  public Map<String, Map<String, Instant>> outages() {
    var sql =
        "SELECT kind, entity, begins, fact, ends FROM audit_fact WHERE tree_node = %d AND kind = 'SITE'"
            .formatted(RelationalIntervalTree.OPEN);
    var recorded = new HashMap<String, Map<String, Instant>>();
    for (var dated : query(sql, JdbcAuditTrail::datedFact)) {
      if (dated.fact() instanceof AuditedStateFact.Offline(var node)) {
        recorded
            .computeIfAbsent(dated.entity().id(), _ -> new HashMap<>())
            .put(node, dated.since());
      }
    }
    return recorded;
  }

  /** Returns the current status of all nodes, with only the tunnels of the nodes with these ids. */
  public FabricStatus statusWithTunnelsOf(Collection<String> connectors, Instant now) {
    var sql =
        "SELECT kind, entity, begins, fact, ends FROM audit_fact WHERE tree_node = %d AND (kind IN ('NODE', 'SITE')%s)"
            .formatted(
                RelationalIntervalTree.OPEN,
                " OR POSITION(? IN entity) > 0".repeat(connectors.size()));
    var builder = new FabricStatusBuilder();
    query(sql, JdbcAuditTrail::datedFact, connectors.toArray()).forEach(builder::add);
    return builder.at(now, Map::of);
  }

  private static List<AuditHistoryEntry> entries(
      Connection connection, EntityId id, String summaryPattern, Query query) throws SQLException {
    var sql =
        "SELECT * FROM history WHERE kind = ? AND entity = ? AND sequence_number > ?"
            + " AND happened >= ? AND happened < ? AND message LIKE ?"
            + (query.notes() ? "" : " AND event NOT IN (%s)".formatted(BOOKKEEPING_EVENTS))
            + (query.after() > 0
                ? " ORDER BY kind, entity, sequence_number"
                : " ORDER BY kind, entity, happened DESC, hlc_count DESC,"
                    + " sequence_number DESC")
            + " LIMIT ?";
    return AuditHistorySorter.of(
        JdbcStatements.query(
            connection,
            sql,
            row -> entry(id, row),
            id.kind().name(),
            id.id(),
            query.after(),
            millis(query.since(), 0),
            millis(query.until(), Long.MAX_VALUE),
            summaryPattern,
            query.limit()));
  }

  private static long millis(@Nullable Instant bound, long fallback) {
    return bound == null ? fallback : bound.toEpochMilli();
  }

  static AuditHistoryEntry entry(EntityId id, ResultSet row) throws SQLException {
    long nodeTime = row.getLong("node_time");
    boolean isReported = !row.wasNull();
    return new AuditHistoryEntry(
        id,
        row.getLong("sequence_number"),
        row.getString("event"),
        row.getString("message"),
        new HybridTimestamp(row.getLong("happened"), row.getInt("hlc_count")),
        isReported ? Instant.ofEpochMilli(nodeTime) : null,
        Instant.ofEpochMilli(row.getLong("received_at")),
        row.getString("reporter"),
        cause(row),
        row.getString("details"));
  }

  private static @Nullable AuditEventCause cause(ResultSet row) throws SQLException {
    var json = row.getString("cause");
    return json == null ? null : AuditJson.cause(json);
  }

  private <T> List<T> query(String sql, JdbcStatements.RowMapper<T> mapper, Object... parameters) {
    try (var connection = database.getConnection()) {
      return JdbcStatements.query(connection, sql, mapper, parameters);
    } catch (SQLException failed) {
      throw new AuditUnavailableException(failed);
    }
  }
}
