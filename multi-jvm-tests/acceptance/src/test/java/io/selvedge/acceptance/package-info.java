// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Black-box tests of the fabric's guarantees, run against real nodes in separate processes. {@link
 * io.selvedge.acceptance.DemoIT} runs the demo, {@link io.selvedge.acceptance.FabricGuaranteesIT}
 * injects faults, and {@link io.selvedge.acceptance.LanIT} isolates a site from the cloud. Requires
 * root.
 */
@NullMarked
package io.selvedge.acceptance;

import org.jspecify.annotations.NullMarked;
