// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.model.EnumNames;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.plan.policy.NetworkPolicyVerdict;
import java.util.List;

/** Describes the decisions of network policies to users. */
public final class PolicyVerdictFormatter {
  private static final int MAX_POLICIES = 10;

  private PolicyVerdictFormatter() {}

  /** Returns the reason for a decision about the given pod, naming the policy and the rule. */
  public static String reason(NetworkPolicyVerdict decision, Direction direction, String pod) {
    return switch (decision) {
      case NetworkPolicyVerdict.NoPolicy _ ->
          "no policy restricts this %s of %s".formatted(name(direction), pod);
      case NetworkPolicyVerdict.Exempt(var relation) ->
          switch (relation) {
            case SAME_POD -> "a pod can always reach itself";
            case FROM_OWN_NODE -> "a node can always reach its own pods";
            case TO_OWN_NODE, NONE -> "a NetworkPolicy cannot block a pod's own node";
          };
      case NetworkPolicyVerdict.ByRule by ->
          "rule %s[%d]%s of %s %s"
              .formatted(
                  name(direction),
                  by.index(),
                  by.rule().name().isEmpty() ? "" : " (" + by.rule().name() + ")",
                  name(by.policy()),
                  !by.allowed() && !unsupportedPeers(by.rule()).isEmpty()
                      ? "denies everything, because it has the unsupported peer "
                          + unsupportedPeers(by.rule()).getFirst()
                      : !by.allowed() && by.assumed() ? "may match" : "matches");
      case NetworkPolicyVerdict.Isolated isolated ->
          "%s is isolated for %s by NetworkPolicy %s%s, and no rule allows the connection"
              .formatted(
                  pod,
                  name(direction),
                  String.join(", ", policies(decision)),
                  isolated.policies().size() > MAX_POLICIES ? " and others" : "");
    };
  }

  /** Returns the change that would allow a denied connection, or an empty string. */
  public static String fix(NetworkPolicyVerdict decision, Direction direction, String pod) {
    return switch (decision) {
      case NetworkPolicyVerdict.Isolated _ ->
          "add an %s rule for this %s and port to a NetworkPolicy that selects %s"
              .formatted(
                  name(direction), direction == Direction.INGRESS ? "client" : "server", pod);
      case NetworkPolicyVerdict.ByRule by when !by.allowed() ->
          by.policy().tier() == Tier.ADMIN
              ? "change that rule, or add an Accept or Pass rule before it;"
                  + " a NetworkPolicy cannot override the Admin tier"
              : "change that rule, or allow the connection in a NetworkPolicy that selects " + pod;
      default -> "";
    };
  }

  /** Returns the deciding policy, or the first of the policies that isolate the pod. */
  public static List<String> policies(NetworkPolicyVerdict decision) {
    return switch (decision) {
      case NetworkPolicyVerdict.ByRule by -> List.of(by.policy().id());
      case NetworkPolicyVerdict.Isolated isolated ->
          isolated.policies().stream().limit(MAX_POLICIES).map(NetworkPolicy::id).toList();
      default -> List.of();
    };
  }

  /** Returns the name of the deciding tier, or an empty string if no policy decides. */
  public static String tier(NetworkPolicyVerdict decision) {
    return switch (decision) {
      case NetworkPolicyVerdict.ByRule by -> name(by.policy().tier());
      case NetworkPolicyVerdict.Isolated _ -> name(Tier.NAMESPACE);
      default -> "";
    };
  }

  /** Returns the field names of the peers in a rule that Selvedge cannot evaluate. */
  public static List<String> unsupportedPeers(NetworkPolicy.Rule rule) {
    return rule.peers().stream()
        .filter(Peer.UnsupportedPeer.class::isInstance)
        .map(peer -> ((Peer.UnsupportedPeer) peer).field())
        .toList();
  }

  /** Returns the kind and name of a policy, and the tier of a ClusterNetworkPolicy. */
  public static String name(NetworkPolicy policy) {
    return policy.tier() == Tier.NAMESPACE
        ? "NetworkPolicy " + policy.id()
        : "ClusterNetworkPolicy %s (%s tier, priority %d)"
            .formatted(policy.id(), name(policy.tier()), policy.priority());
  }

  public static String name(Direction direction) {
    return EnumNames.lower(direction);
  }

  private static String name(Tier tier) {
    return switch (tier) {
      case ADMIN -> "Admin";
      case NAMESPACE -> "NetworkPolicy";
      case BASELINE -> "Baseline";
    };
  }
}
