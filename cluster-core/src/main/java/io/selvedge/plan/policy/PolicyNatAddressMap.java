// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.CompiledPolicyPart.ChainRule;
import io.selvedge.plan.policy.CompiledPolicyPart.ConnectionSide;
import io.selvedge.plan.policy.CompiledPolicyPart.Match;
import io.selvedge.plan.policy.CompiledPolicyPart.Verdict;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.End;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.ExemptionReason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The gateway addresses that a node substitutes for the servers that its pods connect to. The
 * kernel sees only the gateway, so these connections get rules with the verdict for the real
 * server. If a gateway represents several servers, all of them must be allowed.
 *
 * @param hosts the addresses of each remote host, by its gateway address
 */
public record PolicyNatAddressMap(
    List<RelayedPort> relays, SortedMap<IpAddress, Set<IpAddress>> hosts) {
  public static final PolicyNatAddressMap NONE =
      new PolicyNatAddressMap(List.of(), new TreeMap<>());

  private static final Match TRANSLATED = new Match.DnatMatch();

  /**
   * A port at several gateways of one IP family that leads to other servers.
   *
   * @param servers the port of each server, by address
   * @param ownNode whether the servers are on the pod's node, and the port only replaces them
   */
  public record RelayedPort(
      List<IpAddress> gateways,
      TransportProtocol protocol,
      int port,
      Map<IpAddress, Integer> servers,
      boolean ownNode) {}

  /** Returns the rules that precede the egress rules of a pod. */
  List<ChainRule> rules(PolicyEvaluator evaluator, PolicyPodAttributes pod) {
    var rules = new ArrayList<ChainRule>();
    var client = new End(pod, null);
    for (var relay : relays) {
      var relation = relay.ownNode() ? ExemptionReason.TO_OWN_NODE : ExemptionReason.NONE;
      boolean allowed =
          relay.servers().entrySet().stream()
              .map(server ->
                  new PolicyEvaluatedFlow(
                      client,
                      new End(null, server.getKey()),
                      relay.protocol(),
                      server.getValue(),
                      relation))
              .allMatch(evaluator::allows);
      var port = new Match.PortRangeMatch(relay.protocol(), relay.port(), relay.port());
      var gateways = at(relay.gateways());
      rules.add(
          rule(
              allowed,
              relay.ownNode() ? List.of(port, TRANSLATED, gateways) : List.of(port, gateways)));
    }
    var policies = evaluator.selecting(pod, Direction.EGRESS);
    var spans = PolicyPortEquivalenceClass.split(policies, List.of());
    for (var group : groups(policies)) {
      var servers = hosts.getOrDefault(group.getFirst(), Set.of());
      Predicate<PolicyPortEquivalenceClass> allows =
          span ->
              servers.stream()
                  .map(server ->
                      new PolicyEvaluatedFlow(
                          client, new End(null, server), span.protocol(), span.first()))
                  .allMatch(evaluator::allows);
      var gateways = at(group);
      boolean otherwise = allows.test(spans.getLast());
      for (var span : spans) {
        if (span.protocol() != null && allows.test(span) != otherwise) {
          var ports = new Match.PortRangeMatch(span.protocol(), span.first(), span.last());
          rules.add(rule(!otherwise, List.of(TRANSLATED, ports, gateways)));
        }
      }
      rules.add(rule(otherwise, List.of(TRANSLATED, gateways)));
    }
    return rules;
  }

  /** Groups the gateways whose hosts the policies cannot distinguish. */
  private Collection<List<IpAddress>> groups(List<NetworkPolicy> policies) {
    var cidrs = new ArrayList<Cidr>();
    for (var policy : policies) {
      for (var rule : policy.rules().getOrDefault(Direction.EGRESS, List.of())) {
        for (var peer : rule.peers()) {
          if (peer instanceof NetworkPolicy.Peer.CidrPeer(var cidr, var except)) {
            cidrs.add(cidr);
            cidrs.addAll(except);
          }
        }
      }
    }
    var groups = new LinkedHashMap<Set<List<Cidr>>, List<IpAddress>>();
    hosts.forEach((gateway, servers) -> {
      var matches = new HashSet<List<Cidr>>();
      servers.forEach(
          server -> matches.add(cidrs.stream().filter(cidr -> cidr.contains(server)).toList()));
      groups.computeIfAbsent(matches, _ -> new ArrayList<>()).add(gateway);
    });
    return groups.values();
  }

  private static Match at(List<IpAddress> gateways) {
    return new Match.CidrListMatch(
        ConnectionSide.SERVER, gateways.stream().map(IpAddress::asCidr).toList());
  }

  private static ChainRule rule(boolean allowed, List<Match> matches) {
    return new ChainRule(
        matches, allowed ? new Verdict.Accept() : new Verdict.Drop(Direction.EGRESS));
  }
}
