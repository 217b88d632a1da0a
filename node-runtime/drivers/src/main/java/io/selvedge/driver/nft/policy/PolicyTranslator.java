// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.driver.nft.policy.PolicyRule.Condition;
import io.selvedge.driver.nft.policy.PolicyTableState.Element;
import io.selvedge.driver.nft.policy.PolicyTableState.Family;
import io.selvedge.driver.nft.policy.PolicyTableState.SetType;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Digests;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.PolicyResource;
import io.selvedge.plan.policy.PolicyResource.AddressElement;
import io.selvedge.plan.policy.PolicyResource.Chain;
import io.selvedge.plan.policy.PolicyResource.ChainRule;
import io.selvedge.plan.policy.PolicyResource.CidrElement;
import io.selvedge.plan.policy.PolicyResource.Hook;
import io.selvedge.plan.policy.PolicyResource.Match;
import io.selvedge.plan.policy.PolicyResource.OpenPort;
import io.selvedge.plan.policy.PolicyResource.PodChain;
import io.selvedge.plan.policy.PolicyResource.PortElement;
import io.selvedge.plan.policy.PolicyResource.Verdict;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates policy resources into the content of the policy tables. Successive results share the
 * chains and sets that did not change, so that comparing them is cheap. Not thread-safe.
 */
final class PolicyTranslator {
    private static final String CHAIN_PREFIX = "policy_";
    private static final Bytes MAC_PADDING = Bytes.of(new byte[2]);

    private final PolicyFixedRules fixed;
    private final Set<OpenPort> ports = new HashSet<>();
    private final Set<PodChain> pods = new HashSet<>();
    private final Map<String, Chain> chains = new HashMap<>();
    private final Map<String, Set<Element>> elements = new HashMap<>();
    private final Map<String, TranslatedChain> translated = new HashMap<>();
    private final Map<String, List<PolicyRule>> entryChains = new HashMap<>();

    /**
     * The rules of a chain for one direction.
     *
     * @param sets the sets to which the rules refer, with the elements of constant sets
     */
    private record TranslatedChain(
            boolean ingress, List<PolicyRule> rules, Map<String, Set<Element>> sets) {}

    PolicyTranslator(PolicyFixedRules fixed) {
        this.fixed = fixed;
    }

    PolicyFixedRules fixed() {
        return fixed;
    }

    /** Applies a change and returns the desired content of the tables. */
    Map<Family, PolicyTableState> apply(
            Collection<PolicyResource> removed, Collection<PolicyResource> added) {
        var changedSets = new HashMap<String, Set<Element>>();
        removed.forEach(each -> update(each, false, changedSets));
        added.forEach(each -> update(each, true, changedSets));
        elements.putAll(changedSets);
        elements.values().removeIf(Set::isEmpty);
        var tables = new EnumMap<Family, PolicyTableState>(Family.class);
        for (var family : fixed.families()) {
            var table = new PolicyTableState();
            PolicyFixedRules.sets(family)
                    .keySet()
                    .forEach(name -> table.sets().put(name, new HashSet<>()));
            for (var name : PolicyFixedRules.baseChains(family).keySet()) {
                table.chains().put(name, List.of(jump(PolicyFixedRules.rulesOf(name))));
            }
            for (var port : ports) {
                add(table, "used", port.address(), port.address().bytes());
                add(table, "open_ports", Element.of(PolicyTableState.device(port.hostInterface())));
            }
            if (family == Family.INET) {
                addChains(table);
                addPods(table);
            } else {
                addPorts(table);
            }
            tables.put(family, table);
        }
        return tables;
    }

    private void update(PolicyResource resource, boolean present, Map<String, Set<Element>> sets) {
        switch (resource) {
            case OpenPort port -> update(ports, port, present);
            case PodChain pod -> update(pods, pod, present);
            case Chain chain -> {
                translated.remove(chain.name());
                chains.compute(chain.name(), (_, _) -> present ? chain : null);
            }
            case AddressElement(var set, var address) ->
                    update(
                            copy(SetType.ADDRESSES.nftName(set, address.isV6()), sets),
                            Element.of(address.bytes()),
                            present);
            case CidrElement(var set, var cidr) ->
                    update(
                            copy(SetType.CIDRS.nftName(set, cidr.isV6()), sets),
                            Element.of(cidr),
                            present);
            case PortElement(var set, var address, var protocol, int port) ->
                    update(
                            copy(SetType.PORTS.nftName(set, address.isV6()), sets),
                            Element.of(address.bytes(), PolicyRule.portKey(protocol, port)),
                            present);
        }
    }

    private static <T> void update(Set<T> set, T member, boolean present) {
        if (present) {
            set.add(member);
        } else {
            set.remove(member);
        }
    }

    private Set<Element> copy(String set, Map<String, Set<Element>> copies) {
        return copies.computeIfAbsent(
                set, _ -> new HashSet<>(elements.getOrDefault(set, Set.of())));
    }

    private void addChains(PolicyTableState table) {
        var ingress = new HashSet<String>();
        pods.stream()
                .filter(pod -> pod.hook() == Hook.INGRESS)
                .forEach(pod -> addReachable(pod.chain(), ingress));
        for (var chain : chains.values()) {
            boolean isIngress = ingress.contains(chain.name());
            var result = translated.get(chain.name());
            if (result == null || result.ingress() != isIngress) {
                result = translate(chain, isIngress);
                translated.put(chain.name(), result);
            }
            table.chains().put(CHAIN_PREFIX + chain.name(), result.rules());
            table.sets().putAll(result.sets());
        }
        table.sets().putAll(elements);
    }

    private void addReachable(String name, Set<String> reachable) {
        var chain = chains.get(name);
        if (chain != null && reachable.add(name)) {
            for (var rule : chain.rules()) {
                if (rule.verdict() instanceof Verdict.Jump(var target)) {
                    addReachable(target, reachable);
                } else if (rule.verdict() instanceof Verdict.Goto(var target)) {
                    addReachable(target, reachable);
                }
            }
        }
    }

    /** Maps each pod to an entry chain, which applies the exemptions before the pod's chain. */
    private void addPods(PolicyTableState table) {
        for (var pod : pods) {
            var hook = pod.hook().name().toLowerCase(Locale.ROOT);
            var address = pod.address().bytes();
            var target = CHAIN_PREFIX + pod.chain();
            var entry = pod.hook() == Hook.EGRESS_TO_NODE ? target : hook + "_" + target;
            if (!entry.equals(target)) {
                table.chains()
                        .put(
                                entry,
                                entryChains.computeIfAbsent(
                                        entry, _ -> List.of(jump(hook + "_exempt"), jump(target))));
            }
            add(table, hook + version(pod.address()), new Element(address, Bytes.EMPTY, entry));
            add(table, hook + "_pods", pod.address(), address, address);
        }
        entryChains.keySet().retainAll(table.chains().keySet());
    }

    private void addPorts(PolicyTableState table) {
        var ingress = new HashSet<IpAddress>();
        var isolated = new HashSet<IpAddress>();
        for (var pod : pods) {
            if (pod.hook() == Hook.INGRESS) {
                ingress.add(pod.address());
            }
            if (pod.hook() != Hook.EGRESS_TO_NODE) {
                isolated.add(pod.address());
            }
        }
        for (var port : ports) {
            var device = PolicyTableState.device(port.hostInterface());
            var address = port.address();
            add(table, "open", address, device, address.bytes());
            if (port.mac().size() > 0) {
                add(table, "open_macs", Element.of(device, port.mac(), MAC_PADDING));
                add(table, "mac_ports", Element.of(device));
                add(table, "used_macs", Element.of(port.mac()));
            }
            if (address.isV6()) {
                add(table, "open_targets", Element.of(device, address.bytes()));
                add(table, "used_targets", Element.of(address.bytes()));
            }
            if (ingress.contains(address)) {
                add(table, "ingress_ports", Element.of(device));
            }
            if (isolated.contains(address)) {
                add(table, "isolated_ports", Element.of(device));
            }
        }
    }

    private static void add(PolicyTableState table, String set, IpAddress family, Bytes... key) {
        add(table, set + version(family), Element.of(key));
    }

    private static void add(PolicyTableState table, String set, Element element) {
        table.sets().computeIfAbsent(set, _ -> new HashSet<>()).add(element);
    }

    private static int version(IpAddress address) {
        return address.isV6() ? 6 : 4;
    }

    private static PolicyRule jump(String chain) {
        return PolicyRule.of(List.of(), PolicyRule.JUMP, chain);
    }

    /** Translates each rule into several rules, of which at most one matches a packet. */
    private static TranslatedChain translate(Chain chain, boolean ingress) {
        var rules = new ArrayList<PolicyRule>();
        var sets = new HashMap<String, Set<Element>>();
        for (var rule : chain.rules()) {
            boolean anyFamily = rule.matches().stream().allMatch(Match.PortRange.class::isInstance);
            for (boolean v6 : anyFamily ? List.of(false) : List.of(false, true)) {
                List<List<Condition>> variants = List.of(List.of());
                for (var match : rule.matches()) {
                    variants = combine(variants, alternatives(match, v6, sets));
                }
                variants.forEach(conditions -> rules.add(encode(conditions, rule, ingress)));
            }
        }
        return new TranslatedChain(ingress, rules, sets);
    }

    private static List<List<Condition>> combine(
            List<List<Condition>> variants, List<Condition> alternatives) {
        var combined = new ArrayList<List<Condition>>();
        for (var variant : variants) {
            for (var next : alternatives) {
                combined.add(Stream.concat(variant.stream(), Stream.of(next)).toList());
            }
        }
        return combined;
    }

    private static List<Condition> alternatives(
            Match match, boolean v6, Map<String, Set<Element>> sets) {
        return switch (match) {
            case Match.Address(var side, var set, boolean negated) -> {
                var name = declare(SetType.ADDRESSES.nftName(set, v6), sets);
                yield List.of(PolicyRule.address(side, v6, name, negated));
            }
            case Match.CidrSet(var side, var set) -> {
                var name = declare(SetType.CIDRS.nftName(set, v6), sets);
                yield List.of(PolicyRule.address(side, v6, name, false));
            }
            case Match.Cidrs(var side, var all) -> {
                var cidrs = Cidr.merged(all.stream().filter(each -> each.isV6() == v6).toList());
                if (cidrs.isEmpty()) {
                    yield List.of();
                }
                // The name depends on the content, so rules with the same CIDRs share a set.
                var digest = Digests.sha256Hex(cidrs.toString()).substring(0, 32);
                var name = SetType.CIDRS.nftName("block." + digest, v6);
                sets.put(name, cidrs.stream().map(Element::of).collect(Collectors.toSet()));
                yield List.of(PolicyRule.address(side, v6, name, false));
            }
            case Match.PortRange(var protocol, int first, int last) ->
                    List.of(PolicyRule.portRange(protocol, first, last));
            case Match.PortSet(var set) -> {
                var name = declare(SetType.PORTS.nftName(set, v6), sets);
                yield Stream.of(TransportProtocol.values())
                        .map(protocol -> PolicyRule.portSet(protocol, v6, name))
                        .toList();
            }
        };
    }

    private static String declare(String set, Map<String, Set<Element>> sets) {
        sets.put(set, Set.of());
        return set;
    }

    private static PolicyRule encode(List<Condition> conditions, ChainRule rule, boolean ingress) {
        return switch (rule.verdict()) {
            case Verdict.Accept() -> PolicyRule.of(conditions, PolicyRule.ACCEPT, "");
            case Verdict.Drop() ->
                    PolicyRule.of(
                            conditions,
                            PolicyRule.GOTO,
                            ingress ? PolicyFixedRules.DROP_INGRESS : PolicyFixedRules.DROP_EGRESS);
            case Verdict.Jump(var chain) ->
                    PolicyRule.of(conditions, PolicyRule.JUMP, CHAIN_PREFIX + chain);
            case Verdict.Goto(var chain) ->
                    PolicyRule.of(conditions, PolicyRule.GOTO, CHAIN_PREFIX + chain);
        };
    }
}
