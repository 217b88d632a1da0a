// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.util.Map;

/**
 * The nodes that have not applied the latest records, from {@code selvedge convergence}.
 *
 * @param nodes the number of nodes that were checked
 * @param outdated the reason for each outdated node, by name
 */
public record ConvergenceReply(int nodes, Map<String, String> outdated) {}
