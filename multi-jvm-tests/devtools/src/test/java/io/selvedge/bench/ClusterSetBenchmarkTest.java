// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.files.ClusterSetStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the parts of {@code selvedge bench clusters} that need no lab. */
class ClusterSetBenchmarkTest {
    @Test
    void reportsLargestSampleAsP99OfFewSamples() {
        var hundred = IntStream.rangeClosed(1, 100).mapToObj(i -> 101.0 - i).toList();
        assertThat(ClusterSetBenchmark.percentile(hundred, 99)).isEqualTo(99);
        assertThat(ClusterSetBenchmark.percentile(hundred, 50)).isEqualTo(50);
        assertThat(ClusterSetBenchmark.percentile(List.of(3.0, 1.0, 2.0), 99)).isEqualTo(3);
    }

    @Test
    void storesSyntheticClustersWithoutOverlaps(@TempDir Path directory) throws IOException {
        var synthetic = new SyntheticClusters(3);
        var store = ClusterSetStore.in(directory);
        store.update(synthetic::admit);
        ClusterSetState state = store.read().state();
        assertThat(state.members()).containsOnlyKeys(synthetic.names());
        assertThat(state.remoteRecords())
                .hasSize(3)
                .allSatisfy(profile -> assertThat(profile.decode()).isPresent());
        assertThat(state.activeMembers())
                .allSatisfy(member ->
                        assertThat(state.overlaps(member.ranges(), member.ranges())).isEmpty());
    }
}
