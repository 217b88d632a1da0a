// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Performs the I/O for path selection: reads IKE SAs, probes fabric addresses, and executes the
 * decisions of {@link io.selvedge.paths.select.TunnelPathSelector}.
 */
@NullMarked
package io.selvedge.node.paths;

import org.jspecify.annotations.NullMarked;
