// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeInput;
import io.selvedge.paths.Health;
import io.selvedge.plan.service.FlapDamping;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PeerRecoveryListenerTest {
    private static final Subject PEER = new Subject("beijing", "edge2");

    private final List<Set<Subject>> notifications = new ArrayList<>();
    private final PeerRecoveryListener listener = new PeerRecoveryListener(notifications::add);

    @Test
    void notifiesOnceWhenDownPeerRecovers() {
        probe(Health.UNKNOWN, Health.HEALTHY, Health.DOWN, Health.UNKNOWN);
        assertThat(notifications).isEmpty();

        probe(Health.DEGRADED, Health.HEALTHY);
        assertThat(notifications).containsExactly(Set.of(PEER));
    }

    private void probe(Health... results) {
        for (var health : results) {
            listener.accept(
                    new NodeInput.PeersProbed(
                            Map.of(PEER, new FlapDamping.ProbeResult(health, 0))));
        }
    }
}
