// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Evaluates probe replies and packet counters to detect unresponsive peers, tunnels and connectors,
 * and to estimate latency.
 */
@NullMarked
package io.selvedge.paths.liveness;

import org.jspecify.annotations.NullMarked;
