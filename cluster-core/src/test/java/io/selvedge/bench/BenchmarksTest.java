// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.replication.index.IndexedRecordSet.MergeResult;
import io.selvedge.wire.MalformedRecordException;
import org.junit.jupiter.api.Test;

/** Checks that each JMH benchmark exercises the operation that it is named after. */
class BenchmarksTest {
  @Test
  void mergeBenchmarkCoversEachResult() {
    var benchmark = new MergeBenchmark();
    for (int i = 0; i < 3_000; i++) {
      assertThat(benchmark.newVersion()).isEqualTo(MergeResult.ACCEPTED);
    }
    assertThat(new MergeBenchmark().knownVersion()).isEqualTo(MergeResult.ALREADY_KNOWN);
    assertThat(new MergeBenchmark().outdatedVersion()).isEqualTo(MergeResult.SUPERSEDED);
  }

  @Test
  void digestBenchmarkChangesDigest() {
    var benchmark = new DigestBenchmark();
    assertThat(benchmark.scopeAfterChange()).isNotEqualTo(benchmark.scopeAfterChange());
  }

  @Test
  void gossipPairStaysInSync() {
    var pair = new GossipPair(new LargeFabric(1_000, 100));
    assertThat(pair.isInSync()).isTrue();
    for (int i = 0; i < 2_000; i++) {
      assertThat(pair.poll()).isPositive();
      assertThat(pair.changeAndPoll()).isPositive();
    }
    pair.poll();
    assertThat(pair.isInSync()).isTrue();
  }

  @Test
  void verifyBenchmarkUsesValidRecord() throws MalformedRecordException {
    var benchmark = new VerifyBenchmark();
    assertThat(benchmark.ed25519()).isTrue();
    assertThat(benchmark.parse().size()).isGreaterThan(64);
  }

  @Test
  void viewBenchmarkChangesView() {
    var benchmark = new TrustedFabricViewBenchmark();
    benchmark.setUp();
    var full = benchmark.full();
    assertThat(benchmark.afterAnEndpointMoved()).isNotEqualTo(full);
    assertThat(benchmark.afterAGrantChanged()).isNotEqualTo(full);
  }

  @Test
  void planBenchmarkMatchesFullPlan() {
    var benchmark = new NodeNetworkPlanBenchmark();
    benchmark.setUp();
    assertThat(benchmark.full().peers()).hasSize(100);
    var moved = benchmark.afterAnEndpointMoved();
    assertThat(moved).isEqualTo(benchmark.full());
    assertThat(benchmark.afterAGrantChanged()).isEqualTo(benchmark.full()).isNotEqualTo(moved);
    assertThat(benchmark.afterANodeWasAddedOrRemoved().peers()).hasSize(99);
    assertThat(benchmark.afterANodeWasAddedOrRemoved().peers()).hasSize(100);
    assertThat(benchmark.afterACommunityChanged().peers()).hasSize(99);
    assertThat(benchmark.afterACommunityChanged().peers()).hasSize(100);
  }
}
