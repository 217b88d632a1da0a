// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * The time that an edge needs to compute its plan (its desired host configuration), in real
 * milliseconds on this host after JIT warm-up.
 *
 * @param viewMillis the time to derive the trusted state (the view) from all stored records
 * @param fullMillis the time to compute a full plan from that view
 * @param incrementalMillis the time to update the view and the plan after a peer's endpoint has
 *     changed
 */
record PlannerTimingMeasurement(double viewMillis, double fullMillis, double incrementalMillis) {
  private static final HostNetworkSettings DEFAULTS =
      new HostNetworkSettings(
          HostNetworkSettings.RELAY_DEVICE,
          HostNetworkSettings.DIRECT_DEVICE,
          "selvedge0",
          "cni0",
          /* controlPort= */ 7946,
          /* gatewayPort= */ 7948,
          /* clusterPort= */ 2551,
          /* authorityPorts= */ List.of(),
          /* ipv6= */ true,
          /* inCloud= */ false,
          /* nameServers= */ List.of());
  private static final int WARM_UP_ROUNDS = 200;
  private static final int ROUNDS = 101;

  static PlannerTimingMeasurement of(ScaleTopology layout, SimRecordGenerator corpus) {
    int edge = layout.members(0).getFirst();
    int peer = layout.members(0).getLast();
    var self = layout.subject(edge);
    var statements = statements(corpus.within(layout.subscriptions(edge)));
    var view = TrustedFabricView.of(statements, corpus.root());
    if (view.grant(self) == null || view.endpoint(layout.subject(peer)) == null) {
      throw new IllegalStateException(
          "the edge's view lacks its own grant or its peer's endpoint, although"
              + " both records are stored");
    }
    var scope = layout.ownScope(peer);
    var peerRecords =
        statements.stream().filter(each -> each.header().scope().equals(scope)).toList();
    var changes = new ArrayList<Map<ReplicationScope, List<DecodedRecord>>>();
    for (int version = 2; version < 4; version++) {
      var endpoint = corpus.endpoint(peer, version).decode().orElseThrow();
      var slot = endpoint.header().slot();
      changes.add(
          Map.of(
              scope,
              peerRecords.stream()
                  .map(old -> old.header().slot().equals(slot) ? endpoint : old)
                  .toList()));
    }
    var state = new PlannerState(self, view);
    return new PlannerTimingMeasurement(
        medianMillis(_ -> TrustedFabricView.of(statements, corpus.root())),
        medianMillis(_ -> NodeNetworkPlanner.plan(self, view, DEFAULTS)),
        medianMillis(round -> state.change(changes.get(round % 2))));
  }

  /**
   * The planner of one node and the trusted state (view) from which it plans. Both are retained
   * between changes, so that the cost of an incremental update can be measured.
   */
  private static final class PlannerState {
    private final IncrementalPlanner plan;
    private TrustedFabricView view;

    PlannerState(RecordSubjectId self, TrustedFabricView view) {
      this.plan = new IncrementalPlanner(self, DEFAULTS);
      this.view = view;
      plan.next(view);
    }

    NodeNetworkPlan change(Map<ReplicationScope, List<DecodedRecord>> changed) {
      view = view.update(changed);
      return plan.next(view);
    }
  }

  private static List<DecodedRecord> statements(Collection<SignedRecord> records) {
    return records.stream().flatMap(record -> record.decode().stream()).toList();
  }

  /**
   * Returns the median run time of a task in milliseconds, after warm-up. The task's results are
   * consumed so that the JIT compiler cannot eliminate it.
   */
  private static double medianMillis(IntFunction<Object> work) {
    long sum = 0;
    for (int round = 0; round < WARM_UP_ROUNDS; round++) {
      sum += System.identityHashCode(work.apply(round));
    }
    var nanos = new long[ROUNDS];
    for (int round = 0; round < ROUNDS; round++) {
      long start = System.nanoTime();
      var result = work.apply(round);
      nanos[round] = System.nanoTime() - start;
      sum += System.identityHashCode(result);
    }
    Arrays.sort(nanos);
    return sum == Long.MIN_VALUE ? 0 : nanos[ROUNDS / 2] / 1e6;
  }
}
