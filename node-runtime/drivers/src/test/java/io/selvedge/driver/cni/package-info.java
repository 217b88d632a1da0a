// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Tests for the CNI driver: the rendered configuration, the driver contract for the fake and the
 * real driver, and driver-specific behavior.
 */
@NullMarked
package io.selvedge.driver.cni;

import org.jspecify.annotations.NullMarked;
