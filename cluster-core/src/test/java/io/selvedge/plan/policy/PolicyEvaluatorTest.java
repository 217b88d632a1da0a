// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import static io.selvedge.model.NetworkPolicy.Action.ACCEPT;
import static io.selvedge.model.NetworkPolicy.Action.DENY;
import static io.selvedge.model.NetworkPolicy.Action.PASS;
import static io.selvedge.model.NetworkPolicy.Direction.EGRESS;
import static io.selvedge.model.NetworkPolicy.Direction.INGRESS;
import static io.selvedge.model.NetworkPolicy.Tier.ADMIN;
import static io.selvedge.model.NetworkPolicy.Tier.BASELINE;
import static io.selvedge.model.TransportProtocol.SCTP;
import static io.selvedge.model.TransportProtocol.TCP;
import static io.selvedge.plan.policy.PolicyExamples.ALL_PODS;
import static io.selvedge.plan.policy.PolicyExamples.allowPort;
import static io.selvedge.plan.policy.PolicyExamples.app;
import static io.selvedge.plan.policy.PolicyExamples.clusterPolicy;
import static io.selvedge.plan.policy.PolicyExamples.network;
import static io.selvedge.plan.policy.PolicyExamples.pod;
import static io.selvedge.plan.policy.PolicyExamples.policy;
import static io.selvedge.plan.policy.PolicyExamples.rule;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.PodIdentity;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.End;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.ExemptionReason;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the reference evaluator against the NetworkPolicy and ClusterNetworkPolicy semantics. */
class PolicyEvaluatorTest {
  private static final End CLIENT = end(pod("x", "client", "10.244.1.2", 81));
  private static final End SERVER = end(pod("y", "server", "10.244.2.2", 80));
  private static final End UNKNOWN =
      new End(PolicyPodAttributes.UNKNOWN, IpAddress.parse("10.244.3.2"));
  private static final End HOST = new End(null, IpAddress.parse("192.0.2.1"));
  private static final PolicyEvaluatedFlow HTTP = tcp(CLIENT, SERVER, 80);
  private static final NetworkPolicy ISOLATE = policy("y", "isolate", INGRESS);
  private static final NetworkPolicy ALLOW_ALL = policy("y", "all", INGRESS, rule(ACCEPT));

  @Test
  void policiesIsolateOneDirectionAndAddUp() {
    assertThat(with().evaluate(HTTP, INGRESS)).isEqualTo(new NetworkPolicyVerdict.NoPolicy());
    assertThat(with(ISOLATE).evaluate(HTTP, INGRESS))
        .isEqualTo(new NetworkPolicyVerdict.Isolated(List.of(ISOLATE), false));
    assertThat(with(ISOLATE).allows(tcp(/* client= */ SERVER, /* server= */ CLIENT, 80))).isTrue();

    var second = rule(ACCEPT, app("x", "client"));
    var allow = policy("y", "allow", INGRESS, rule(ACCEPT, app("y", "client")), second);
    assertThat(with(ISOLATE, allow).evaluate(HTTP, INGRESS))
        .isEqualTo(new NetworkPolicyVerdict.ByRule(true, allow, 1, second, false));
    assertThat(with(allow, policy("x", "isolate", EGRESS)).allows(HTTP)).isFalse();
  }

  @Test
  void portRangeIsInclusiveAndOpensOneProtocol() {
    var evaluator =
        with(policy("y", "p", INGRESS, allowPort(new Port.NumericPortRange(TCP, 80, 82))));
    assertThat(IntStream.range(78, 85).filter(p -> evaluator.allows(tcp(CLIENT, SERVER, p))))
        .containsExactly(80, 81, 82);
    assertThat(evaluator.allows(new PolicyEvaluatedFlow(CLIENT, SERVER, SCTP, 80))).isFalse();
    assertThat(evaluator.allows(new PolicyEvaluatedFlow(CLIENT, SERVER, null, 80))).isFalse();
  }

  @Test
  void namedPortIsResolvedOnTheServerAlsoForEgress() {
    var evaluator =
        with(policy("x", "p", EGRESS, allowPort(new Port.NamedContainerPort(TCP, "http"))));
    assertThat(evaluator.allows(HTTP)).isTrue();
    assertThat(evaluator.allows(tcp(CLIENT, SERVER, 81))).isFalse();
    assertThat(evaluator.allows(tcp(CLIENT, HOST, 80))).isFalse();
    assertThat(evaluator.allows(tcp(CLIENT, UNKNOWN, 80))).isFalse();
  }

  @Test
  void ipBlockMatchesPodsAndItsExceptionDoesNotDeny() {
    var most = policy("y", "a", INGRESS, rule(ACCEPT, network("10.0.0.0/8", "10.244.1.0/24")));
    var again = policy("y", "b", INGRESS, rule(ACCEPT, network("10.244.1.2/32")));
    assertThat(with(most).allows(tcp(UNKNOWN, SERVER, 80))).isTrue();
    assertThat(with(most).allows(HTTP)).isFalse();
    assertThat(with(most, again).allows(HTTP)).isTrue();
  }

  @Test
  void emptySelectorMatchesUnknownPodsButNoHosts() {
    var evaluator =
        with(policy("y", "p", INGRESS, rule(ACCEPT, new Peer.PodSelectorPeer(ALL_PODS))));
    assertThat(evaluator.allows(tcp(UNKNOWN, SERVER, 80))).isTrue();
    assertThat(evaluator.allows(tcp(HOST, SERVER, 80))).isFalse();
  }

  @Test
  void onlyClusterPoliciesDenyTheOwnNodeAndOnlyAsServer() {
    var toNode = new PolicyEvaluatedFlow(CLIENT, HOST, TCP, 53, ExemptionReason.TO_OWN_NODE);
    var fromNode = new PolicyEvaluatedFlow(HOST, SERVER, TCP, 80, ExemptionReason.FROM_OWN_NODE);
    var hairpin = new PolicyEvaluatedFlow(SERVER, SERVER, TCP, 80, ExemptionReason.SAME_POD);
    assertThat(with(policy("x", "isolate", EGRESS)).allows(toNode)).isTrue();
    assertThat(with(clusterPolicy(ADMIN, 1, EGRESS, rule(DENY))).allows(toNode)).isFalse();
    assertThat(with(clusterPolicy(BASELINE, 1, EGRESS, rule(DENY))).allows(toNode)).isFalse();
    assertThat(with(admin(1, rule(DENY))).allows(fromNode)).isTrue();
    assertThat(with(ISOLATE).allows(hairpin)).isTrue();
  }

  @Test
  void tiersPrioritiesAndRulesAreEvaluatedInOrder() {
    var baseline = clusterPolicy(BASELINE, 0, INGRESS, rule(DENY));
    assertThat(with(admin(1, rule(ACCEPT), rule(DENY)), ISOLATE).allows(HTTP)).isTrue();
    assertThat(with(admin(1, rule(DENY)), ALLOW_ALL).allows(HTTP)).isFalse();
    assertThat(with(admin(2, rule(DENY)), admin(1, rule(ACCEPT))).allows(HTTP)).isTrue();
    assertThat(with(admin(1, rule(PASS)), admin(2, rule(DENY))).allows(HTTP)).isTrue();
    assertThat(with(admin(1, rule(PASS)), ISOLATE).allows(HTTP)).isFalse();
    assertThat(with(admin(1, rule(PASS)), baseline).allows(HTTP)).isFalse();
    assertThat(with(ALLOW_ALL, baseline).allows(HTTP)).isTrue();
    assertThat(with(ISOLATE, clusterPolicy(BASELINE, 0, INGRESS, rule(ACCEPT))).allows(HTTP))
        .isFalse();
  }

  @Test
  void unsupportedPeerFailsClosed() {
    var peer = new Peer.UnsupportedPeer("domainNames");
    assertThat(with(admin(1, rule(ACCEPT, peer)), ISOLATE).allows(HTTP)).isFalse();
    assertThat(with(admin(1, rule(ACCEPT, peer))).allows(HTTP)).isTrue();
    assertThat(with(admin(1, rule(DENY, peer))).allows(HTTP)).isFalse();
    assertThat(with(admin(1, rule(PASS, peer))).allows(HTTP)).isFalse();
  }

  @Test
  void possiblePassNeedsBothTheRemainingRulesAndTheNextTier() {
    var pass = rule(PASS, app("x", "client"));
    var connection = tcp(UNKNOWN, SERVER, 80);
    assertThat(with(admin(1, pass, rule(DENY)), ALLOW_ALL).allows(connection)).isFalse();
    assertThat(with(admin(1, pass, rule(ACCEPT)), ISOLATE).allows(connection)).isFalse();
    assertThat(with(admin(1, pass, rule(ACCEPT)), ALLOW_ALL).allows(connection)).isTrue();
  }

  private static NetworkPolicy admin(int priority, Rule... rules) {
    return clusterPolicy(ADMIN, priority, INGRESS, rules);
  }

  private static PolicyEvaluatedFlow tcp(End client, End server, int port) {
    return new PolicyEvaluatedFlow(client, server, TCP, port);
  }

  private static PolicyEvaluator with(NetworkPolicy... policies) {
    var byId = Stream.of(policies).collect(Collectors.toMap(NetworkPolicy::id, each -> each));
    return PolicyEvaluator.of(new Snapshot(true, true, 0, byId, Map.of(), Map.of(), Set.of()));
  }

  private static End end(PodIdentity pod) {
    return new End(PolicyPodAttributes.of(pod), pod.addresses().getFirst());
  }
}
