// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.HashSet;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PeerPollingSelectorTest {
  private static final int EDGES = 100;
  private final TrustedFabricView view =
      Fabrics.view(
          Fabrics.of(
              IntStream.rangeClosed(1, EDGES)
                  .mapToObj(i -> new Fabrics.NodeShape(i, "shop-" + i, Fabrics.Attachment.NATED))
                  .toList(),
              Map.of("all", IntStream.rangeClosed(1, EDGES).boxed().toList()),
              Map.of()));
  private final PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> planned =
      Fabrics.plan(0, view).peers();
  private final PeerTunnelPlan last = planned.lastEntry().getValue();
  private final PeerPollingSelector peers = new PeerPollingSelector();

  @Test
  void examinesOfflinePeersOnceAndThenInRotation() {
    assertThat(peers.update(planned, Stream.of(), 0)).hasSize(PeerPollingSelector.ALWAYS_ACTIVE);
    assertThat(peers.nextRound().examined()).isEqualTo(planned);
    var seen = new HashSet<RecordSubjectId>();
    for (int i = 0; i * PeerPollingSelector.ROTATED_PER_ROUND < EDGES; i++) {
      var examined = peers.nextRound().examined();
      assertThat(examined)
          .hasSizeLessThanOrEqualTo(
              PeerPollingSelector.ALWAYS_ACTIVE + PeerPollingSelector.ROTATED_PER_ROUND);
      seen.addAll(examined.keySet());
    }
    assertThat(seen).hasSize(EDGES);
  }

  @Test
  void peerIsActiveFromItsFirstSaUntilShortlyAfterItsLast() {
    var offline = peers.update(planned, Stream.of(), 0);
    assertThat(peers.update(planned, Stream.of("unknown"), 0)).isSameAs(offline);
    peers.nextRound();
    assertThat(peers.update(planned, Stream.of(last.name()), 0)).containsKey(last.peer());
    assertThat(peers.update(planned, Stream.of(), PeerPollingSelector.LINGER_MILLIS))
        .containsKey(last.peer());
    assertThat(peers.update(planned, Stream.of(), PeerPollingSelector.LINGER_MILLIS + 1))
        .doesNotContainKey(last.peer());
    assertThat(peers.nextRound().examined()).as("one last round").containsKey(last.peer());
  }

  @Test
  void removedPeerIsInactiveAlthoughItHasAnSa() {
    peers.update(planned, Stream.of(last.name()), 0);
    assertThat(peers.update(planned.with(last.peer(), null), Stream.of(last.name()), 1))
        .doesNotContainKey(last.peer());
    var round = peers.nextRound();
    assertThat(round.removed()).containsExactly(last);
    assertThat(round.examined()).doesNotContainKey(last.peer());
  }

  @Test
  void peerStaysActiveWhenItsPredecessorWithTheSameNameIsRemoved() {
    var successor =
        new PeerTunnelPlan(
            Fabrics.subject(999),
            last.name(),
            last.kind(),
            last.address(),
            last.pods(),
            last.via(),
            last.connection(),
            last.routes(),
            last.reason(),
            last.alternates());
    var both = planned.with(successor.peer(), successor);
    peers.update(both, Stream.of(), 0);
    assertThat(peers.update(both.with(last.peer(), null), Stream.of(last.name()), 1))
        .containsKey(successor.peer());
  }

  @Test
  void allPeersOfAnEdgeAreActive() {
    var ofEdge = Fabrics.plan(1, view).peers();
    assertThat(peers.update(ofEdge, Stream.of(), 0)).hasSize(EDGES).isEqualTo(ofEdge);
  }
}
