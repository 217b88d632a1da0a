// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Predicts the effect of an intent change on a fabric by running the authority and the nodes'
 * planners in memory. {@link io.selvedge.dryrun.DryRun} is the entry point. This package performs
 * no I/O.
 */
@NullMarked
package io.selvedge.dryrun;

import org.jspecify.annotations.NullMarked;
