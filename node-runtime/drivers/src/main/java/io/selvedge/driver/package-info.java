// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The machine as a few ports: what stands, and what to change. A driver translates and never
 * decides. Each port has a twin in memory among the tests, and one contract test for both.
 */
@NullMarked
package io.selvedge.driver;

import org.jspecify.annotations.NullMarked;
