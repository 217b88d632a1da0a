// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Backs up, removes and restores the state that the FabEdge agent leaves on an edge host, for
 * migration and rollback. The entry point is {@link io.selvedge.driver.fabedge.FabEdgeMigrator}. A
 * running node does not use this package.
 */
@NullMarked
package io.selvedge.driver.fabedge;

import org.jspecify.annotations.NullMarked;
