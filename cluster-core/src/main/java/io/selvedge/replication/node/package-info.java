// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The replication logic of one node: publishing, accepting, trusting and deleting records. {@link
 * io.selvedge.replication.node.RecordReplicationStateMachine} combines the other replication
 * packages. The package performs no I/O.
 */
@NullMarked
package io.selvedge.replication.node;

import org.jspecify.annotations.NullMarked;
