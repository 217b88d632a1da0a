// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * DNS messages and their wire format (RFC 1035, RFC 6891). {@link io.selvedge.dns.message.DnsQuery}
 * and {@link io.selvedge.dns.message.DnsResponseWriter} reuse their buffers, because every query
 * passes through them. The package does not depend on zones or sockets.
 */
@NullMarked
package io.selvedge.dns.message;

import org.jspecify.annotations.NullMarked;
