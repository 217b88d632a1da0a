// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Explains why pod traffic between two nodes does or does not pass, in plain text and with
 * references to the signed records involved.
 */
@NullMarked
package io.selvedge.explain;

import org.jspecify.annotations.NullMarked;
