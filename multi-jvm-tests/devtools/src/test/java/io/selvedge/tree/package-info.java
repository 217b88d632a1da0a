// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** What holds for the tree as a whole: its layers, its names, and the pages that speak of them. */
@NullMarked
package io.selvedge.tree;

import org.jspecify.annotations.NullMarked;
