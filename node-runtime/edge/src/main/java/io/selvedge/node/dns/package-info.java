// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Runs the DNS server inside the node agent. {@link io.selvedge.node.dns.DnsController} determines
 * the listen addresses and publishes the server's status.
 */
@NullMarked
package io.selvedge.node.dns;

import org.jspecify.annotations.NullMarked;
