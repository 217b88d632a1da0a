// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Prepares the class data sharing (CDS) archives, which shorten the start of a JVM. */
@NullMarked
package io.selvedge.cds;

import org.jspecify.annotations.NullMarked;
