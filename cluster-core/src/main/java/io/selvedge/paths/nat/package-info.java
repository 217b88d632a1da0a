// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Traverses NATs and firewalls by NAT discovery, hole punching, and fallback to TCP or to a
 * connector's main IKE daemon.
 */
@NullMarked
package io.selvedge.paths.nat;

import org.jspecify.annotations.NullMarked;
