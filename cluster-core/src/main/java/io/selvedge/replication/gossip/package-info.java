// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Replicates records between nodes with a gossip protocol. Start with the state machine {@link
 * io.selvedge.replication.gossip.GossipStateMachine}. The package performs no I/O; time and
 * randomness are passed as arguments.
 */
@NullMarked
package io.selvedge.replication.gossip;

import org.jspecify.annotations.NullMarked;
