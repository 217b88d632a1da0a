// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * DNS messages as values, and as bytes (RFC 1035, RFC 6891). {@link
 * io.selvedge.dns.message.DnsQuery} and {@link io.selvedge.dns.message.ResponseWriter} work in
 * place, as each query passes them. Knows no zone and no socket.
 */
@NullMarked
package io.selvedge.dns.message;

import org.jspecify.annotations.NullMarked;
