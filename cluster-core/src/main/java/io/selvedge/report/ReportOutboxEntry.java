// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.TimestampedAuditReport;
import java.util.List;

/**
 * One line of the outbox file. The file is a sequence of these lines that starts with a {@link
 * Header}.
 */
public sealed interface ReportOutboxEntry {
  /**
   * The exclusive upper bound for sequence numbers, epochs and clock values in milliseconds. No
   * node reaches it in its lifetime.
   */
  long VALUE_LIMIT = 1L << 48;

  /** Returns whether all values are in the range that an outbox can have written. */
  default boolean isValid() {
    return switch (this) {
      case Header(long epoch, long last, var hlc) ->
          isInRange(epoch) && isInRange(last) && isInRange(hlc.millis());
      case ReportLine(long epoch, long number, var timestamped) ->
          isInRange(epoch)
              && isInRange(number)
              && number > 0
              && isInRange(timestamped.report().numbers())
              && isInRange(timestamped.hlc().millis());
      case Acknowledged(long epoch, long upTo) -> isInRange(epoch) && isInRange(upTo);
    };
  }

  /**
   * Returns the number of lines at the start of the outbox file whose sequence numbers are
   * consecutive. A jump in the numbers means that lines were lost.
   */
  static int inSequence(List<ReportOutboxEntry> lines) {
    long last = VALUE_LIMIT;
    for (int i = 0; i < lines.size(); i++) {
      switch (lines.get(i)) {
        case Header head -> last = head.last();
        case ReportLine(_, long number, var timestamped) -> {
          if (number > last + 1) {
            return i;
          }
          last = Math.max(last, number + timestamped.report().numbers() - 1);
        }
        case Acknowledged(_, long upTo) -> {
          if (upTo > last) {
            return i;
          }
        }
      }
    }
    return lines.size();
  }

  private static boolean isInRange(long number) {
    return number >= 0 && number < VALUE_LIMIT;
  }

  /**
   * The first line of the outbox file, with the state from which the following lines continue.
   *
   * @param epoch the current epoch; 0 while the outbox is requesting one
   * @param last the last sequence number assigned before the following lines
   * @param hlc a timestamp that is no earlier than that of the last report
   */
  record Header(long epoch, long last, HybridTimestamp hlc) implements ReportOutboxEntry {}

  /**
   * A line that stores one report with its sequence number. {@code epoch} is the run of sequence
   * numbers that the report belongs to, or 0 if the gateway has not assigned one yet.
   */
  record ReportLine(long epoch, long number, TimestampedAuditReport timestamped)
      implements ReportOutboxEntry {}

  /** Records that all reports of the epoch up to this sequence number were acknowledged. */
  record Acknowledged(long epoch, long upTo) implements ReportOutboxEntry {}
}
