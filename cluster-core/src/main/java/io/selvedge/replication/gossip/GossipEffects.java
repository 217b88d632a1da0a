// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipStateMachine.Effect;
import io.selvedge.replication.gossip.GossipStateMachine.InputRejected;
import io.selvedge.replication.gossip.GossipStateMachine.RecordsStored;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Collects the effects of one gossip input and returns them in execution order. */
final class GossipEffects {
  final Instant now;
  final long tick;
  final RandomGenerator random;
  final List<SignedRecord> stored = new ArrayList<>();
  final List<SignedRecord> dropped = new ArrayList<>();
  final List<Effect> others = new ArrayList<>();
  final List<Effect> sends = new ArrayList<>();

  private final Map<RecipientKey, Collection<GossipNeighbour>> targets = new HashMap<>();

  /**
   * Creates an empty collector for one input.
   *
   * @param tick the number of ticks so far
   */
  GossipEffects(Instant now, long tick, RandomGenerator random) {
    this.now = now;
    this.tick = tick;
    this.random = random;
  }

  private record RecipientKey(ReplicationScope scope, boolean urgent, boolean once) {}

  /**
   * Selects push targets once per scope and input, so that records of the same scope can share
   * datagrams.
   */
  Collection<GossipNeighbour> targets(
      ReplicationScope scope,
      boolean urgent,
      boolean once,
      Supplier<Collection<GossipNeighbour>> choice) {
    return targets.computeIfAbsent(new RecipientKey(scope, urgent, once), _ -> choice.get());
  }

  void reject(RecordSubjectId from, GossipRejectionReason reason, String detail) {
    others.add(new InputRejected(from, reason, detail));
  }

  List<Effect> toList() {
    var ordered = new ArrayList<Effect>();
    if (!stored.isEmpty()) {
      ordered.add(new RecordsStored(List.copyOf(stored)));
    }
    if (!dropped.isEmpty()) {
      ordered.add(new GossipStateMachine.RecordsDropped(List.copyOf(dropped)));
    }
    ordered.addAll(others);
    ordered.addAll(sends);
    return ordered;
  }
}
