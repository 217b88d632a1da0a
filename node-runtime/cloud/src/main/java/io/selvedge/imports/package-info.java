// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Computes the global services and derived Services of a cluster from the records of a cloud node,
 * without I/O.
 */
@NullMarked
package io.selvedge.imports;

import org.jspecify.annotations.NullMarked;
