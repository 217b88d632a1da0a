// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The demo, which creates a lab and runs a series of steps that demonstrate and verify Selvedge's
 * guarantees. {@link io.selvedge.lab.demo.Demo} lists the steps.
 */
@NullMarked
package io.selvedge.lab.demo;

import org.jspecify.annotations.NullMarked;
