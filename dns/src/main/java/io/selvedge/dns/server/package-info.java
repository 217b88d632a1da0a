// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The network layer of the DNS server, which runs on a single Netty thread. The entry point is
 * {@link io.selvedge.dns.server.DnsServer}. The content of responses is decided in other packages.
 */
@NullMarked
package io.selvedge.dns.server;

import org.jspecify.annotations.NullMarked;
