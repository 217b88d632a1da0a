// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * What is done to a cluster once, by a command: {@link io.selvedge.kube.setup.FirstConnector}
 * begins its fabric, and {@link io.selvedge.kube.setup.FabEdgeCluster} takes over from FabEdge. No
 * running node needs any of it.
 */
@NullMarked
package io.selvedge.kube.setup;

import org.jspecify.annotations.NullMarked;
