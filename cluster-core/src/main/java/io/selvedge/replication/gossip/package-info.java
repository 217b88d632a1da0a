// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * How records spread: a state machine of neighbours, summaries and pushes. Time and random numbers
 * are arguments. {@link io.selvedge.replication.gossip.Gossip} is the way in. Pure.
 */
@NullMarked
package io.selvedge.replication.gossip;

import org.jspecify.annotations.NullMarked;
