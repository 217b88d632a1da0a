// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.NodePods;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.policy.PodBridgeAttachment;
import io.selvedge.plan.policy.PolicyCompiler;
import io.selvedge.plan.policy.PolicyCompilerInputs;
import io.selvedge.plan.policy.PolicyNatAddressMap;
import io.selvedge.replication.policy.PolicyRecordPacker;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.PolicyRecordCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the input of {@code selvedge bench policy}. */
class SyntheticPoliciesTest {
  private final SyntheticPolicies state = new SyntheticPolicies(1_000, 5_000, 100, 0);

  @Test
  void generatesTheRequestedNumbers() {
    var intent = state.intent();

    assertThat(intent.policies()).hasSize(1_000);
    assertThat(intent.podsByNode().get(SyntheticPolicies.EDGE)).hasSize(100);
    assertThat(intent.podsByNode().values().stream().mapToInt(Map::size).sum()).isEqualTo(5_000);
  }

  /** The benchmark waits for a transaction after each change, so no change may be empty. */
  @ParameterizedTest
  @CsvSource({"1000, 5000, 100", "100, 5000, 100", "20, 9, 7"})
  void everyChangeAltersTheCompiledRules(int policies, int pods, int localPods) {
    var changing = new SyntheticPolicies(policies, pods, localPods, 0);
    var compiler = new PolicyCompiler();
    compiler.update(inputs(changing.intent()));

    for (int i = 0; i < 4; i++) {
      for (var change : SyntheticPolicies.Change.values()) {
        changing.apply(change);

        assertThat(compiler.update(inputs(changing.intent())).isEmpty())
            .as("%s is empty", change)
            .isFalse();
      }
    }
  }

  @Test
  void snapshotIncludesEveryCloudPod() {
    var buckets =
        new PolicyRecordPacker()
            .pack(state.intent(), Set.of(SyntheticPolicies.CLOUD_NODE))
            .buckets();

    assertThat(buckets.values().stream().mapToInt(SyntheticPoliciesTest::countPods).sum())
        .isEqualTo(5_000 - 100 - 1);
  }

  private static int countPods(PolicySnapshotBucket bucket) {
    try {
      return PolicyRecordCodec.decode(bucket.data().toArray()).pods().size();
    } catch (MalformedRecordException malformed) {
      throw new AssertionError(malformed);
    }
  }

  private static PolicyCompilerInputs inputs(PolicyIntent intent) {
    var self = new RecordSubjectId("beijing", SyntheticPolicies.EDGE);
    var cidr = Cidr.parse("10.244.1.0/24");
    var local = Objects.requireNonNull(intent.podsByNode().get(SyntheticPolicies.EDGE));
    var cloud = Objects.requireNonNull(intent.podsByNode().get(SyntheticPolicies.CLOUD_NODE));
    var attachments = new ArrayList<PodBridgeAttachment>();
    for (var pod : local.values()) {
      var address = cidr.address(2 + attachments.size());
      attachments.add(
          new PodBridgeAttachment(
              pod.name(), pod.namespace(), pod.name(), "", List.of(address), Bytes.EMPTY));
    }
    var snapshot =
        new TrustedPolicies.Snapshot(
            true, true, 0, intent.policies(), intent.namespaces(), cloud, Set.of());
    return new PolicyCompilerInputs(
        self,
        Map.of(self, new PolicyCompilerInputs.NodeCidrs(true, new TreeSet<>(Set.of(cidr)))),
        new TrustedPolicies(snapshot, false, Map.of(self, new NodePods(local)), Map.of()),
        attachments,
        List.of(),
        PolicyNatAddressMap.NONE);
  }
}
