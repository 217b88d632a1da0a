// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The simulated network below the fabric: virtual time, links, NATs and LANs. This package treats
 * datagram payloads as opaque.
 */
@NullMarked
package io.selvedge.sim.net;

import org.jspecify.annotations.NullMarked;
