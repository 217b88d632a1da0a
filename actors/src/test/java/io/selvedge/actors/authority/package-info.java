// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Tests of the authority, including a reference implementation that makes all decisions in one pure
 * function. The real entities must publish equivalent records, even if their messages are
 * reordered, lost or duplicated.
 */
@NullMarked
package io.selvedge.actors.authority;

import org.jspecify.annotations.NullMarked;
