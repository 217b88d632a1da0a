// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** The seed of a test run, and the isolation of tests that share a fixture. */
@NullMarked
package io.selvedge.testkit;

import org.jspecify.annotations.NullMarked;
