// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Interfaces for reading and changing the network state of the host. A driver translates the
 * desired state into host operations and makes no decisions of its own. Each interface has an
 * in-memory fake for tests, and one contract test covers both the fake and the real driver.
 */
@NullMarked
package io.selvedge.driver;

import org.jspecify.annotations.NullMarked;
