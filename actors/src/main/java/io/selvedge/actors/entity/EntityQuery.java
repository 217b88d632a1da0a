// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

/**
 * A read-only request to an entity. Each result fits in one message regardless of the size of the
 * fabric, so larger results are read page by page.
 */
public interface EntityQuery<R extends EntityQueryResult> {
  Class<R> result();
}
