// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Selects the path to each peer, the active connector and the uplink. {@link
 * io.selvedge.paths.select.TunnelPathSelector} is the entry point for peers and connectors.
 */
@NullMarked
package io.selvedge.paths.select;

import org.jspecify.annotations.NullMarked;
