// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The names that a node answers for itself, made of what it believes: {@link
 * io.selvedge.dns.zone.Zones}. Pure; knows no bytes of the wire, no cache and no upstream.
 */
@NullMarked
package io.selvedge.dns.zone;

import org.jspecify.annotations.NullMarked;
