// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Resources that must be unique to one node: its fabric address, pod CIDRs and keys. {@link
 * io.selvedge.actors.allocation.NodeAddressAllocationTable} records the owner of each resource.
 * This package does not use Akka, clocks, I/O or randomness.
 */
@NullMarked
package io.selvedge.actors.allocation;

import org.jspecify.annotations.NullMarked;
