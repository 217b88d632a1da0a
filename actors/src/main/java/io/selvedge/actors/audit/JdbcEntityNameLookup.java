// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.persistence.JdbcStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Resolves entity names from the audit tables, using a connection that the caller owns. */
record JdbcEntityNameLookup(Connection connection) implements EntityNameResolver {
  @Override
  public SortedMap<EntityKind, String> findByName(String name) {
    var sql = "SELECT kind, entity FROM entity_name WHERE name = ?";
    var named = new TreeMap<EntityKind, String>();
    try {
      JdbcStatements.query(
              connection, sql, row -> Map.entry(row.getString(1), row.getString(2)), name)
          .forEach(each -> named.put(EntityKind.valueOf(each.getKey()), each.getValue()));
    } catch (SQLException failed) {
      throw new AuditUnavailableException(failed);
    }
    return named;
  }

  @Override
  public Collection<String> allNames() {
    var sql = "SELECT name FROM entity_name WHERE kind <> 'TUNNEL'";
    try {
      return JdbcStatements.query(connection, sql, row -> row.getString(1));
    } catch (SQLException failed) {
      throw new AuditUnavailableException(failed);
    }
  }
}
