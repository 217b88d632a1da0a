// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

/**
 * The authority's response to a node's report message, sent once the effect of the message is
 * durable in the journal.
 */
public sealed interface ReportAck {
  /**
   * Confirms that the node may number its reports from 1 again, in a new epoch.
   *
   * @param previousUpTo the last accepted sequence number of the previous epoch that the node
   *     specified in its request
   * @param first whether no report from the node has ever been accepted
   */
  record EpochOpened(long epoch, long previousUpTo, boolean first) implements ReportAck {}

  /**
   * A cumulative acknowledgement: all reports of the epoch up to this sequence number are in the
   * journal.
   */
  record Journaled(long epoch, long upTo) implements ReportAck {}
}
