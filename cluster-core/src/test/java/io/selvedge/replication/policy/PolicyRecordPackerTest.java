// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import static io.selvedge.replication.policy.PolicyRecordFixture.allowing;
import static io.selvedge.replication.policy.PolicyRecordFixture.byId;
import static io.selvedge.replication.policy.PolicyRecordFixture.intent;
import static io.selvedge.replication.policy.PolicyRecordFixture.pod;
import static io.selvedge.replication.policy.PolicyRecordFixture.policy;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NodePods;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.plan.policy.PolicyPodAttributes;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.PolicyRecordCodec;
import io.selvedge.wire.RecordCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PolicyRecordPackerTest {
  private static final Set<String> CLOUD = Set.of("cloud");

  private final PolicyRecordPacker packer = new PolicyRecordPacker();

  @Test
  void resultDoesNotDependOnEarlierCalls() {
    var random = new Random(1);
    var policies = new HashMap<Integer, NetworkPolicy>();
    var pods = new HashMap<Integer, PodIdentity>();
    for (int step = 0; step < 300; step++) {
      int number = random.nextInt(6);
      var app = "app" + random.nextInt(4);
      switch (random.nextInt(4)) {
        case 0 -> policies.put(number, allowing("p" + number, app));
        case 1 -> policies.remove(number);
        case 2 -> pods.put(number, pod(number, app));
        default -> pods.remove(number);
      }
      var intent = intent(policies.values(), pods.values());
      var cloud = random.nextInt(10) == 0 ? Set.<String>of() : CLOUD;

      assertThat(packer.pack(intent, cloud))
          .isEqualTo(new PolicyRecordPacker().pack(intent, cloud));
    }
  }

  @Test
  void includesOnlyCloudPodsThatARuleCanMatch() throws MalformedRecordException {
    var byName = List.<Port>of(new Port.NamedContainerPort(null, "port-db"));
    var intent =
        intent(
            List.of(allowing("a", "web"), policy("b", Direction.EGRESS, List.of(), byName)),
            List.of(pod(1, "web"), pod(2, "db"), pod(3, "other")));

    assertThat(pods(packer.pack(intent, CLOUD)))
        .containsExactlyInAnyOrder(pod(1, "web"), pod(2, "db"));
    assertThat(pods(packer.pack(intent, Set.of()))).isEmpty();
  }

  @Test
  void podIsInTheClustersSnapshotOnlyIfAnotherNamespaceSelectsIt() throws MalformedRecordException {
    var own = allowing("a", "web");
    var foreign =
        new NetworkPolicy(own.tier(), "audit", "b", 0, own.subject(), allowing("b", "db").rules());
    var packed =
        packer.pack(intent(List.of(own, foreign), List.of(pod(1, "web"), pod(2, "db"))), CLOUD);

    var homes = new HashMap<PodIdentity, String>();
    for (var bucket : packed.buckets().values()) {
      PolicyRecordCodec.decode(bucket.data().toArray())
          .pods()
          .values()
          .forEach(pod -> homes.put(pod, bucket.namespace()));
    }
    assertThat(homes).isEqualTo(Map.of(pod(1, "web"), "shop", pod(2, "db"), ""));
  }

  @Test
  void oneChangeAmongManyObjectsRewritesOneBucket() {
    var policies = new ArrayList<NetworkPolicy>();
    IntStream.range(0, 1_000).forEach(i -> policies.add(allowing("p" + i, "app" + i)));
    var pods = IntStream.range(0, 5_000).mapToObj(i -> pod(i, "app" + i % 1_000)).toList();
    var before = packer.pack(intent(policies, pods), CLOUD);
    policies.add(allowing("new", "app7"));
    var after = packer.pack(intent(policies, pods), CLOUD);

    assertThat(PersistentSortedMap.changedKeysBetween(before.buckets(), after.buckets()))
        .hasSize(1);
    assertThat(after.buckets().values()).allMatch(each -> each.data().size() < 3_000);
    assertThat(PersistentSortedMap.changedKeysBetween(before.indexes(), after.indexes()))
        .containsExactly("shop");
    assertThat(after.indexes().values()).allMatch(each -> RecordCodec.payload(each).size() < 40);
  }

  @Test
  void disabledSnapshotHasNoBuckets() {
    var on = intent(List.of(allowing("a", "web")), List.of(pod(1, "web")));
    packer.pack(on, CLOUD);
    var off =
        new PolicyIntent(false, false, on.policies(), on.namespaces(), on.podsByNode(), false);

    assertThat(packer.pack(off, CLOUD).buckets()).isEmpty();
    assertThat(packer.pack(off, CLOUD).indexes().values())
        .singleElement()
        .matches(index -> !index.enabled());
  }

  @Test
  void includesCloudPodWithUnknownLabelsBecauseADenyRuleMayMatchIt()
      throws MalformedRecordException {
    var pod = pod(1, "db").asOversized();
    var intent = intent(List.of(allowing("a", "web")), List.of(pod));

    assertThat(pods(packer.pack(intent, CLOUD))).containsExactly(pod);
    assertThat(PolicyPodAttributes.of(pod).labels()).isNull();
  }

  @Test
  void largePodsWithTheSameHashDisplaceNoPod() {
    int bucket = PolicySnapshotBucket.bucketOf(pod(0, "").id());
    var pods =
        IntStream.iterate(0, i -> i + 1)
            .filter(i -> PolicySnapshotBucket.bucketOf(pod(i, "").id()) == bucket)
            .limit(20)
            .mapToObj(i -> pod(i, i == 0 ? "web" : "x".repeat(1_900)))
            .toList();
    var problems = new ArrayList<String>();

    var parts = PolicyRecordPacker.nodePods(byId(pods), problems::add);

    assertThat(problems).isEmpty();
    assertThat(parts).hasSizeLessThanOrEqualTo(32);
    assertThat(parts.stream().flatMap(part -> part.pods().values().stream()))
        .containsExactlyInAnyOrderElementsOf(pods);
    assertThat(parts.get(bucket % parts.size()).pods()).containsValue(pod(0, "web"));
  }

  @Test
  void reportsPodThatFitsIntoNoRecord() {
    var problems = new ArrayList<String>();
    var pods = byId(List.of(pod(1, "web"), pod(2, "x".repeat(20_000))));

    assertThat(PolicyRecordPacker.nodePods(pods, problems::add))
        .containsExactly(new NodePods(byId(List.of(pod(1, "web")))));
    assertThat(problems).singleElement().asString().contains(pod(2, "").id());
  }

  private static List<PodIdentity> pods(PolicyRecordPacker.PackedSnapshot packed)
      throws MalformedRecordException {
    var pods = new ArrayList<PodIdentity>();
    for (var bucket : packed.buckets().values()) {
      pods.addAll(PolicyRecordCodec.decode(bucket.data().toArray()).pods().values());
    }
    return pods;
  }
}
