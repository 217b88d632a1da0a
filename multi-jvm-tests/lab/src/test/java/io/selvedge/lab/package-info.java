// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Tests of the lab: unit tests of its pure logic, and an integration test of a real lab network
 * without nodes.
 */
@NullMarked
package io.selvedge.lab;

import org.jspecify.annotations.NullMarked;
