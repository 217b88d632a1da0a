// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.PolicyBucket;
import io.selvedge.replication.policy.PolicyPacker;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the input of {@code selvedge bench policy}. */
class SyntheticPoliciesTest {
    private final SyntheticPolicies state = new SyntheticPolicies(1_000, 5_000, 100, 0);
    private final PolicyPacker packer = new PolicyPacker();

    @Test
    void generatesTheRequestedNumbers() {
        var intent = state.intent();

        assertThat(intent.policies()).hasSize(1_000);
        assertThat(intent.podsByNode().get(SyntheticPolicies.EDGE)).hasSize(100);
        assertThat(intent.podsByNode().values().stream().mapToInt(Map::size).sum())
                .isEqualTo(5_000);
    }

    @Test
    void everyChangeReachesTheSnapshot() {
        for (int i = 0; i < 20; i++) {
            var before = buckets();
            state.changePod();
            var afterPod = buckets();
            state.changePolicy();

            assertThat(afterPod.equals(before)).isFalse();
            assertThat(buckets().equals(afterPod)).isFalse();
        }
    }

    private Map<String, PolicyBucket> buckets() {
        return packer.pack(state.intent(), Set.of(SyntheticPolicies.CLOUD_NODE)).buckets();
    }
}
