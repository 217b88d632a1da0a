// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Incrementally parses the output of iputils' {@code ping -n -D -O}. Sent and lost packets are
 * determined from the ICMP sequence numbers. Not thread-safe.
 */
final class PingOutput {
  private static final Pattern REPLY =
      Pattern.compile("\\[([0-9.]+)] \\d+ bytes from .*: icmp_seq=(\\d+) ttl=(\\d+) .*");
  private static final Pattern UNANSWERED = Pattern.compile("\\[[0-9.]+] .*icmp_seq=(\\d+).*");
  private static final Pattern SUMMARY =
      Pattern.compile("(\\d+) packets transmitted, (\\d+) received,.*");

  private final BitSet answered = new BitSet();
  private final List<String> ttlChanges = new ArrayList<>();
  private int highestSequence;
  private int transmitted = -1;
  private int received = -1;
  private int ttl = -1;
  private double lastReply = Double.NaN;
  private double longestGap;

  void line(String line) {
    var reply = REPLY.matcher(line);
    if (reply.matches()) {
      int sequence = Integer.parseInt(reply.group(2));
      highestSequence = Math.max(highestSequence, sequence);
      if (!answered.get(sequence)) {
        answered.set(sequence);
        recordReply(sequence, Double.parseDouble(reply.group(1)), Integer.parseInt(reply.group(3)));
      }
      return;
    }
    var unanswered = UNANSWERED.matcher(line);
    if (unanswered.matches()) {
      highestSequence = Math.max(highestSequence, Integer.parseInt(unanswered.group(1)));
      return;
    }
    var summary = SUMMARY.matcher(line);
    if (summary.matches()) {
      transmitted = Integer.parseInt(summary.group(1));
      received = Integer.parseInt(summary.group(2));
    }
  }

  private void recordReply(int sequence, double at, int newTtl) {
    if (!Double.isNaN(lastReply)) {
      longestGap = Math.max(longestGap, at - lastReply);
    }
    lastReply = at;
    if (ttl >= 0 && ttl != newTtl) {
      ttlChanges.add("TTL changed from %d to %d at ping %d".formatted(ttl, newTtl, sequence));
    }
    ttl = newTtl;
  }

  /** Returns the highest ICMP sequence number that is known to have been sent. */
  int highestSequence() {
    return highestSequence;
  }

  /** Returns whether any echo request with this or a higher sequence number received a reply. */
  boolean answeredFrom(int sequence) {
    return answered.nextSetBit(sequence) >= 0;
  }

  /**
   * Returns the results of the first {@code until} echo requests. Call this method after ping has
   * exited.
   *
   * @throws LabException if ping's summary line contradicts its per-packet lines
   */
  PingReport report(String flow, int until) {
    if (received != answered.cardinality() || transmitted < until) {
      throw new LabException(
          ("ping %s: the summary (%d sent, %d received) contradicts the"
                  + " per-packet output (%d sent, %d received); some output was"
                  + " lost, so the result is invalid")
              .formatted(flow, transmitted, received, until, answered.cardinality()));
    }
    var lost = new ArrayList<Integer>();
    for (int i = answered.nextClearBit(1); i <= until; i = answered.nextClearBit(i + 1)) {
      lost.add(i);
    }
    return new PingReport(flow, until, lost, Math.round(longestGap * 1000), ttlChanges);
  }
}
