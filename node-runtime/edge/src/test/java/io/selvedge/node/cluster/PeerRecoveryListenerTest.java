// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.paths.PathHealth;
import io.selvedge.plan.service.PeerHealthFlapDamper;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PeerRecoveryListenerTest {
  private static final RecordSubjectId PEER = new RecordSubjectId("beijing", "edge2");

  private final List<Set<RecordSubjectId>> notifications = new ArrayList<>();
  private final PeerRecoveryListener listener = new PeerRecoveryListener(notifications::add);

  @Test
  void notifiesOnceWhenDownPeerRecovers() {
    probe(PathHealth.UNKNOWN, PathHealth.HEALTHY, PathHealth.DOWN, PathHealth.UNKNOWN);
    assertThat(notifications).isEmpty();

    probe(PathHealth.DEGRADED, PathHealth.HEALTHY);
    assertThat(notifications).containsExactly(Set.of(PEER));
  }

  private void probe(PathHealth... results) {
    for (var health : results) {
      listener.accept(
          new NodeAgentInputEvent.PeersProbed(
              Map.of(PEER, new PeerHealthFlapDamper.ProbeResult(health, 0))));
    }
  }
}
