// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Simulated IKE daemons and their tunnels, which negotiate over the simulated underlay network. A
 * node agent uses them through {@link io.selvedge.sim.ike.SimIpsecBackend}.
 */
@NullMarked
package io.selvedge.sim.ike;

import org.jspecify.annotations.NullMarked;
