// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Implements {@code selvedge connectivity test}. {@code ConnectivityPlanner} selects the nodes,
 * {@code ConnectivityProbeCheck} derives the probes, and {@code ConnectivityTestRunner} runs the
 * probes in pods.
 */
@NullMarked
package io.selvedge.cli.connectivity;

import org.jspecify.annotations.NullMarked;
