// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The drivers' twins in memory: the same ports and the same contract without a machine.
 * Deterministic, no threads, no clock of their own.
 */
@NullMarked
package io.selvedge.driver.memory;

import org.jspecify.annotations.NullMarked;
