// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A NetworkPolicy ({@code networking.k8s.io/v1}) or a ClusterNetworkPolicy ({@code
 * policy.networking.k8s.io/v1beta1}), with its defaults applied and its selectors unresolved.
 *
 * @param namespace the namespace of a NetworkPolicy; empty for a ClusterNetworkPolicy
 * @param priority the order within the Admin or Baseline tier, from 0 (first) to 1000; policies
 *     with equal priority are ordered by name. It is 0 for a NetworkPolicy.
 * @param subject the pods to which the policy applies
 * @param rules the rules in their declared order, by direction. A NetworkPolicy isolates its pods
 *     in every direction that has an entry, even if the list is empty.
 */
public record NetworkPolicy(
    Tier tier,
    String namespace,
    String name,
    int priority,
    PodSelector subject,
    SortedMap<Direction, List<Rule>> rules) {
  /** The order in which policies are evaluated. */
  public static final Comparator<NetworkPolicy> ORDER =
      Comparator.comparing(NetworkPolicy::tier)
          .thenComparingInt(NetworkPolicy::priority)
          .thenComparing(NetworkPolicy::namespace)
          .thenComparing(NetworkPolicy::name);

  public NetworkPolicy {
    rules = ImmutableCopies.sortedMap(rules, List::copyOf);
  }

  /** The stages of the evaluation, in order. Every NetworkPolicy is in {@link #NAMESPACE}. */
  public enum Tier {
    ADMIN,
    NAMESPACE,
    BASELINE
  }

  /** The direction of a connection as seen from the pod to which a policy applies. */
  public enum Direction {
    INGRESS,
    EGRESS
  }

  /** The result of a matching rule. {@link #PASS} skips the remaining rules of the tier. */
  public enum Action {
    ACCEPT,
    DENY,
    PASS
  }

  /**
   * A rule, which matches a connection if one of its peers and one of its ports match.
   *
   * @param name the name of a ClusterNetworkPolicy rule; may be empty
   * @param peers empty to match every peer
   * @param ports empty to match every protocol and port
   */
  public record Rule(String name, Action action, List<Peer> peers, List<Port> ports) {
    public Rule {
      peers = List.copyOf(peers);
      ports = List.copyOf(ports);
    }
  }

  /** The other end of a connection. */
  public sealed interface Peer {
    /** The pods that a selector matches. */
    record PodSelectorPeer(PodSelector selector) implements Peer {}

    /** The addresses of a CIDR that are in none of the exceptions, including those of pods. */
    record CidrPeer(Cidr cidr, SortedSet<Cidr> except) implements Peer {
      public CidrPeer {
        except = ImmutableCopies.sortedSet(except);
      }
    }

    /**
     * A peer that this version cannot evaluate. It matches nothing in a rule that accepts. A rule
     * that denies or passes and has such a peer denies all traffic.
     *
     * @param field the name of the peer's field, such as {@code domainNames}
     */
    record UnsupportedPeer(String field) implements Peer {}
  }

  /** The destination port of a connection. */
  public sealed interface Port {
    /** The ports from {@code first} to {@code last}, inclusive, between 0 and 65535. */
    record NumericPortRange(TransportProtocol protocol, int first, int last) implements Port {}

    /**
     * The container port with this name on the destination pod.
     *
     * @param protocol null to match the port whatever its protocol is
     */
    record NamedContainerPort(@Nullable TransportProtocol protocol, String name) implements Port {}
  }

  /** Returns the kind and the {@link #id}, such as {@code NetworkPolicy shop/deny-all}. */
  public String title() {
    return (namespace.isEmpty() ? "ClusterNetworkPolicy " : "NetworkPolicy ") + id();
  }

  /** Returns {@code namespace/name}, or only the name for a ClusterNetworkPolicy. */
  public String id() {
    return namespace.isEmpty() ? name : namespace + "/" + name;
  }
}
