// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TimestampedAuditReport;
import java.util.List;

/**
 * A message of the protocol that delivers reports from a node to a gateway in the cloud. Each
 * datagram contains one message.
 */
public sealed interface ReportMessage {
  /** A message from a reporting node to a gateway. */
  sealed interface FromNode extends ReportMessage {}

  /** A message from a gateway to a reporting node. */
  sealed interface FromGateway extends ReportMessage {
    /** Returns the record key of the node that the message is addressed to. */
    RecordPublicKey node();

    /** Returns the current time of the gateway's hybrid logical clock. */
    HybridTimestamp now();
  }

  /**
   * Requests a new epoch, in which the node numbers its reports from 1 again. A node sends this
   * request when its outbox file is new or may have lost data.
   *
   * @param nonce identifies this request; the reply repeats it
   * @param previousEpoch the epoch of the reports on the node's disk; 0 if there are none
   */
  record OpenEpoch(long nonce, long previousEpoch) implements FromNode {}

  /**
   * A batch of reports with consecutive sequence numbers.
   *
   * @param epoch the run of sequence numbers that the reports belong to, as assigned in a {@link
   *     EpochOpened}
   * @param base the lowest sequence number that the node still stores
   * @param first the sequence number of the first report in the batch
   */
  record Batch(long epoch, long base, long first, List<TimestampedAuditReport> reports)
      implements FromNode {
    public Batch {
      reports = List.copyOf(reports);
      if (epoch < 1 || base < 1 || first < base || reports.isEmpty()) {
        throw new IllegalArgumentException(
            "a batch must be non-empty, with epoch >= 1 and first >= base >= 1");
      }
    }
  }

  /**
   * Replies to a {@link OpenEpoch} with a new epoch, in which the node's report numbering restarts.
   * Reports from earlier epochs are no longer accepted.
   *
   * @param previousUpTo the last sequence number accepted in the previous epoch; 0 if there was
   *     none
   * @param first whether no report has ever been accepted from this node
   */
  record EpochOpened(
      RecordPublicKey node,
      long nonce,
      long epoch,
      long previousUpTo,
      boolean first,
      HybridTimestamp now)
      implements FromGateway {}

  /**
   * Acknowledges that all reports of the epoch up to {@code upTo} are journaled, so that the node
   * can delete them.
   */
  record Ack(RecordPublicKey node, long epoch, long upTo, HybridTimestamp now)
      implements FromGateway {}
}
