// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The sockets of the name server, on one thread of Netty: {@link io.selvedge.dns.server.DnsServer}.
 * Decides nothing about an answer.
 */
@NullMarked
package io.selvedge.dns.server;

import org.jspecify.annotations.NullMarked;
