// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.actors.audit.AuditStatusReader.ChangesPerPeriod;
import io.selvedge.api.HistoryReply;
import io.selvedge.console.ConsoleSnapshot.InterSiteTunnelTotals;
import io.selvedge.console.ConsoleSnapshot.NetworkPartitionRow;
import io.selvedge.console.ConsoleSnapshot.NodeRow;
import io.selvedge.console.ConsoleSnapshot.SiteRow;
import io.selvedge.console.ConsoleSnapshot.TunnelRow;
import io.selvedge.console.ConsoleSnapshot.TunnelState;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The replies of the console. The front end reads the components by name. {@link ConsoleApi} adds
 * the times {@code now}, {@code at} and {@code asOf}.
 */
final class ConsoleReplies {
  private ConsoleReplies() {}

  record FabricOverview(
      long version,
      String cluster,
      String servedBy,
      Map<NodeHealth.State, Integer> nodes,
      Map<TunnelState, Integer> tunnels,
      @Nullable Instant checkedAt,
      List<ConsoleProblem> problems,
      int problemCount,
      List<NetworkPartitionRow> partitions,
      List<SiteRow> sites,
      List<InterSiteTunnelTotals> links,
      int linkCount,
      List<RemoteClusterReport> clusters,
      @Nullable NodesAndTunnels map) {}

  record NodesAndTunnels(Collection<NodeRow> nodes, List<TunnelRow> tunnels) {}

  record PagePosition(int total, int offset) {}

  /**
   * A Community, with its first members and the states of all members in this cluster.
   *
   * @param selection the rule that selects the members; empty if there is none, or for a past time
   */
  record CommunityRow(
      String name,
      String selection,
      int memberCount,
      List<String> members,
      Map<NodeHealth.State, Integer> nodes) {}

  record NodeDetails(
      NodeRow node,
      Map<String, String> labels,
      Collection<String> pods,
      List<TunnelRow> tunnels,
      int tunnelCount,
      List<ConsoleProblem> problems,
      List<HistoryReply.Entry> history,
      @Nullable String historyProblem) {}

  record TunnelDetails(
      TunnelRow tunnel, List<HistoryReply.Entry> history, @Nullable String historyProblem) {}

  /** History entries, newest first. */
  record HistoryPage(@Nullable Instant expiredUntil, List<HistoryReply.Entry> entries) {}

  record ChangeTimeline(
      @Nullable Instant first,
      Instant from,
      Instant to,
      long bucketMillis,
      List<ChangesPerPeriod> buckets) {}

  record PreviousAndNextChange(@Nullable Instant previous, @Nullable Instant next) {}

  record StateVersionEvent(Instant now, Instant asOf, long version) {}
}
