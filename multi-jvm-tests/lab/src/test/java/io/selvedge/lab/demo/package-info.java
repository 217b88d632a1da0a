// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Unit tests of the demo's pure logic. */
@NullMarked
package io.selvedge.lab.demo;

import org.jspecify.annotations.NullMarked;
