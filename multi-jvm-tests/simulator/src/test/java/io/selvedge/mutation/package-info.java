// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Mutation testing, which shows that the tests can fail. Each listed mutant of the core is compiled
 * separately and must be caught by a test. The entry point is {@link
 * io.selvedge.mutation.Mutations}.
 */
@NullMarked
package io.selvedge.mutation;

import org.jspecify.annotations.NullMarked;
