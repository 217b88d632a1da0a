// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Performs the I/O for selecting one of the host's uplinks, and measures the data usage of metered
 * uplinks.
 */
@NullMarked
package io.selvedge.node.uplinks;

import org.jspecify.annotations.NullMarked;
