// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Tests for the IP driver: parsing and rendering, the driver contract for the fake and the real
 * driver, and driver-specific behavior.
 */
@NullMarked
package io.selvedge.driver.ip;

import org.jspecify.annotations.NullMarked;
