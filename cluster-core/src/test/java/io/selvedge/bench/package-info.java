// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * JMH benchmarks of the work that a node does for each record. They run under the Maven profile
 * {@code bench}.
 */
@NullMarked
package io.selvedge.bench;

import org.jspecify.annotations.NullMarked;
