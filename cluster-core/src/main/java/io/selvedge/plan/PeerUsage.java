// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.RecordSubjectId;
import java.util.Set;

/**
 * A node's own observations about its {@link OnDemandPeers}.
 *
 * @param wanted the peers to which the node needs tunnels now
 * @param offline the peers that have not responded since the last attempt to connect them
 * @param relayedOnly the wanted peers whose direct tunnel must not delay their first packet
 */
public record PeerUsage(
    Set<RecordSubjectId> wanted, Set<RecordSubjectId> offline, Set<RecordSubjectId> relayedOnly) {
  public PeerUsage(Set<RecordSubjectId> wanted, Set<RecordSubjectId> offline) {
    this(wanted, offline, Set.of());
  }
}
