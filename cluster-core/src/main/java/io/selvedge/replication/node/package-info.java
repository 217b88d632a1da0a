// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The fabric plane of one node without its shell: what it writes, takes in, believes and lets go.
 * {@link io.selvedge.replication.node.RecordReplica} joins the packages beside it. Pure.
 */
@NullMarked
package io.selvedge.replication.node;

import org.jspecify.annotations.NullMarked;
