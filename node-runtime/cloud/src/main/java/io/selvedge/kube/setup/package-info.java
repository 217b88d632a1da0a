// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * One-time cluster operations that CLI commands perform: {@link
 * io.selvedge.kube.setup.FirstConnectorSetup} initializes the fabric, and {@link
 * io.selvedge.kube.setup.NodeMetadataCleanup} cleans up the Nodes. A running node does not use this
 * package.
 */
@NullMarked
package io.selvedge.kube.setup;

import org.jspecify.annotations.NullMarked;
