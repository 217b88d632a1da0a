// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Stores and merges a node's records, with an in-memory index over record bodies that are stored
 * elsewhere. Start with {@link io.selvedge.replication.index.IndexedRecordSet}. The package
 * performs no I/O.
 */
@NullMarked
package io.selvedge.replication.index;

import org.jspecify.annotations.NullMarked;
