// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the scopes that this node replicates: those that it subscribes to and those that it writes
 * to.
 */
public final class ReplicationScopeTracker {
  /** The fixed digest that a node announces when it replicates all scopes. */
  public static final Bytes ALL = Bytes.of("all keep".getBytes(StandardCharsets.US_ASCII));

  /**
   * The maximum duration of the initial sync of a scope. Afterwards new records are forwarded even
   * if no neighbour has confirmed matching digests.
   */
  private static final int CATCHING_UP_TICKS = 30;

  private final TreeSet<ReplicationScope> written = new TreeSet<>();
  private ReplicationSubscriptions subscriptions = ReplicationSubscriptions.NONE;
  private @Nullable ReplicationScopeHashSet hashes;
  private final Map<Long, Long> catchingUp = new HashMap<>();

  boolean all() {
    return subscriptions.all();
  }

  boolean covers(ReplicationScope scope) {
    return subscriptions.covers(scope) || written.contains(scope);
  }

  /**
   * Returns the hashes of the replicated scopes. Meaningful only if the node does not replicate all
   * scopes.
   */
  ReplicationScopeHashSet hashes() {
    if (hashes == null) {
      var scopes = new TreeSet<>(subscriptions.scopes());
      scopes.addAll(all() ? List.of() : written);
      hashes = ReplicationScopeHashSet.of(scopes);
    }
    return hashes;
  }

  /** Returns whether a replicated scope is covered only by {@link CommunityMemberScopes}. */
  boolean isUnlisted(long scopeHash) {
    return !subscriptions.unlisted().isEmpty() && !hashes().contains(scopeHash);
  }

  ReplicationSubscriptions subscriptions() {
    return subscriptions;
  }

  Bytes digest() {
    return all() ? ALL : hashes().digest();
  }

  /**
   * Replaces the subscriptions and starts the initial sync of the added scopes.
   *
   * @param tick the number of ticks so far
   */
  void subscribe(ReplicationSubscriptions next, long tick) {
    if (next.equals(subscriptions)) {
      return;
    }
    var before = hashes();
    subscriptions = next;
    hashes = null;
    var after = hashes();
    catchingUp.keySet().removeIf(hash -> !after.contains(hash));
    for (int i = 0; i < after.size(); i++) {
      if (!before.contains(after.get(i))) {
        catchingUp.put(after.get(i), tick + CATCHING_UP_TICKS);
      }
    }
  }

  /**
   * Returns whether this node is still fetching the existing records of a newly subscribed scope.
   * Such records are not forwarded, because the neighbours already have them. Always false on a
   * node that replicates all scopes, because other nodes rely on its forwarding.
   */
  boolean isCatchingUp(long scopeHash, long tick) {
    var until = catchingUp.get(scopeHash);
    return !all() && until != null && tick < until;
  }

  /** Ends the initial sync of the scopes that are shared with a neighbour whose digest matched. */
  void caughtUp(LongPredicate covered) {
    catchingUp.keySet().removeIf(covered::test);
  }

  /** Adds a scope that this node writes to. */
  void addWritten(ReplicationScope scope) {
    if (written.add(scope)) {
      hashes = null;
    }
  }
}
