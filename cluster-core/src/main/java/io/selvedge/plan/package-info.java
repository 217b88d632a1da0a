// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Computes a node's plan (the desired state of its host) from its view, and the difference between
 * the plan and the actual state. Planning is defined for every view, is deterministic, and does not
 * depend on the order in which records arrive. Both ends of a tunnel run the same code, so they
 * agree without coordination. The package uses no Akka, clock, I/O or randomness.
 */
@NullMarked
package io.selvedge.plan;

import org.jspecify.annotations.NullMarked;
