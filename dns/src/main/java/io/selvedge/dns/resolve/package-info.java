// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * From a query to its response: {@link io.selvedge.dns.resolve.Responder}. Knows sockets, timers,
 * the clock and chance only through {@link io.selvedge.dns.resolve.ResolverIo}.
 */
@NullMarked
package io.selvedge.dns.resolve;

import org.jspecify.annotations.NullMarked;
