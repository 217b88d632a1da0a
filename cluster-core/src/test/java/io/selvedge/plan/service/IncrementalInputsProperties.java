// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.RandomRecordChanges;
import io.selvedge.plan.policy.PolicyCompilerInputs;
import io.selvedge.replication.record.DecodedRecord;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/** Tests that the inputs of Services and policies follow changed, removed and revoked nodes. */
class IncrementalInputsProperties {
  private static final int NODES = 5;
  private static final int CHANGES = 40;
  private static final List<DecodedRecord> RECORDS =
      Fabrics.of(
          IntStream.range(1, NODES)
              .mapToObj(node -> new NodeShape(node, "plant", Attachment.PUBLIC))
              .toList(),
          Map.of("line-0", List.of(1, 2, 3), "line-1", List.of(3, 4)),
          Map.of());

  @Property(tries = 100)
  void routesToEndpointsEqualThoseComputedFromScratch(
      @ForAll long seed, @ForAll @IntRange(max = NODES - 1) int self) {
    var changes = new RandomRecordChanges(RECORDS, NODES, seed);
    var planner = new IncrementalPlanner(Fabrics.subject(self), Fabrics.DEFAULTS);
    var view = Fabrics.view(RECORDS);
    var before = EndpointReachabilitySnapshot.of(view, planner.next(view), Map.of(), null);
    for (int i = 0; i < CHANGES; i++) {
      view = view.update(changes.change());
      var plan = planner.next(view);
      var now = EndpointReachabilitySnapshot.of(view, plan, Map.of(), before);
      if (now != null && before != null) {
        var fresh =
            Objects.requireNonNull(EndpointReachabilitySnapshot.of(view, plan, Map.of(), null));
        var changed = now.changedNodesSince(before, view.rewrittenSince(before.view()));
        for (int node = 0; node < NODES; node++) {
          assertThat(routeTo(node, now)).isEqualTo(routeTo(node, fresh));
          if (changed != null && isLost(node, before, now)) {
            assertThat(changed).contains(Fabrics.subject(node));
          }
        }
      }
      before = now;
    }
  }

  private static boolean isLost(
      int node, EndpointReachabilitySnapshot before, EndpointReachabilitySnapshot now) {
    return Fabrics.subject(node).equals(before.view().podCidrOwner(Fabrics.pods(node)))
        && routeTo(node, before).reach() == EndpointReachabilitySnapshot.Reachability.TUNNEL
        && routeTo(node, now).reach() != EndpointReachabilitySnapshot.Reachability.TUNNEL;
  }

  private static EndpointReachabilitySnapshot.Route routeTo(
      int node, EndpointReachabilitySnapshot locality) {
    return locality.route(Fabrics.subject(node), Fabrics.pods(node).address(5));
  }

  @Property(tries = 50)
  void nodesOfPoliciesEqualThoseComputedFromScratch(@ForAll long seed) {
    RecordSubjectId self = Fabrics.subject(1);
    var changes = new RandomRecordChanges(RECORDS, NODES, seed);
    var view = Fabrics.view(RECORDS);
    var nodes = PolicyCompilerInputs.nodes(self, view, null, Map.of());
    for (int i = 0; i < CHANGES; i++) {
      var earlier = view;
      view = view.update(changes.change());
      nodes = PolicyCompilerInputs.nodes(self, view, earlier, nodes);
      assertThat(nodes).isEqualTo(PolicyCompilerInputs.nodes(self, view, null, Map.of()));
      assertThat(nodes.keySet()).isEqualTo(view.grants().keySet());
    }
  }
}
