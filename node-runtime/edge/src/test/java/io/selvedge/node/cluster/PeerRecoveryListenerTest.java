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

    private final List<Set<Subject>> told = new ArrayList<>();
    private final PeerRecoveryListener peers = new PeerRecoveryListener(told::add);

    @Test
    void whoWasDeadIsToldOfOnceWhenPacketsPass() {
        probe(Health.UNKNOWN, Health.CARRIES, Health.DEAD, Health.UNKNOWN);
        assertThat(told).isEmpty();

        probe(Health.DEGRADED, Health.CARRIES);
        assertThat(told).containsExactly(Set.of(PEER));
    }

    private void probe(Health... found) {
        for (var health : found) {
            peers.accept(new NodeInput.Probed(Map.of(PEER, new FlapDamping.Probed(health, 0))));
        }
    }
}
