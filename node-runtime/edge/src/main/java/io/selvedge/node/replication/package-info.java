// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The I/O side of record replication. It stores records on disk, gossips them over UDP, publishes
 * the node's own records and reports each new view. Nothing in this package waits for the Akka
 * cluster. {@link io.selvedge.node.replication.ReplicationActor} is the entry point.
 */
@NullMarked
package io.selvedge.node.replication;

import org.jspecify.annotations.NullMarked;
