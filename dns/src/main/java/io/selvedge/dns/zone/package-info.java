// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The DNS zones for which a node is authoritative, computed from its trusted records. The entry
 * point is {@link io.selvedge.dns.zone.LocalDnsZones}. The package does no I/O and does not depend
 * on the wire format, the cache or upstream servers.
 */
@NullMarked
package io.selvedge.dns.zone;

import org.jspecify.annotations.NullMarked;
