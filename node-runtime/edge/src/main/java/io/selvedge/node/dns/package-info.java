// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The shell of the name server: {@link io.selvedge.node.dns.DnsController} says where it listens,
 * and tells the node how it fares.
 */
@NullMarked
package io.selvedge.node.dns;

import org.jspecify.annotations.NullMarked;
