// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Cidr;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.TextFormatting;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.CompiledPolicyPart.Chain;
import io.selvedge.plan.policy.CompiledPolicyPart.ChainRule;
import io.selvedge.plan.policy.CompiledPolicyPart.ConnectionSide;
import io.selvedge.plan.policy.CompiledPolicyPart.Hook;
import io.selvedge.plan.policy.CompiledPolicyPart.Match;
import io.selvedge.plan.policy.CompiledPolicyPart.Verdict;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the chains for the policies that select a pod, and counts the references to chains and
 * sets so that each exists exactly as long as it is used.
 *
 * <p>A policy's chain is named after the policy, so a changed rule replaces only that chain. A
 * tier's chain jumps to the chains of its policies and is named after its content, so pods with the
 * same policies share it. It ends with a verdict and never returns. A packet passes at most nine
 * nested chains: a tier, a policy and a port list, for each of two passes through the Admin tier
 * and for the tier that follows. {@link #prepend} adds a tenth.
 */
final class PolicyChainBuilder {
  private static final Verdict ACCEPT = new Verdict.Accept();

  /** The number of combinations of peers and ports above which the ports get their own chain. */
  private static final int INLINE_RULES_MAX = 8;

  private static final ActionVerdicts FINAL = new ActionVerdicts(ACCEPT, ACCEPT, null);

  private final ReferenceCountListener listener;
  private final Map<String, Chain> chains = new HashMap<>();
  private final Map<String, PolicyNftSetDefinition> sets = new HashMap<>();

  /** The version of the policy from which each policy chain was built. */
  private final Map<String, NetworkPolicy> sources = new HashMap<>();

  private final Map<String, Integer> references = new HashMap<>();
  private final Deque<String> possiblyUnused = new ArrayDeque<>();

  /** Receives +1 for each chain or set that is created, and -1 for each that is deleted. */
  interface ReferenceCountListener {
    void chainChanged(Chain chain, int sign);

    void setChanged(String name, PolicyNftSetDefinition set, int sign);
  }

  /** A policy that selects a pod, or may select it if {@code certain} is false. */
  record SelectingPolicy(NetworkPolicy policy, boolean certain) {}

  /**
   * The verdicts for the actions of a policy's rules.
   *
   * @param possiblePass the verdict if a Pass rule may match; null to continue with the next rule
   */
  private record ActionVerdicts(Verdict accept, Verdict pass, @Nullable Verdict possiblePass) {}

  PolicyChainBuilder(ReferenceCountListener listener) {
    this.listener = listener;
  }

  Collection<Chain> all() {
    return chains.values();
  }

  /**
   * Returns the first chain for a hook of a pod, or null if everything is allowed.
   *
   * @param selections the policies of the pod, in the order of evaluation
   */
  @Nullable String build(List<SelectingPolicy> selections, Hook hook) {
    var direction = hook == Hook.INGRESS ? Direction.INGRESS : Direction.EGRESS;
    var isolating = inTier(selections, Tier.NAMESPACE, direction);
    Verdict verdict;
    if (hook != Hook.EGRESS_TO_NODE && !isolating.isEmpty()) {
      var certain = isolating.stream().filter(SelectingPolicy::certain).toList();
      verdict = tier(certain, direction, FINAL, new Verdict.Drop(direction));
    } else if (isolating.stream().anyMatch(SelectingPolicy::certain)) {
      verdict = ACCEPT;
    } else {
      verdict = tier(inTier(selections, Tier.BASELINE, direction), direction, FINAL, ACCEPT);
    }
    verdict = adminTier(inTier(selections, Tier.ADMIN, direction), direction, verdict);
    if (verdict instanceof Verdict.Goto(var first)) {
      return first;
    }
    return verdict.equals(ACCEPT)
        ? null
        : sharedChain(direction, List.of(new ChainRule(List.of(), verdict)));
  }

  /** Returns a chain that applies some egress rules, and then continues in another chain. */
  String prepend(List<ChainRule> rules, String chain) {
    var all = new ArrayList<>(rules);
    all.add(new ChainRule(List.of(), new Verdict.Goto(chain)));
    return rules.isEmpty() ? chain : sharedChain(Direction.EGRESS, all);
  }

  /** Rebuilds the existing chains of a NetworkPolicy whose rules changed. */
  void rebuild(NetworkPolicy policy) {
    var selection = new SelectingPolicy(policy, true);
    for (var direction : policy.rules().keySet()) {
      if (chains.containsKey(chainName(selection, direction, FINAL))) {
        policyChain(selection, direction, FINAL);
      }
    }
  }

  /** Adds a reference to a chain or set, or removes a reference if the sign is -1. */
  void reference(String name, int sign) {
    if (references.merge(name, sign, Integer::sum) == 0) {
      references.remove(name);
      possiblyUnused.add(name);
    }
  }

  /** Deletes the chains and sets without references. */
  void deleteUnused() {
    while (!possiblyUnused.isEmpty()) {
      var name = possiblyUnused.remove();
      if (!references.containsKey(name)) {
        sources.remove(name);
        var chain = chains.remove(name);
        if (chain != null) {
          count(chain, -1);
        }
        var set = sets.remove(name);
        if (set != null) {
          listener.setChanged(name, set, -1);
        }
      }
    }
  }

  private static List<SelectingPolicy> inTier(
      List<SelectingPolicy> all, Tier tier, Direction direction) {
    return all.stream()
        .filter(each -> each.policy().tier() == tier)
        .filter(each -> each.policy().rules().containsKey(direction))
        .toList();
  }

  /**
   * Builds the Admin tier. If a Pass rule may match an unknown pod, both the remaining rules and
   * the next tier must allow the connection. The packet then runs through a second copy of the
   * tier, in which Accept rules also lead to the next tier.
   */
  private Verdict adminTier(List<SelectingPolicy> selections, Direction direction, Verdict next) {
    Verdict secondPass = null;
    if (!next.equals(ACCEPT)
        && selections.stream().anyMatch(each -> has(each, direction, Action.PASS))
        && selections.stream().anyMatch(each -> has(each, direction, Action.ACCEPT))) {
      secondPass = tier(selections, direction, new ActionVerdicts(next, next, null), next);
    }
    return tier(selections, direction, new ActionVerdicts(ACCEPT, next, secondPass), next);
  }

  private Verdict tier(
      List<SelectingPolicy> selections,
      Direction direction,
      ActionVerdicts targets,
      Verdict otherwise) {
    var rules = new ArrayList<ChainRule>();
    for (var selection : selections) {
      if (!rules(selection, direction).isEmpty()) {
        // Without the verdicts that the policy does not use, more pods share its chain.
        var accept = has(selection, direction, Action.ACCEPT) ? targets.accept() : ACCEPT;
        var used =
            has(selection, direction, Action.PASS)
                ? new ActionVerdicts(accept, targets.pass(), targets.possiblePass())
                : new ActionVerdicts(accept, ACCEPT, null);
        var chain = policyChain(selection, direction, used);
        rules.add(new ChainRule(List.of(), new Verdict.Jump(chain)));
      }
    }
    if (rules.isEmpty()) {
      return otherwise;
    }
    rules.add(new ChainRule(List.of(), otherwise));
    return new Verdict.Goto(sharedChain(direction, rules));
  }

  private static List<Rule> rules(SelectingPolicy selection, Direction direction) {
    return selection.policy().rules().getOrDefault(direction, List.of());
  }

  private static boolean has(SelectingPolicy selection, Direction direction, Action action) {
    return rules(selection, direction).stream().anyMatch(rule -> rule.action() == action);
  }

  private static String chainName(
      SelectingPolicy selection, Direction direction, ActionVerdicts targets) {
    return PolicyNftSetDefinition.uniqueName(
        "policy",
        List.of(
            selection.policy().namespace(),
            selection.policy().name(),
            direction.name(),
            Boolean.toString(selection.certain()),
            targets.equals(FINAL) ? "" : targets.toString()));
  }

  private String policyChain(
      SelectingPolicy selection, Direction direction, ActionVerdicts targets) {
    var name = chainName(selection, direction, targets);
    if (Objects.equals(sources.put(name, selection.policy()), selection.policy())) {
      return name;
    }
    var drop = new Verdict.Drop(direction);
    var compiled = new ArrayList<ChainRule>();
    for (var rule : rules(selection, direction)) {
      if (PolicyEvaluator.deniesAll(rule)) {
        compiled.add(new ChainRule(List.of(), drop));
        break;
      }
      if (rule.action() == Action.DENY) {
        compile(rule, direction, TriStateMatch.MAYBE, drop, compiled);
        continue;
      }
      boolean passes = rule.action() == Action.PASS;
      if (selection.certain()) {
        var verdict = passes ? targets.pass() : targets.accept();
        compile(rule, direction, TriStateMatch.YES, verdict, compiled);
      }
      var possiblePass = targets.possiblePass();
      if (passes && possiblePass != null) {
        compile(rule, direction, TriStateMatch.MAYBE, possiblePass, compiled);
      }
    }
    define(new Chain(name, compiled));
    return name;
  }

  /** Appends rules that apply a verdict if a policy's rule matches with the given certainty. */
  private void compile(
      Rule rule,
      Direction direction,
      TriStateMatch required,
      Verdict verdict,
      List<ChainRule> compiled) {
    var side = direction == Direction.INGRESS ? ConnectionSide.CLIENT : ConnectionSide.SERVER;
    var peers = peerAlternatives(rule, side, required);
    var ports = portAlternatives(rule, direction, required);
    if (peers.size() > 1
        && ports.size() > 1
        && (long) peers.size() * ports.size() > INLINE_RULES_MAX) {
      var portRules = ports.stream().map(port -> new ChainRule(port, verdict)).toList();
      var jump = new Verdict.Jump(sharedChain(direction, portRules));
      peers.forEach(peer -> compiled.add(new ChainRule(peer, jump)));
      return;
    }
    for (var peer : peers) {
      for (var port : ports) {
        var matches = Stream.concat(port.stream(), peer.stream()).distinct().toList();
        compiled.add(new ChainRule(matches, verdict));
      }
    }
  }

  private Set<List<Match>> peerAlternatives(
      Rule rule, ConnectionSide side, TriStateMatch required) {
    var alternatives = new LinkedHashSet<List<Match>>();
    if (rule.peers().isEmpty()) {
      alternatives.add(List.of());
    }
    var cidrs = new ArrayList<Cidr>();
    for (var peer : rule.peers()) {
      switch (peer) {
        case Peer.PodSelectorPeer(var selector) -> {
          var selected = set(new PolicyNftSetDefinition.SelectedPods(selector, required));
          alternatives.add(List.of(new Match.AddressSetMatch(side, selected, false)));
          if (required == TriStateMatch.MAYBE
              || (selector.namespaces().requirements().isEmpty()
                  && selector.pods().requirements().isEmpty())) {
            alternatives.add(unclaimedPod(side));
          }
        }
        case Peer.CidrPeer(var cidr, var except) -> subtract(cidr, except, cidrs);
        case Peer.UnsupportedPeer _ -> {}
      }
    }
    if (!cidrs.isEmpty()) {
      alternatives.add(List.of(new Match.CidrListMatch(side, List.copyOf(Cidr.merged(cidrs)))));
    }
    return alternatives;
  }

  private Set<List<Match>> portAlternatives(
      Rule rule, Direction direction, TriStateMatch required) {
    var alternatives = new LinkedHashSet<List<Match>>();
    if (rule.ports().isEmpty()) {
      alternatives.add(List.of());
    }
    for (var port : rule.ports()) {
      switch (port) {
        case Port.NumericPortRange(var protocol, var first, var last) ->
            alternatives.add(List.of(new Match.PortRangeMatch(protocol, first, last)));
        case Port.NamedContainerPort named -> {
          boolean localOnly = direction == Direction.INGRESS;
          var ports = set(new PolicyNftSetDefinition.NamedPorts(named, localOnly));
          alternatives.add(List.of(new Match.NamedPortSetMatch(ports)));
          if (required == TriStateMatch.MAYBE) {
            addUnknownPorts(named, localOnly, alternatives);
          }
        }
      }
    }
    return alternatives;
  }

  /** Adds every port of a server whose named ports are unknown. */
  private void addUnknownPorts(
      Port.NamedContainerPort named, boolean localOnly, Set<List<Match>> result) {
    var unknown =
        new Match.AddressSetMatch(
            ConnectionSide.SERVER,
            set(PolicyNftSetDefinition.PolicyIndependentSet.UNKNOWN_PORTS),
            false);
    for (var protocol : TransportProtocol.values()) {
      if (named.protocol() == null || named.protocol() == protocol) {
        Match anyPort = new Match.PortRangeMatch(protocol, 0, 65_535);
        result.add(List.of(anyPort, unknown));
        if (!localOnly) {
          var unclaimed = unclaimedPod(ConnectionSide.SERVER).stream();
          result.add(Stream.concat(Stream.of(anyPort), unclaimed).toList());
        }
      }
    }
  }

  private List<Match> unclaimedPod(ConnectionSide side) {
    return List.of(
        new Match.CidrSetMatch(side, set(PolicyNftSetDefinition.PolicyIndependentSet.POD_CIDRS)),
        new Match.AddressSetMatch(
            side, set(PolicyNftSetDefinition.PolicyIndependentSet.CLAIMED), true));
  }

  /** Adds disjoint CIDRs that cover the addresses of a CIDR outside the exceptions. */
  private static void subtract(Cidr cidr, Collection<Cidr> except, List<Cidr> result) {
    var overlapping = except.stream().filter(cidr::overlaps).toList();
    if (overlapping.isEmpty()) {
      result.add(cidr);
    } else if (!cidr.isWithin(overlapping)) {
      subtract(cidr.block(cidr.length() + 1, 0), overlapping, result);
      subtract(cidr.block(cidr.length() + 1, 1), overlapping, result);
    }
  }

  private String set(PolicyNftSetDefinition set) {
    var name = set.setName();
    if (sets.putIfAbsent(name, set) == null) {
      listener.setChanged(name, set, 1);
      possiblyUnused.add(name);
    }
    return name;
  }

  /** Returns a chain with these rules. */
  private String sharedChain(Direction direction, List<ChainRule> rules) {
    var name =
        PolicyNftSetDefinition.uniqueName(
            direction == Direction.INGRESS ? "ingress" : "egress", TextFormatting.of(rules));
    if (!chains.containsKey(name)) {
      define(new Chain(name, rules));
    }
    return name;
  }

  private void define(Chain chain) {
    var before = chains.put(chain.name(), chain);
    count(chain, 1);
    if (before != null) {
      count(before, -1);
    }
    possiblyUnused.add(chain.name());
  }

  private void count(Chain chain, int sign) {
    listener.chainChanged(chain, sign);
    for (var rule : chain.rules()) {
      for (var match : rule.matches()) {
        switch (match) {
          case Match.AddressSetMatch address -> reference(address.set(), sign);
          case Match.CidrSetMatch cidrs -> reference(cidrs.set(), sign);
          case Match.NamedPortSetMatch ports -> reference(ports.set(), sign);
          case Match.CidrListMatch _, Match.PortRangeMatch _, Match.DnatMatch _ -> {}
        }
      }
      switch (rule.verdict()) {
        case Verdict.Jump(var target) -> reference(target, sign);
        case Verdict.Goto(var target) -> reference(target, sign);
        case Verdict.Accept _, Verdict.Drop _ -> {}
      }
    }
  }
}
