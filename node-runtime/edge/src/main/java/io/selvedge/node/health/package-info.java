// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Monitors whether pod traffic reaches each peer, using probes that follow the same route as pod
 * traffic, and diagnoses failures for the operator. This package does not select paths. The entry
 * point is {@link io.selvedge.node.health.PeerHealthProbeActor}.
 */
@NullMarked
package io.selvedge.node.health;

import org.jspecify.annotations.NullMarked;
