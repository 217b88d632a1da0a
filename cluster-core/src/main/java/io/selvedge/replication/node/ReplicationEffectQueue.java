// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.record.Signer;
import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Collects the effects of one input of a {@link RecordReplicationStateMachine}, counts rejections,
 * and signs the datagrams to send. Not thread-safe.
 */
final class ReplicationEffectQueue {
  private static final int SIGNED_CACHE_SIZE = 64;

  private final Signer signer;
  private final GossipRejectionCounts rejections = new GossipRejectionCounts();
  private final List<ReplicationEffect> effects = new ArrayList<>();
  private final BoundedCache<GossipMessage, Bytes> signed = new BoundedCache<>(SIGNED_CACHE_SIZE);

  /**
   * The datagrams signed for the current input, cached because a cloud node pushes the same message
   * to hundreds of peers.
   */
  private final Map<GossipMessage, Bytes> signedThisInput = new HashMap<>();

  ReplicationEffectQueue(Signer signer) {
    this.signer = signer;
  }

  void add(ReplicationEffect effect) {
    if (effect instanceof ReplicationEffect.Rejected(_, var cause, _)) {
      rejections.add(cause, 1);
    }
    effects.add(effect);
  }

  void reject(String from, GossipRejectionReason cause, String detail) {
    add(new ReplicationEffect.Rejected(from, cause, detail));
  }

  /** Counts rejections without an effect, so that a flood does not fill the log. */
  void countRejections(GossipRejectionReason cause, int count) {
    rejections.add(cause, count);
  }

  /** Returns whether the current input has caused a rejection for the given reason. */
  boolean hasRejected(GossipRejectionReason reason) {
    return effects.stream()
        .anyMatch(
            each -> each instanceof ReplicationEffect.Rejected(_, var cause, _) && cause == reason);
  }

  /** Returns the number of rejections since startup by reason. */
  SortedMap<GossipRejectionReason, Long> rejections() {
    return rejections.all();
  }

  /**
   * Returns the signed datagram for a message, cached if possible. An idle node repeats the same
   * messages, and signing takes about 1 ms on an edge.
   */
  Bytes sign(GossipMessage message) {
    return switch (message) {
      case GossipMessage.Summary _,
          GossipMessage.SummaryMatched _,
          GossipMessage.RelayFallbackNotice _ ->
          signed.get(message, body -> SignedDatagram.sign(signer, body));
      default ->
          signedThisInput.computeIfAbsent(message, body -> SignedDatagram.sign(signer, body));
    };
  }

  /** Removes and returns the effects of the current input. */
  List<ReplicationEffect> drain() {
    var drained = List.copyOf(effects);
    effects.clear();
    signedThisInput.clear();
    return drained;
  }
}
