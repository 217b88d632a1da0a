// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The {@code selvedge soak} command, which runs the simulator's scenarios in a lab for hours.
 * {@link io.selvedge.soak.SoakSchedule} generates the events, {@link
 * io.selvedge.soak.SoakFaultInjector} applies them, and {@link io.selvedge.soak.SoakProber}
 * compares the traffic with {@link io.selvedge.soak.SoakReachabilityOracle}.
 */
@NullMarked
package io.selvedge.soak;

import org.jspecify.annotations.NullMarked;
