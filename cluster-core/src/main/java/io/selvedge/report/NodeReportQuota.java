// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessage.FromNode;
import java.time.Instant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Rate-limits the reports that one node may write to the authority's journal. Reports above the
 * limit wait in the node's outbox. The quota is measured in reports, because each report adds a
 * journal event and audit rows. Not thread-safe.
 */
public final class NodeReportQuota {
  /** The fixed cost of committing one message to the journal, in reports. */
  static final int COMMIT_COST = 4;

  /**
   * The additional quota cost, in reports, of a request to restart report numbering in a new epoch.
   * It is high because a well-behaved node makes this request only when its disk is new or damaged.
   */
  static final int EPOCH_COST = 28;

  private final TokenBucket tokens;
  private final Consumer<FromNode> journaled;
  private @Nullable ReportAck last;

  /**
   * Creates a quota that draws from the given token bucket.
   *
   * @param journaled called for each message that added something to the journal
   */
  NodeReportQuota(TokenBucket tokens, Consumer<FromNode> journaled) {
    this.journaled = journaled;
    this.tokens = tokens;
  }

  /** Returns the quota that a node applies to its own sending. */
  static NodeReportQuota forSender() {
    return new NodeReportQuota(new TokenBucket(FloodLimits.JOURNAL_SEND, Instant.EPOCH), _ -> {});
  }

  /** Returns the quota that a gateway enforces on a node. */
  static NodeReportQuota forGateway(Consumer<FromNode> journaled) {
    return new NodeReportQuota(
        new TokenBucket(FloodLimits.JOURNAL_RECEIVE, Instant.EPOCH), journaled);
  }

  public boolean isExhausted(Instant now) {
    return tokens.isEmpty(now);
  }

  /** Charges the cost of a message, even if that overdraws the quota. */
  public void spend(FromNode message) {
    tokens.take(cost(message));
  }

  /**
   * Records the journal's response to a message. The cost is refunded if the message was a
   * duplicate, arrived too early, or found the journal unavailable.
   *
   * @param receipt the journal's receipt; null if there was none
   */
  public void answered(FromNode message, @Nullable ReportAck receipt) {
    if (receipt == null || receipt.equals(last)) {
      refund(message);
    } else {
      last = receipt;
      journaled.accept(message);
    }
  }

  void refund(FromNode message) {
    tokens.take(-cost(message));
  }

  static int cost(FromNode message) {
    return COMMIT_COST
        + switch (message) {
          case ReportMessage.Batch batch -> batch.reports().size();
          case ReportMessage.OpenEpoch _ -> EPOCH_COST;
        };
  }
}
