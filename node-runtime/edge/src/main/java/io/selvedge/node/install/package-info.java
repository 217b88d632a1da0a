// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Checks a node's data directory, and removes a node's changes from the host on uninstallation. */
@NullMarked
package io.selvedge.node.install;

import org.jspecify.annotations.NullMarked;
