// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.time.Instant;
import java.util.Map;
import java.util.Set;

/**
 * The outages that the authority has recorded. Only the node that reads the manifests knows them.
 *
 * @param since the start of each current outage, by node name
 * @param expected the names of the nodes that have the label for expected outages
 */
public record OfflineEdges(Map<String, Instant> since, Set<String> expected) {

  public static final OfflineEdges NONE = new OfflineEdges(Map.of(), Set.of());
}
