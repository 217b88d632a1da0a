// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import static io.selvedge.model.NetworkPolicy.Action.ACCEPT;
import static io.selvedge.model.NetworkPolicy.Direction.INGRESS;
import static io.selvedge.plan.policy.PolicyExamples.app;
import static io.selvedge.plan.policy.PolicyExamples.byId;
import static io.selvedge.plan.policy.PolicyExamples.pod;
import static io.selvedge.plan.policy.PolicyExamples.policy;
import static io.selvedge.plan.policy.PolicyExamples.rule;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.plan.policy.CompiledPolicyPart.AddressElement;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import io.selvedge.plan.policy.CompiledPolicyPart.Chain;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests that the compiler produces only what local pods need, and small changes. */
class PolicyCompilerTest {
  private static final IpAddress FIRST = IpAddress.parse("10.244.1.2");

  private final PolicyCompiler compiler = new PolicyCompiler();
  private final Map<String, NetworkPolicy> policies = new HashMap<>();
  private final Map<String, PodIdentity> cloudPods = new HashMap<>();
  private final SortedMap<String, PodIdentity> localPods =
      byId(pod("x", "a", "10.244.1.2", 80), pod("x", "b", "10.244.1.3", 80));

  @Test
  void podThatNoPolicySelectsHasOnlyAnOpenPort() {
    put(policy("y", "other", INGRESS, rule(ACCEPT, app("x", "a"))));
    assertThat(update().added()).hasSize(2).allMatch(AllowedBridgePort.class::isInstance);
  }

  @Test
  void noPortOpensWithoutSnapshot() {
    var inputs = inputs(null);
    assertThat(compiler.update(inputs).isEmpty()).isTrue();
  }

  @Test
  void onlySelectedPodsAreFiltered() {
    var other = pod("y", "c", "10.244.1.4", 80);
    localPods.put(other.id(), other);
    put(policy("x", "isolate", INGRESS));
    update();
    assertThat(compiler.isFiltered(other.addresses().getFirst())).isFalse();
    assertThat(compiler.isFiltered(FIRST)).isTrue();
  }

  @Test
  void changesAreSmallHoweverManyPoliciesThereAre() {
    for (int i = 0; i < 200; i++) {
      put(policy("x", "p" + i, INGRESS, rule(ACCEPT, app("y", "client" + i))));
    }
    assertThat(update().added()).filteredOn(Chain.class::isInstance).hasSize(201);

    var client = pod("y", "client7", "10.244.9.2", 80);
    cloudPods.put(client.id(), client);
    var change = update();
    assertThat(change.removed()).isEmpty();
    assertThat(change.added()).singleElement().isInstanceOf(AddressElement.class);

    put(policy("x", "p3", INGRESS, rule(ACCEPT, app("y", "client7"))));
    change = update();
    assertThat(change.removed()).singleElement().isInstanceOf(Chain.class);
    assertThat(change.added()).singleElement().isInstanceOf(Chain.class);

    localPods.put("x/c", pod("x", "c", "10.244.1.4", 80));
    assertThat(update().added()).hasSize(2).noneMatch(Chain.class::isInstance);
  }

  @Test
  void podsAreNotMatchedAgainstEverySelector() {
    var lookups = new AtomicInteger();
    Comparator<String> counting =
        (one, other) -> {
          lookups.incrementAndGet();
          return one.compareTo(other);
        };
    int pods = 1_000;
    for (int i = 0; i < pods; i++) {
      var labels = new TreeMap<String, String>(counting);
      labels.putAll(Map.of("app", "shop", "group", "g" + i % 200));
      var address = IpAddress.parse("10.244.%d.%d".formatted(9 + i / 200, 2 + i % 200));
      var pod = new PodIdentity("y", "c" + i, "", labels, List.of(), List.of(address));
      cloudPods.put(pod.id(), pod);
    }
    for (int i = 0; i < 200; i++) {
      var labels = LabelSelector.of(Map.of("app", "shop", "group", "g" + i));
      var peers =
          i % 2 == 0
              ? new PodSelector(LabelSelector.ALL, labels)
              : PodSelector.inNamespace("y", labels);
      put(
          policy(
              "x", "p" + i, INGRESS, rule(ACCEPT, new NetworkPolicy.Peer.PodSelectorPeer(peers))));
    }

    lookups.set(0);
    assertThat(update().added()).filteredOn(AddressElement.class::isInstance).hasSize(pods);
    assertThat(lookups.getAndSet(0)).as("the first update").isBetween(pods, 20 * pods);
    assertThat(compiler.resources()).filteredOn(AddressElement.class::isInstance).hasSize(pods);
    assertThat(lookups.getAndSet(0)).as("a full sync").isBetween(pods, 20 * pods);
    localPods.clear();
    assertThat(update().removed()).filteredOn(AddressElement.class::isInstance).hasSize(pods);
    assertThat(lookups.get()).as("the last selected pod stops").isLessThan(20 * pods);
  }

  @Test
  void namesDoNotDependOnSeparatorsInTheInput() {
    assertThat(PolicyNftSetDefinition.uniqueName("pods", List.of("a", "1:b")))
        .isNotEqualTo(PolicyNftSetDefinition.uniqueName("pods", List.of("a1:", "b")))
        .isNotEqualTo(PolicyNftSetDefinition.uniqueName("pods", List.of("a3:1:b")))
        .matches("[a-z0-9_]+");
  }

  private void put(NetworkPolicy policy) {
    policies.put(policy.id(), policy);
  }

  private CompiledPolicyDelta update() {
    return compiler.update(inputs(snapshot()));
  }

  private Snapshot snapshot() {
    return new Snapshot(
        true, false, 0, Map.copyOf(policies), Map.of(), Map.copyOf(cloudPods), Set.of());
  }

  private PolicyCompilerInputs inputs(@Nullable Snapshot snapshot) {
    var self = RandomPolicyWorld.SELF;
    var attachments =
        localPods.values().stream()
            .map(pod ->
                new PodBridgeAttachment(
                    "veth-" + pod.name(),
                    pod.namespace(),
                    pod.name(),
                    pod.uid(),
                    pod.addresses(),
                    Bytes.EMPTY))
            .toList();
    return new PolicyCompilerInputs(
        self,
        Map.of(self, RandomPolicyWorld.cidrs(1)),
        new TrustedPolicies(snapshot, false, Map.of(self, new NodePods(localPods)), Map.of()),
        attachments,
        List.of(),
        PolicyNatAddressMap.NONE);
  }
}
