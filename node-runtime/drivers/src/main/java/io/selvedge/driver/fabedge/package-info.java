// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * What FabEdge's agent leaves on an edge, put aside and put back (O7). The way in is {@link
 * io.selvedge.driver.fabedge.FabEdgeHost}. No running node needs any of it.
 */
@NullMarked
package io.selvedge.driver.fabedge;

import org.jspecify.annotations.NullMarked;
