// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Rate limiters, and the values of the limits that protect a node from floods. The values are in
 * {@link io.selvedge.ratelimit.FloodLimits} and {@link io.selvedge.ratelimit.RecordQuota}, and are
 * documented in {@code docs/contributing/rate-limits.md}. No class in this package reads a clock or
 * is thread-safe: callers pass the time in and synchronize if necessary.
 */
@NullMarked
package io.selvedge.ratelimit;

import org.jspecify.annotations.NullMarked;
