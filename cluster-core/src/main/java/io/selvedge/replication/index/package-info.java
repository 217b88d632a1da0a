// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The records that a node holds, merged: an index on the heap over bodies that rest elsewhere.
 * {@link io.selvedge.replication.index.RecordSet} is the way in. Pure.
 */
@NullMarked
package io.selvedge.replication.index;

import org.jspecify.annotations.NullMarked;
