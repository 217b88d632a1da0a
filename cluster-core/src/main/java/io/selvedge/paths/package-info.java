// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Defines the values that path selection uses: observed IKE SAs, probe results, actions and the
 * current path to each peer. The subpackages contain the logic, with {@link
 * io.selvedge.paths.select.TunnelPathSelector} as the entry point. None of these packages uses
 * Akka, a clock, I/O or randomness.
 */
@NullMarked
package io.selvedge.paths;

import org.jspecify.annotations.NullMarked;
