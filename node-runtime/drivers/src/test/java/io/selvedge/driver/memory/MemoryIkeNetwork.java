// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import java.time.InstantSource;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A fake network that contains the IKE daemons of several nodes and tracks which nodes can reach
 * each other. Not thread-safe.
 */
public final class MemoryIkeNetwork {
  private final InstantSource clock;
  private final TreeMap<String, MemoryIkeDaemon> daemons = new TreeMap<>();
  private final Set<Set<String>> cuts = new HashSet<>();

  public MemoryIkeNetwork(InstantSource clock) {
    this.clock = clock;
  }

  /** Returns the daemon of the node, creating the daemon on first use. */
  public MemoryIkeDaemon daemon(String node) {
    return daemons.computeIfAbsent(node, name -> new MemoryIkeDaemon(name, this, clock));
  }

  public void cut(String node, String other) {
    cuts.add(Set.of(node, other));
  }

  /** Restores all cut links and retries the IKE SAs that are still connecting. */
  public void heal() {
    cuts.clear();
    daemons.values().forEach(MemoryIkeDaemon::retry);
  }

  /** Returns the daemon of the peer, or null if the node cannot reach the peer. */
  @Nullable MemoryIkeDaemon reachableDaemon(String node, String peer) {
    return node.equals(peer) || cuts.contains(Set.of(node, peer)) ? null : daemons.get(peer);
  }
}
