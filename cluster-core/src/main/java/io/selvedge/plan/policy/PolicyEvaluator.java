// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicyIntent;
import io.selvedge.replication.policy.TrustedPolicies.Snapshot;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates network policies for one connection by reading them rule by rule. It explains verdicts
 * to users, and is the reference against which {@link PolicyCompiler} is tested.
 *
 * <p>If labels or ports are unknown, a connection is allowed only if it would be allowed whatever
 * they are. Immutable.
 */
public final class PolicyEvaluator {
  private final List<NetworkPolicy> policies;
  private final PodMatcher matcher;

  PolicyEvaluator(Collection<NetworkPolicy> policies, PodMatcher matcher) {
    this.policies = policies.stream().sorted(NetworkPolicy.ORDER).toList();
    this.matcher = matcher;
  }

  /** Returns an evaluator for the desired state. It allows everything if enforcement is off. */
  public static PolicyEvaluator of(PolicyIntent intent) {
    return new PolicyEvaluator(
        intent.enabled() ? intent.policies().values() : List.of(),
        new PodMatcher(intent.namespaces(), intent.listsAllPods()));
  }

  /** Returns an evaluator for the policies that a node knows. */
  public static PolicyEvaluator of(Snapshot snapshot) {
    return new PolicyEvaluator(
        snapshot.policies().values(),
        new PodMatcher(snapshot.namespaces(), snapshot.listsAllPods()));
  }

  /** Returns whether both the client's egress and the server's ingress allow a connection. */
  public boolean allows(PolicyEvaluatedFlow connection) {
    return evaluate(connection, Direction.EGRESS).allowed()
        && evaluate(connection, Direction.INGRESS).allowed();
  }

  /** Returns the verdict for the client's egress or for the server's ingress. */
  public NetworkPolicyVerdict evaluate(PolicyEvaluatedFlow connection, Direction direction) {
    var relation = connection.relation();
    if (relation == PolicyEvaluatedFlow.ExemptionReason.SAME_POD
        || relation == PolicyEvaluatedFlow.ExemptionReason.FROM_OWN_NODE) {
      return new NetworkPolicyVerdict.Exempt(relation);
    }
    var pod = (direction == Direction.EGRESS ? connection.client() : connection.server()).pod();
    if (pod == null) {
      return new NetworkPolicyVerdict.NoPolicy();
    }
    var decision = orderedTier(Tier.ADMIN, pod, connection, direction);
    if (decision == null) {
      decision = namespaceTier(pod, connection, direction);
    }
    if (decision == null) {
      decision = orderedTier(Tier.BASELINE, pod, connection, direction);
    }
    return decision == null ? new NetworkPolicyVerdict.NoPolicy() : decision;
  }

  /** Returns a faster evaluator that is valid only for one direction of one pod. */
  public PolicyEvaluator restrictedTo(PolicyPodAttributes pod, Direction direction) {
    return new PolicyEvaluator(selecting(pod, direction), matcher);
  }

  /** Returns the policies that select, or may select, a pod in one direction, in their order. */
  public List<NetworkPolicy> selecting(PolicyPodAttributes pod, Direction direction) {
    return policies.stream()
        .filter(policy -> policy.rules().containsKey(direction))
        .filter(policy -> matcher.match(policy.subject(), pod) != TriStateMatch.NO)
        .toList();
  }

  private List<NetworkPolicy> selecting(Tier tier, PolicyPodAttributes pod, Direction direction) {
    return selecting(pod, direction).stream().filter(policy -> policy.tier() == tier).toList();
  }

  /** Returns the verdict of the Admin or Baseline tier, or null if the next tier decides. */
  private @Nullable NetworkPolicyVerdict orderedTier(
      Tier tier, PolicyPodAttributes pod, PolicyEvaluatedFlow connection, Direction direction) {
    boolean mayHavePassed = false;
    for (var policy : selecting(tier, pod, direction)) {
      var selected = matcher.match(policy.subject(), pod);
      var rules = policy.rules().getOrDefault(direction, List.of());
      for (int index = 0; index < rules.size(); index++) {
        var rule = rules.get(index);
        if (deniesAll(rule)) {
          return new NetworkPolicyVerdict.ByRule(false, policy, index, rule, true);
        }
        var match = selected.and(match(rule, connection, direction));
        if (rule.action() == Action.DENY && match != TriStateMatch.NO) {
          boolean assumed = match == TriStateMatch.MAYBE || mayHavePassed;
          return new NetworkPolicyVerdict.ByRule(false, policy, index, rule, assumed);
        }
        if (match == TriStateMatch.YES) {
          // After a Pass rule that may have matched, the next tier must agree as well.
          return rule.action() == Action.PASS || mayHavePassed
              ? null
              : new NetworkPolicyVerdict.ByRule(true, policy, index, rule, false);
        }
        mayHavePassed |= rule.action() == Action.PASS && match == TriStateMatch.MAYBE;
      }
    }
    return null;
  }

  /** Returns the verdict of the NetworkPolicies, or null if they do not isolate the pod. */
  private @Nullable NetworkPolicyVerdict namespaceTier(
      PolicyPodAttributes pod, PolicyEvaluatedFlow connection, Direction direction) {
    var isolating = selecting(Tier.NAMESPACE, pod, direction);
    var isolated = TriStateMatch.NO;
    for (var policy : isolating) {
      isolated = isolated.or(matcher.match(policy.subject(), pod));
    }
    if (connection.relation() == PolicyEvaluatedFlow.ExemptionReason.TO_OWN_NODE) {
      return isolated == TriStateMatch.YES
          ? new NetworkPolicyVerdict.Exempt(connection.relation())
          : null;
    }
    boolean assumed = isolated == TriStateMatch.MAYBE;
    for (var policy : isolating) {
      var rules = policy.rules().getOrDefault(direction, List.of());
      for (int index = 0; index < rules.size(); index++) {
        var rule = rules.get(index);
        var match = matcher.match(policy.subject(), pod).and(match(rule, connection, direction));
        if (match == TriStateMatch.YES) {
          return new NetworkPolicyVerdict.ByRule(true, policy, index, rule, false);
        }
        assumed |= match == TriStateMatch.MAYBE;
      }
    }
    return isolating.isEmpty() ? null : new NetworkPolicyVerdict.Isolated(isolating, assumed);
  }

  /** Returns whether a rule fails closed because it denies or passes an unsupported peer. */
  static boolean deniesAll(Rule rule) {
    return rule.action() != Action.ACCEPT
        && rule.peers().stream().anyMatch(Peer.UnsupportedPeer.class::isInstance);
  }

  private TriStateMatch match(Rule rule, PolicyEvaluatedFlow connection, Direction direction) {
    var other = direction == Direction.EGRESS ? connection.server() : connection.client();
    var peers = TriStateMatch.of(rule.peers().isEmpty());
    for (var peer : rule.peers()) {
      peers = peers.or(matchPeer(peer, other));
    }
    var ports = TriStateMatch.of(rule.ports().isEmpty());
    for (var port : rule.ports()) {
      ports = ports.or(matchPort(port, connection));
    }
    return peers.and(ports);
  }

  private TriStateMatch matchPeer(Peer peer, PolicyEvaluatedFlow.End end) {
    var pod = end.pod();
    var address = end.address();
    return switch (peer) {
      case Peer.PodSelectorPeer(var selector) ->
          pod == null ? TriStateMatch.NO : matcher.match(selector, pod);
      case Peer.CidrPeer(var cidr, var except) ->
          TriStateMatch.of(
              address == null
                  ? cidr.length() == 0 && except.isEmpty()
                  : cidr.contains(address) && !address.isWithin(except));
      case Peer.UnsupportedPeer _ -> TriStateMatch.NO;
    };
  }

  private static TriStateMatch matchPort(Port port, PolicyEvaluatedFlow connection) {
    var protocol = connection.protocol();
    int number = connection.port();
    return switch (port) {
      case Port.NumericPortRange range ->
          TriStateMatch.of(
              range.protocol() == protocol && range.first() <= number && number <= range.last());
      case Port.NamedContainerPort named -> {
        var server = connection.server().pod();
        if (server == null
            || protocol == null
            || (named.protocol() != null && named.protocol() != protocol)) {
          yield TriStateMatch.NO;
        }
        var declared = server.ports();
        yield declared == null
            ? TriStateMatch.MAYBE
            : TriStateMatch.of(
                declared.contains(new PodIdentity.NamedPort(named.name(), protocol, number)));
      }
    };
  }
}
