// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The Node entity, which manages one node's membership and grant and journals the node's reports.
 * Start with {@link io.selvedge.actors.node.NodeEntity}. This package does not use Akka, clocks,
 * I/O or randomness.
 */
@NullMarked
package io.selvedge.actors.node;

import org.jspecify.annotations.NullMarked;
