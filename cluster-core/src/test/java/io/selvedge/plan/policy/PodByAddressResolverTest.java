// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import static io.selvedge.plan.policy.PolicyExamples.byId;
import static io.selvedge.plan.policy.PolicyExamples.pod;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests which claims to an address the resolver trusts. */
class PodByAddressResolverTest {
  private static final RecordSubjectId PEER = RandomPolicyWorld.node(2);
  private static final PodIdentity WEB = pod("x", "web", "10.244.2.2", 80);

  private final Map<RecordSubjectId, PolicyCompilerInputs.NodeCidrs> nodes = new HashMap<>();
  private final Map<RecordSubjectId, NodePods> nodePods = new HashMap<>();
  private final Map<RecordSubjectId, PodAddresses> reported = new HashMap<>();
  private final List<PodBridgeAttachment> attachments = new ArrayList<>();
  private final List<RunningPod> running = new ArrayList<>();
  private Map<String, PodIdentity> cloudPods = Map.of();

  PodByAddressResolverTest() {
    for (int node = 1; node <= 3; node++) {
      nodes.put(RandomPolicyWorld.node(node), RandomPolicyWorld.cidrs(node));
    }
    nodePods.put(PEER, new NodePods(byId(WEB)));
  }

  @Test
  void reportedAddressReplacesTheApiAddress() {
    assertThat(at("10.244.2.2")).isEqualTo(PolicyPodAttributes.of(WEB));
    report(PEER, "uid-1", "10.244.2.7");
    assertThat(at("10.244.2.7")).isEqualTo(PolicyPodAttributes.of(WEB));
    assertThat(at("10.244.2.2")).isEqualTo(PolicyPodAttributes.UNKNOWN);
  }

  @Test
  void nodeCannotClaimForeignAddressesOrForeignPods() {
    report(PEER, "uid-1", "10.244.3.7");
    report(RandomPolicyWorld.node(3), "uid-1", "10.244.3.8");
    assertThat(at("10.244.3.7")).isEqualTo(PolicyPodAttributes.UNKNOWN);
    assertThat(at("10.244.3.8")).isEqualTo(PolicyPodAttributes.UNKNOWN);
  }

  @Test
  void addressesBeyondTheLimitOfAReportAreUnknown() {
    var entries = new ArrayList<PodAddresses.Entry>();
    for (int i = 1; i <= PodByAddressResolver.MAX_REPORTED_ADDRESSES + 1; i++) {
      int host = Math.max(7, i - PodByAddressResolver.MAX_REPORTED_ADDRESSES + 8);
      var address = IpAddress.parse("10.244.2." + host);
      entries.add(new PodAddresses.Entry(WEB.id(), "", List.of(address)));
    }
    reported.put(PEER, new PodAddresses(entries));

    assertThat(at("10.244.2.8")).isEqualTo(PolicyPodAttributes.of(WEB));
    assertThat(at("10.244.2.9")).isEqualTo(PolicyPodAttributes.UNKNOWN);
  }

  @Test
  void recreatedPodDoesNotInheritTheLabelsOfItsPredecessor() {
    report(PEER, "uid-2", "10.244.2.2");
    assertThat(at("10.244.2.2")).isEqualTo(PolicyPodAttributes.UNKNOWN);
  }

  @Test
  void podsOfNodeWithoutGrantAreIgnored() {
    nodes.remove(PEER);
    assertThat(at("10.244.2.2")).isNull();
  }

  @Test
  void nodeAndProbeAddressesAreNotPods() {
    report(PEER, "uid-1", "10.244.2.1");
    assertThat(at("10.244.2.1")).isNull();
    assertThat(at("10.244.2.254")).isNull();
  }

  @Test
  void cloudPodHasAnyUnambiguousAddressOutsideTheEdges() {
    var database = pod("x", "database", "172.20.0.5", 80);
    cloudPods =
        byId(
            database,
            pod("x", "misplaced", "10.244.3.2", 80),
            pod("x", "old", "172.20.0.6", 80),
            pod("x", "new", "172.20.0.6", 80));
    assertThat(at("172.20.0.5")).isEqualTo(PolicyPodAttributes.of(database));
    assertThat(at("10.244.3.2")).isEqualTo(PolicyPodAttributes.UNKNOWN);
    assertThat(at("172.20.0.6")).isEqualTo(PolicyPodAttributes.UNKNOWN);
    assertThat(at("172.20.0.7")).isNull();
  }

  @Test
  void unlistedLocalPodUsesTheLabelsOfItsOwnSandbox() {
    var addresses = List.of(IpAddress.parse("10.244.1.2"));
    var labels = Map.of("app", "job");
    attachments.add(new PodBridgeAttachment("veth1", "x", "job", "uid-1", addresses, Bytes.EMPTY));
    running.add(runningJob(List.of(IpAddress.parse("10.244.1.3")), labels));
    assertThat(at("10.244.1.2")).isEqualTo(new PolicyPodAttributes("x", "job", null, null));
    running.set(0, runningJob(addresses, Map.of()));
    assertThat(at("10.244.1.2")).isEqualTo(new PolicyPodAttributes("x", "job", null, null));
    running.set(0, runningJob(addresses, labels));
    assertThat(at("10.244.1.2")).isEqualTo(new PolicyPodAttributes("x", "job", labels, null));
  }

  private static RunningPod runningJob(List<IpAddress> addresses, Map<String, String> labels) {
    return new RunningPod("x", "job", addresses, labels, RunningPod.Readiness.UNKNOWN);
  }

  private void report(RecordSubjectId node, String uid, String address) {
    var entry = new PodAddresses.Entry(WEB.id(), uid, List.of(IpAddress.parse(address)));
    reported.put(node, new PodAddresses(List.of(entry)));
  }

  private @Nullable PolicyPodAttributes at(String address) {
    var snapshot = new Snapshot(true, true, 0, Map.of(), Map.of(), cloudPods, Set.of());
    var policies = new TrustedPolicies(snapshot, false, nodePods, reported);
    var inputs =
        new PolicyCompilerInputs(
            RandomPolicyWorld.SELF,
            nodes,
            policies,
            attachments,
            running,
            PolicyNatAddressMap.NONE);
    return PodByAddressResolver.of(inputs).end(IpAddress.parse(address)).pod();
  }
}
