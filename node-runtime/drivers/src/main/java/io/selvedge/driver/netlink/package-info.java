// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * A netlink client and the system calls that it needs, used for operations that are too large or
 * too frequent to run an external program for.
 */
@NullMarked
package io.selvedge.driver.netlink;

import org.jspecify.annotations.NullMarked;
