// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The Tunnel entity, which journals the history of the tunnel between two nodes, as reported by
 * both nodes. Start with {@link io.selvedge.actors.tunnel.TunnelEntity}. This package does not use
 * Akka, clocks, I/O or randomness.
 */
@NullMarked
package io.selvedge.actors.tunnel;

import org.jspecify.annotations.NullMarked;
