// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The status data of a node: faults, heartbeats, latency histograms, counts of operations with
 * their causes, and the snapshots that the actors publish. The node's status socket and metrics are
 * built from this data.
 */
@NullMarked
package io.selvedge.node.status;

import org.jspecify.annotations.NullMarked;
