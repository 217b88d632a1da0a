// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;

/**
 * From where a public node saw a datagram come that left the port of the direct tunnels (RFC 8489).
 */
public record StunResult(IpAddress reflector, IpAddress address, int port) {}
