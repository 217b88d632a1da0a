// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Tests of the whole source tree: package layering, type names, and the documentation that refers
 * to them.
 */
@NullMarked
package io.selvedge.tree;

import org.jspecify.annotations.NullMarked;
