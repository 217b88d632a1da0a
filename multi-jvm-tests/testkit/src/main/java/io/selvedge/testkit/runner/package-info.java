// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The test runner of {@code ./selvedge test}, which runs the classes of all modules in one pool of
 * JVMs. Maven can only run one module's tests at a time in a pool.
 */
@NullMarked
package io.selvedge.testkit.runner;

import org.jspecify.annotations.NullMarked;
