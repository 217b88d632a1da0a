// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.console.ConsoleSnapshot.NodeRow;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.diagnostics.NodeStatistics;
import java.util.Comparator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The columns by which the list of nodes can be sorted. */
enum NodeListSortColumn {
  NAME,
  STATE,
  SITE,
  VERSION,
  ADDRESS,
  NAT,
  RTT,
  LOSS,
  DATA,
  OVERHEAD,
  DROPS;

  private static final NodeStatistics UNKNOWN =
      new NodeStatistics(null, null, null, NodeStatistics.Measurements.NONE);

  /** Returns the value of this column, or null if it is unknown. */
  @Nullable Comparable<?> value(NodeRow node) {
    var statistics = Objects.requireNonNullElse(node.statistics(), UNKNOWN);
    var measured = statistics.measured();
    // The last values of an offline node do not describe its link.
    var current = node.state() == NodeHealth.State.OFFLINE ? UNKNOWN.measured() : measured;
    return switch (this) {
      case NAME -> node.name();
      case STATE -> node.state();
      case SITE -> node.site();
      case VERSION -> node.version();
      case ADDRESS -> statistics.publicAddress();
      case NAT -> statistics.nat();

      case RTT -> current.roundTripMillis();
      case LOSS -> current.lossPercent();
      case DATA -> measured.podBytes();
      case OVERHEAD -> measured.selvedgeBytes();
      case DROPS -> current.policyDrops();
    };
  }

  /** Returns the order of this column, in which unknown values are always last. */
  @SuppressWarnings("unchecked") // All values of a column have the same type.
  Comparator<NodeRow> comparator(boolean descending) {
    Comparator<Comparable<Object>> order =
        descending ? Comparator.reverseOrder() : Comparator.naturalOrder();
    return Comparator.comparing(
        node -> (Comparable<Object>) value(node), Comparator.nullsLast(order));
  }
}
