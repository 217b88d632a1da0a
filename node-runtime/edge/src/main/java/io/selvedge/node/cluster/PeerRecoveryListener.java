// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeInput;
import io.selvedge.paths.PathHealth;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Watches health probe results and notifies a listener of peers that have recovered after being
 * down. Not thread-safe.
 */
public final class PeerRecoveryListener implements Consumer<NodeInput> {
  private final Consumer<Set<Subject>> listener;
  private final Set<Subject> down = new HashSet<>();

  public PeerRecoveryListener(Consumer<Set<Subject>> listener) {
    this.listener = listener;
  }

  @Override
  public void accept(NodeInput input) {
    if (input instanceof NodeInput.PeersProbed(var peers)) {
      var recovered = new HashSet<Subject>();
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
