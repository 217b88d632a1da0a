// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Contract tests for the drivers. Each contract runs against both an in-memory fake and the real
 * host.
 */
@NullMarked
package io.selvedge.driver;

import org.jspecify.annotations.NullMarked;
