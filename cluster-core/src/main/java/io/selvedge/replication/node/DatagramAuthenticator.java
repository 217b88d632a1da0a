// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates incoming gossip datagrams. A datagram must come from the fabric address of a
 * trusted node, be authenticated with that node's key, and be within that node's rate limits.
 */
final class DatagramAuthenticator {
  /**
   * The penalty, in datagrams, for a datagram that was verified and decoded but then exceeded a
   * rate limit.
   */
  private static final int PENALTY_DATAGRAMS = 5;

  private final KeyedLimiter<RecordSubjectId> byteRates;

  /** Limits the datagrams of nodes that must throttle their traffic to this node. */
  private final KeyedLimiter<RecordSubjectId> datagramRates =
      new KeyedLimiter<>(FloodLimits.GOSSIP_RECEIVE);

  private final RecordReplicationStateMachine.Identity self;

  DatagramAuthenticator(RecordReplicationStateMachine.Identity self, GossipSettings settings) {
    this.self = self;
    this.byteRates = new KeyedLimiter<>(settings.receiveRate());
  }

  sealed interface Result {}

  /** An authenticated message and the node that sent it. */
  record Authenticated(RecordSubjectId from, GossipMessage message) implements Result {}

  record Rejected(GossipRejectionReason cause, String detail) implements Result {}

  Result admit(TrustedFabricView view, IpAddress address, Bytes bytes, Instant now) {
    var from = view.nodeAt(address);
    var grant = view.nodeGrant(from);
    if (from == null || grant == null) {
      return new Rejected(
          GossipRejectionReason.NOT_A_NODE, "the source address does not belong to a trusted node");
    }
    boolean rateLimited =
        isConnectorOrAuthority(view, self.subject())
            && GossipRateLimitTier.of(grant).isRateLimited();
    if (!byteRates.tryTake(from, GossipDatagram.cost(bytes.size()), now)
        || (rateLimited && !datagramRates.tryTake(from, 1, now))) {
      return new Rejected(GossipRejectionReason.RATE, "the sender exceeded its rate limit");
    }
    return open(from, grant.recordKey(), bytes);
  }

  /** Authenticates a datagram with the sender's key. The caller must limit the sender's rate. */
  Result open(RecordSubjectId from, RecordPublicKey key, Bytes bytes) {
    try {
      var message = GossipDatagram.open(self.signer(), key, bytes);
      return message == null
          ? new Rejected(
              GossipRejectionReason.WRONG_KEY,
              "the datagram is not authenticated with the keys of its sender and of this node")
          : new Authenticated(from, message);
    } catch (MalformedRecordException malformed) {
      return new Rejected(GossipRejectionReason.MALFORMED, String.valueOf(malformed.getMessage()));
    }
  }

  /**
   * Reduces the datagram allowance of a node whose authenticated message exceeded a rate limit.
   * There is no penalty if the node only forwarded the records of other writers.
   */
  void penalize(
      TrustedFabricView view,
      RecordSubjectId node,
      GossipMessage message,
      Predicate<SignedRecord> wasRejected) {
    List<Bytes> pushed = message instanceof GossipMessage.Push(var records) ? records : List.of();
    if (isConnectorOrAuthority(view, node)
        ? writesTooFast(view, node, pushed, wasRejected)
        : !onlyForwards(view, node, pushed)) {
      datagramRates.penalize(node, PENALTY_DATAGRAMS);
    }
  }

  /**
   * Returns whether a cloud node pushed records that it wrote itself and that were rejected. A
   * cloud node is penalized only in this case. Its other traffic can exceed limits legitimately,
   * because it compares many records and forwards records from writers that this node does not know
   * yet.
   */
  private static boolean writesTooFast(
      TrustedFabricView view,
      RecordSubjectId sender,
      List<Bytes> pushed,
      Predicate<SignedRecord> wasRejected) {
    var ownRejected = wasRejected.and(record -> sender.equals(writer(view, record)));
    return pushed.stream().anyMatch(each -> matches(each, ownRejected));
  }

  /**
   * Returns whether all pushed records were written by other known nodes. A node that only forwards
   * records is not responsible for their writers' rates.
   */
  private static boolean onlyForwards(
      TrustedFabricView view, RecordSubjectId node, List<Bytes> pushed) {
    Predicate<SignedRecord> ofAnother =
        record -> {
          var writer = writer(view, record);
          return writer != null && !writer.equals(node);
        };
    return !pushed.isEmpty() && pushed.stream().allMatch(each -> matches(each, ofAnother));
  }

  private static @Nullable RecordSubjectId writer(TrustedFabricView view, SignedRecord record) {
    return view.writerOf(record.writer());
  }

  private static boolean matches(Bytes record, Predicate<SignedRecord> predicate) {
    try {
      return predicate.test(SignedRecord.parse(record));
    } catch (MalformedRecordException malformed) {
      return false;
    }
  }

  private static boolean isConnectorOrAuthority(TrustedFabricView view, RecordSubjectId node) {
    var grant = view.nodeGrant(node);
    return grant != null && grant.isConnectorOrAuthority();
  }
}
