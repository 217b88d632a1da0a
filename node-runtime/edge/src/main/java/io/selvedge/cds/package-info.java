// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Runs the training workload from which a build records class data sharing (CDS) archives. The
 * archives shorten the start of a JVM.
 */
@NullMarked
package io.selvedge.cds;

import org.jspecify.annotations.NullMarked;
