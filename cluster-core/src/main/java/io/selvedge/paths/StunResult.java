// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;

/**
 * The result of a STUN binding request (RFC 8489): the external address and port that a public node
 * observed for the port of the direct tunnels.
 */
public record StunResult(IpAddress server, IpAddress address, int port) {}
