// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.paths.PathHealth;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Watches health probe results and notifies a listener of peers that have recovered after being
 * down. Not thread-safe.
 */
public final class PeerRecoveryListener implements Consumer<NodeAgentInputEvent> {
  private final Consumer<Set<RecordSubjectId>> listener;
  private final Set<RecordSubjectId> down = new HashSet<>();

  public PeerRecoveryListener(Consumer<Set<RecordSubjectId>> listener) {
    this.listener = listener;
  }

  @Override
  public void accept(NodeAgentInputEvent input) {
    if (input instanceof NodeAgentInputEvent.PeersProbed(var peers)) {
      var recovered = new HashSet<RecordSubjectId>();
      down.retainAll(peers.keySet());
      peers.forEach((peer, probed) -> {
        if (probed.health() == PathHealth.DOWN) {
          down.add(peer);
        } else if (probed.health() != PathHealth.UNKNOWN && down.remove(peer)) {
          recovered.add(peer);
        }
      });
      if (!recovered.isEmpty()) {
        listener.accept(recovered);
      }
    }
  }
}
