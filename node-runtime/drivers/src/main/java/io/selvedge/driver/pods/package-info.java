// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Asks the machine which pods it runs: its container runtime, its kubelet, or what CNI left on
 * disk. Never an API, nor a cache of one.
 */
@NullMarked
package io.selvedge.driver.pods;

import org.jspecify.annotations.NullMarked;
