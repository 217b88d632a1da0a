// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Answers diagnostic requests about a node and its peers, and changes no state of the fabric.
 * {@link io.selvedge.node.diagnostics.DiagnosticsService} is the entry point.
 */
@NullMarked
package io.selvedge.node.diagnostics;

import org.jspecify.annotations.NullMarked;
