// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The Fabric entity, of which each fabric has one. It manages the fabric's settings and membership,
 * and everything that must be unique to one node: names, uids, fabric addresses, pod CIDRs and
 * keys. Start with {@link io.selvedge.actors.fabric.FabricEntity}. This package does not use Akka,
 * clocks, I/O or randomness.
 */
@NullMarked
package io.selvedge.actors.fabric;

import org.jspecify.annotations.NullMarked;
