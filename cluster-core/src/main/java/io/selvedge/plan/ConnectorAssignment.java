// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import java.util.List;

/**
 * Describes which tunnels between edges and connectors are in use (ADR 19).
 *
 * @param preferred the connectors in the node's order of preference
 * @param wanted the number of connectors to which the node keeps tunnels
 * @param unassigned the edges of other connectors, or on an edge the connectors that it does not
 *     use. They are not {@link NodeNetworkPlan#peers}, but their IKE connections are loaded, so
 *     that an edge can replace a failed connector without the authority.
 */
public record ConnectorAssignment(
    List<RecordSubjectId> preferred,
    int wanted,
    PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> unassigned) {
  public static final ConnectorAssignment NONE =
      new ConnectorAssignment(List.of(), Integer.MAX_VALUE, PersistentSortedMap.empty());
}
