// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Test support that provides the random seed of a test run and isolates tests that share a fixture.
 */
@NullMarked
package io.selvedge.testkit;

import org.jspecify.annotations.NullMarked;
