// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Resolves DNS queries from local zones, the cache or upstream servers. The entry point is {@link
 * io.selvedge.dns.resolve.DnsResponder}. The package accesses sockets, timers, the clock and
 * randomness only through {@link io.selvedge.dns.resolve.DnsResolverIo}.
 */
@NullMarked
package io.selvedge.dns.resolve;

import org.jspecify.annotations.NullMarked;
