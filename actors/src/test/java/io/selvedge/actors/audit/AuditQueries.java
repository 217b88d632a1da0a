// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityKind;
import org.jspecify.annotations.Nullable;

/** Creates history queries for tests. */
final class AuditQueries {
  private AuditQueries() {}

  /** Returns a query for the whole history of an entity. */
  static AuditTrail.Query all(@Nullable EntityKind kind, String name) {
    return new AuditTrail.Query(kind, name, null, null, 0, AuditTrail.MAX_LIMIT, true);
  }
}
