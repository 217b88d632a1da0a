// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static io.selvedge.actors.authority.SampleJournals.RECEIVED;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.node.NodeState;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Checks that each report of a node is journaled exactly once by its Node entity and by its Tunnel
 * entity, despite lost, duplicated and reordered messages.
 */
class TunnelReportsProperties {
  private static final int REPORTS = 300;
  private static final EntityId NODE = new EntityId(EntityKind.NODE, "beijing/uid-1");
  private static final EntityId TUNNEL =
      new EntityId(EntityKind.TUNNEL, "beijing/uid-1|beijing/uid-3");

  @Property(tries = 100)
  void journalsEachReportOnceAndInOrder(@ForAll long seed) {
    var random = new Random(seed);
    var authority =
        new InMemoryAuthority(
            "beijing", new CheapSigner(FabricFixture.keys(99, 0).recordKey()), random);
    authority.send(open(1));
    authority.settle();
    var batches = batches(random);
    var shuffled = new ArrayList<>(batches);
    Collections.shuffle(shuffled, random);
    authority.injectFaults(new Faults(0.3, 0.3, 0.3));
    shuffled.forEach(batch -> authority.send(take(batch)));
    authority.settle();
    authority.injectFaults(Faults.NONE);
    for (int pass = 0; pass < 5; pass++) { // a Node entity with a full backlog accepts the rest
      // on a resend
      for (var batch : batches) {
        authority.send(take(batch));
        authority.settle();
      }
    }

    var all = LongStream.rangeClosed(1, REPORTS).boxed().toList();
    assertThat(authority.journals().get(NODE))
        .filteredOn(NodeEvent.Reported.class::isInstance)
        .extracting(event -> ((NodeEvent.Reported) event).id().number())
        .containsExactlyElementsOf(all);
    assertThat(authority.journals().get(TUNNEL))
        .extracting(event -> ((TunnelEvent) event).origin().report().number())
        .containsExactlyElementsOf(all);
    assertThat(((NodeState) authority.state(NODE)).retained().unacked()).isEmpty();
  }

  /** Returns batches that overlap, as they do when a node resends reports. */
  private static List<Batch> batches(Random random) {
    var batches = new ArrayList<Batch>();
    for (int next = 1; next <= REPORTS; ) {
      int first = Math.max(1, next - random.nextInt(5));
      int count = Math.min(REPORTS + 1 - first, 6 + random.nextInt(60));
      batches.add(SampleJournals.relayed(first, count));
      next = first + count;
    }
    return batches;
  }

  private static CommandEnvelope open(long nonce) {
    return new CommandEnvelope(
        NODE.id(), new NodeCommand.OpenReportEpoch(new OpenEpoch(nonce, 0), RECEIVED));
  }

  private static CommandEnvelope take(Batch batch) {
    return new CommandEnvelope(NODE.id(), new NodeCommand.AcceptReports(batch, RECEIVED));
  }
}
