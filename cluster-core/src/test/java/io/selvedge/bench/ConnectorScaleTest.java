// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.selvedge.model.Backoff;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.core.NodeAgentStateMachine;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.OverlayCluster;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/**
 * Tests that one change costs a connector the same work in a small and in a large fabric. The work
 * is measured as the bytes that the view, the planner and {@link NodeAgentStateMachine} allocate.
 */
class ConnectorScaleTest {
  private static final int COMMUNITY = 10;
  private static final int SMALL = 100;
  private static final int LARGE = 1_600;
  private static final int REPETITIONS = 8;
  private static final CloudPodNetworkSettings FLANNEL =
      new CloudPodNetworkSettings(
          CloudPodNetworkSettings.Cni.FLANNEL,
          new TreeSet<>(List.of(Cidr.parse("10.0.0.0/24"))),
          new TreeMap<>(),
          new TreeMap<>());

  @Test
  void workDoesNotDependOnTheFleetSize() {
    for (var cloud : List.of(CloudPodNetworkSettings.NONE, FLANNEL)) {
      var small = costs(new LargeFabric(SMALL, COMMUNITY, cloud));
      var large = costs(new LargeFabric(LARGE, COMMUNITY, cloud));
      small.forEach((change, bytes) ->
          assertThat(large.get(change))
              .as("%s with %s", change, cloud.cni())
              .isLessThan(2 * bytes));
    }
  }

  @Test
  void workIsAtMostLinearInTheSizeOfTheCommunity() {
    var small = costs(new LargeFabric(160, 20));
    var large = costs(new LargeFabric(160, 160));
    small.forEach((change, bytes) -> {
      int factor = change.equals("moved") || change.equals("renewed") ? 2 : 16;
      assertThat(large.get(change)).as(change).isLessThan(factor * bytes);
    });
  }

  @Test
  void workInAClusterSetDoesNotDependOnTheFleetSize() {
    assertThat(costInClusterSet(LARGE)).isLessThan(2 * costInClusterSet(SMALL));
  }

  /** Adds edges to a cluster whose addresses are translated, and then removes some of them. */
  private static long costInClusterSet(int edges) {
    var cluster = OverlayCluster.EQUAL_FLANNEL;
    var joined = cluster.joined();
    var template =
        joined.stored(new ReplicationScope.OfNode(cluster.keys().subject(OverlayCluster.EDGE)));
    var added = new TreeMap<ReplicationScope, List<DecodedRecord>>();
    for (var record : new LargeFabric(edges, COMMUNITY).records()) {
      var header = record.header();
      if (record.payload() instanceof NodeGrant grant && grant.isEdge()) {
        var signed =
            new RecordHeader(
                header.type(),
                header.subject(),
                template.getFirst().header().writer(),
                header.scope(),
                header.version());
        added.put(header.scope(), List.of(new DecodedRecord(signed, grant)));
      }
    }
    var view = joined.update(added);
    assertThat(view.grants()).hasSizeGreaterThan(edges / 2);
    var connector = new Connector(cluster.keys().subject(OverlayCluster.CONNECTOR), view);
    return connector.cost(
        n -> Map.of(new ReplicationScope.OfNode(LargeFabric.subject(20 + (int) n)), List.of()));
  }

  private static Map<String, Long> costs(LargeFabric fabric) {
    var connector = new Connector(LargeFabric.subject(0), fabric.connectorView());
    var costs = new TreeMap<String, Long>();
    costs.put("moved", connector.cost(n -> fabric.moved(2, n)));
    costs.put("renewed", connector.cost(n -> fabric.granted(2, n)));
    costs.put("added or removed", connector.cost(n -> fabric.addedOrRemoved(2, n)));
    costs.put("regrouped", connector.cost(fabric::regrouped));
    costs.put("revoked", connector.cost(n -> fabric.revoked((int) n)));
    return costs;
  }

  /** A connector that applies every plan at once. */
  private static final class Connector {
    private final NodeAgentStateMachine core;
    private TrustedFabricView view;

    Connector(RecordSubjectId self, TrustedFabricView view) {
      var pause = Duration.ofSeconds(1);
      var planner = new IncrementalPlanner(self, NodeNetworkPlanBenchmark.DEFAULTS);
      this.core = new NodeAgentStateMachine(planner::next, pause, Backoff.between(pause, pause));
      this.view = view;
      update(Map.of());
    }

    /** Returns the median of the bytes that are allocated for a series of changes. */
    long cost(LongFunction<Map<ReplicationScope, List<DecodedRecord>>> changes) {
      var memory = (ThreadMXBean) ManagementFactory.getThreadMXBean();
      var bytes = new long[REPETITIONS];
      for (int i = 0; i < REPETITIONS; i++) {
        var change = changes.apply(2 + i);
        var before = view;
        long start = memory.getCurrentThreadAllocatedBytes();
        update(change);
        bytes[i] = memory.getCurrentThreadAllocatedBytes() - start;
        assertThat(view).isNotEqualTo(before);
      }
      Arrays.sort(bytes);
      return bytes[REPETITIONS / 2];
    }

    private void update(Map<ReplicationScope, List<DecodedRecord>> change) {
      view = view.update(change);
      for (var effect : core.on(new NodeAgentInputEvent.ViewUpdated(view))) {
        if (effect instanceof NodeAgentEffect.Reconcile pass) {
          core.on(new NodeAgentInputEvent.PlanApplied(pass.plan()));
        } else if (effect instanceof NodeAgentEffect.SetPlanningFault fault) {
          throw new AssertionError(fault);
        }
      }
    }
  }
}
