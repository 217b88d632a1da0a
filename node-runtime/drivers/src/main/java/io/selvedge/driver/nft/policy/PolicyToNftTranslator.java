// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.driver.nft.NftElement;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.NftTransaction;
import io.selvedge.driver.nft.policy.EncodedNftRule.MatchExpressions;
import io.selvedge.driver.nft.policy.PolicyNftTableContent.SetType;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Digests;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.CompiledPolicyPart;
import io.selvedge.plan.policy.CompiledPolicyPart.AddressElement;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import io.selvedge.plan.policy.CompiledPolicyPart.Chain;
import io.selvedge.plan.policy.CompiledPolicyPart.ChainRule;
import io.selvedge.plan.policy.CompiledPolicyPart.CidrElement;
import io.selvedge.plan.policy.CompiledPolicyPart.Hook;
import io.selvedge.plan.policy.CompiledPolicyPart.Match;
import io.selvedge.plan.policy.CompiledPolicyPart.NamedPortSetElement;
import io.selvedge.plan.policy.CompiledPolicyPart.PodChainBinding;
import io.selvedge.plan.policy.CompiledPolicyPart.Verdict;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates policy resources into the content of the policy tables. The work for a change depends
 * only on its size. To save memory, the translator stores neither the rules of policies nor the
 * elements of their sets, so each change must match the previous changes. Not thread-safe.
 */
final class PolicyToNftTranslator {
  private static final String CHAIN_PREFIX = "policy_";
  private static final String OPEN_PORTS = "open_ports";
  private static final Bytes MAC_PADDING = Bytes.of(new byte[2]);

  private final StaticPolicyNftRules fixed;

  /**
   * The values of {@link IpAddress#isV6} for which policies get rules and sets. Packets and
   * transactions take longer with each rule and set, so a family without pods gets none.
   */
  private final List<Boolean> ipFamilies;

  /** The open ports and the pod chains of each local address. */
  private final Map<IpAddress, List<CompiledPolicyPart>> pods = new HashMap<>();

  /** The number of uses of each set, and of each object that several resources can need. */
  private final Map<TableDelta, Integer> references = new HashMap<>();

  /** The number of pod chains, which is zero while no pod is isolated. */
  private int podChains;

  /**
   * The part of the tables that a change affects, before and after the change. A set is listed with
   * only its affected elements, and is missing from a state in which it does not exist.
   */
  record TableChange(
      Map<NftTableName, PolicyNftTableContent> from, Map<NftTableName, PolicyNftTableContent> to) {}

  private sealed interface TableDelta {}

  private record NamedSet(NftTableName family, String name) implements TableDelta {}

  private record SharedSetElement(NamedSet set, NftElement element) implements TableDelta {}

  /** Creates a translator for the address families of the pod CIDRs and of the given pods. */
  PolicyToNftTranslator(StaticPolicyNftRules fixed, Collection<CompiledPolicyPart> all) {
    this.fixed = fixed;
    this.ipFamilies =
        Stream.concat(fixed.podCidrs().stream().map(Cidr::base), localAddresses(all.stream()))
            .map(IpAddress::isV6)
            .distinct()
            .sorted()
            .toList();
  }

  StaticPolicyNftRules fixed() {
    return fixed;
  }

  /** Returns the whole content of the tables. It must be called once, before any change. */
  Map<NftTableName, PolicyNftTableContent> start(Collection<CompiledPolicyPart> all) {
    var tables = apply(List.of(), all).to();
    tables.forEach((family, table) -> {
      for (var name : StaticPolicyNftRules.sets(family).keySet()) {
        table.sets().putIfAbsent(name, Set.of());
        count(new NamedSet(family, name), 1);
      }
      table.chains().putAll(baseChains(family, podChains > 0));
    });
    return tables;
  }

  /** Returns false if the resources include a pod of an address family that has no rules. */
  boolean canAdd(Collection<CompiledPolicyPart> added) {
    return localAddresses(added.stream()).allMatch(each -> ipFamilies.contains(each.isV6()));
  }

  /** Applies a change that {@link #canAdd} accepts, and returns its effect on the tables. */
  TableChange apply(Collection<CompiledPolicyPart> removed, Collection<CompiledPolicyPart> added) {
    var addresses =
        localAddresses(Stream.concat(removed.stream(), added.stream())).collect(Collectors.toSet());
    var existed = new HashMap<NamedSet, Boolean>();

    boolean isolatedBefore = podChains > 0;
    var from = new TableDeltaCollector(-1, existed);
    addresses.forEach(from::collectPod);
    removed.forEach(from::collect);
    var to = new TableDeltaCollector(1, existed);
    added.forEach(to::collect);
    addresses.forEach(to::collectPod);
    existed.forEach((set, existedBefore) -> {
      if (existedBefore) {
        from.elements(set);
      }
      if (references.containsKey(set)) {
        to.elements(set);
      }
    });
    if (isolatedBefore != (podChains > 0)) {
      from.table(NftTableName.POLICY)
          .chains()
          .putAll(baseChains(NftTableName.POLICY, isolatedBefore));
      to.table(NftTableName.POLICY)
          .chains()
          .putAll(baseChains(NftTableName.POLICY, !isolatedBefore));
    }
    return new TableChange(from.tables, to.tables);
  }

  private static Map<String, List<EncodedNftRule>> baseChains(
      NftTableName family, boolean isolated) {
    var chains = new HashMap<String, List<EncodedNftRule>>();
    StaticPolicyNftRules.jumps(family, isolated)
        .forEach((chain, targets) ->
            chains.put(chain, targets.stream().map(PolicyToNftTranslator::jump).toList()));
    return chains;
  }

  /** Returns whether the port filter has an open port with this device name. */
  boolean isOpen(NftElement port) {
    var set = new NamedSet(NftTableName.POLICY_BRIDGE, OPEN_PORTS);
    return references.containsKey(new SharedSetElement(set, port));
  }

  private static Stream<IpAddress> localAddresses(Stream<CompiledPolicyPart> resources) {
    return resources.mapMulti((resource, addresses) -> {
      if (resource instanceof AllowedBridgePort port) {
        addresses.accept(port.address());
      } else if (resource instanceof PodChainBinding pod) {
        addresses.accept(pod.address());
      }
    });
  }

  /** Adds or removes a reference, and returns whether it is the first or was the last. */
  private boolean count(TableDelta object, int sign) {
    int count = references.merge(object, sign, Integer::sum);
    if (count == 0) {
      references.remove(object);
    }
    return count == (sign > 0 ? 1 : 0);
  }

  /** Collects the objects that a change removes (sign -1) or adds (sign +1). */
  private final class TableDeltaCollector {
    private final Map<NftTableName, PolicyNftTableContent> tables =
        new EnumMap<>(NftTableName.class);
    private final int sign;

    /** Whether each set that the change affects existed before the change. */
    private final Map<NamedSet, Boolean> existed;

    TableDeltaCollector(int sign, Map<NamedSet, Boolean> existed) {
      this.sign = sign;
      this.existed = existed;
      fixed.families().forEach(family -> tables.put(family, new PolicyNftTableContent()));
    }

    void collect(CompiledPolicyPart resource) {
      switch (resource) {
        case AllowedBridgePort port -> updatePod(port.address(), port);
        case PodChainBinding pod -> {
          podChains += sign;
          updatePod(pod.address(), pod);
        }
        case Chain chain -> addChain(chain);
        case AddressElement(var set, var address) ->
            addUnique(
                SetType.ADDRESSES.nftName(set, address.isV6()), NftElement.of(address.bytes()));
        case CidrElement(var set, var cidr) ->
            addUnique(SetType.CIDRS.nftName(set, cidr.isV6()), NftElement.interval(cidr));
        case NamedPortSetElement(var set, var address, var protocol, int port) ->
            addUnique(
                SetType.PORTS.nftName(set, address.isV6()),
                NftElement.of(address.bytes(), EncodedNftRule.portKey(protocol, port)));
      }
    }

    private void updatePod(IpAddress address, CompiledPolicyPart resource) {
      var resources = pods.computeIfAbsent(address, _ -> new ArrayList<>());
      if (sign > 0) {
        resources.add(resource);
      } else if (resources.remove(resource) && resources.isEmpty()) {
        pods.remove(address);
      }
    }

    /** Collects the objects for the current open ports and pod chains of an address. */
    void collectPod(IpAddress address) {
      var resources = pods.getOrDefault(address, List.of());
      var hooks = EnumSet.noneOf(Hook.class);
      for (var resource : resources) {
        if (resource instanceof PodChainBinding pod) {
          hooks.add(pod.hook());
          addPodChain(pod);
        }
      }
      for (var resource : resources) {
        if (resource instanceof AllowedBridgePort port) {
          addPort(port, hooks);
        }
      }
    }

    private void addChain(Chain chain) {
      var sets = new HashMap<String, Set<NftElement>>();
      table(NftTableName.POLICY).chains().put(CHAIN_PREFIX + chain.name(), translate(chain, sets));
      sets.forEach((name, constants) -> {
        use(new NamedSet(NftTableName.POLICY, name));
        constants.forEach(element -> addShared(NftTableName.POLICY, name, element));
      });
    }

    private void addPodChain(PodChainBinding pod) {
      var hook = EnumNames.lower(pod.hook());
      var address = pod.address().bytes();
      int version = version(pod.address());
      var target = CHAIN_PREFIX + pod.chain();
      addShared(NftTableName.POLICY, hook + version, NftElement.jump(address, target));
      addShared(NftTableName.POLICY, hook + "_pods" + version, NftElement.of(address, address));
    }

    private void addPort(AllowedBridgePort port, Set<Hook> hooks) {
      var device = PolicyNftTableContent.device(port.hostInterface());
      var address = port.address().bytes();
      int version = version(port.address());
      for (var family : fixed.families()) {
        addShared(family, "used" + version, NftElement.of(address));
        addShared(family, OPEN_PORTS, NftElement.of(device));
      }
      addToPortFilter("open" + version, device, address);
      if (port.mac().size() > 0) {
        addToPortFilter("open_macs", device, port.mac(), MAC_PADDING);
        addToPortFilter("mac_ports", device);
        addToPortFilter("used_macs", port.mac());
      }
      if (port.address().isV6()) {
        addToPortFilter("open_targets", device, address);
        addToPortFilter("used_targets", address);
      }
      if (hooks.contains(Hook.INGRESS)) {
        addToPortFilter("ingress_ports", device);
      }
      if (hooks.contains(Hook.INGRESS) || hooks.contains(Hook.EGRESS)) {
        addToPortFilter("isolated_ports", device);
      }
    }

    private void addToPortFilter(String set, Bytes... key) {
      if (fixed.portFilter()) {
        addShared(NftTableName.POLICY_BRIDGE, set, NftElement.of(key));
      }
    }

    private void addShared(NftTableName family, String name, NftElement element) {
      var set = new NamedSet(family, name);
      if (count(new SharedSetElement(set, element), sign)) {
        use(set);
        elements(set).add(element);
      }
    }

    /** Adds an element that only one resource needs. */
    private void addUnique(String name, NftElement element) {
      if (ipFamilies.contains(SetType.isV6(name))) {
        var set = new NamedSet(NftTableName.POLICY, name);
        use(set);
        elements(set).add(element);
      }
    }

    private void use(NamedSet set) {
      existed.putIfAbsent(set, references.containsKey(set));
      count(set, sign);
    }

    /** Returns the collected elements of a set, and lists the set if it is not yet listed. */
    Set<NftElement> elements(NamedSet set) {
      return table(set.family()).sets().computeIfAbsent(set.name(), _ -> new HashSet<>());
    }

    private PolicyNftTableContent table(NftTableName family) {
      return Objects.requireNonNull(tables.get(family));
    }
  }

  private static int version(IpAddress address) {
    return address.isV6() ? 6 : 4;
  }

  private static EncodedNftRule jump(String chain) {
    return EncodedNftRule.of(List.of(), NftTransaction.JUMP, chain);
  }

  /**
   * Translates each rule into several rules, of which at most one matches a packet.
   *
   * @param sets receives the sets to which the rules refer, with the elements of constant sets
   */
  private List<EncodedNftRule> translate(Chain chain, Map<String, Set<NftElement>> sets) {
    var rules = new ArrayList<EncodedNftRule>();
    for (var rule : chain.rules()) {
      boolean anyFamily = rule.matches().stream().allMatch(Match.PortRangeMatch.class::isInstance);
      for (boolean v6 : anyFamily ? List.of(false) : ipFamilies) {
        List<List<MatchExpressions>> variants = List.of(List.of());
        for (var match : rule.matches()) {
          variants = combine(variants, alternatives(match, v6, sets));
        }
        variants.forEach(conditions -> rules.add(encode(conditions, rule)));
      }
    }
    return rules;
  }

  private static List<List<MatchExpressions>> combine(
      List<List<MatchExpressions>> variants, List<MatchExpressions> alternatives) {
    var combined = new ArrayList<List<MatchExpressions>>();
    for (var variant : variants) {
      for (var next : alternatives) {
        combined.add(Stream.concat(variant.stream(), Stream.of(next)).toList());
      }
    }
    return combined;
  }

  private static List<MatchExpressions> alternatives(
      Match match, boolean v6, Map<String, Set<NftElement>> sets) {
    return switch (match) {
      case Match.AddressSetMatch(var side, var set, boolean negated) -> {
        var name = declare(SetType.ADDRESSES.nftName(set, v6), sets);
        yield List.of(EncodedNftRule.address(side, v6, name, negated));
      }
      case Match.CidrSetMatch(var side, var set) -> {
        var name = declare(SetType.CIDRS.nftName(set, v6), sets);
        yield List.of(EncodedNftRule.address(side, v6, name, false));
      }
      case Match.CidrListMatch(var side, var all) -> {
        var cidrs = Cidr.merged(all.stream().filter(each -> each.isV6() == v6).toList());
        if (cidrs.isEmpty()) {
          yield List.of();
        }
        // The name depends on the content, so rules with the same CIDRs share a set.
        var digest = Digests.sha256Hex(cidrs.toString()).substring(0, 32);
        var name = SetType.CIDRS.nftName("block." + digest, v6);
        sets.put(name, cidrs.stream().map(NftElement::interval).collect(Collectors.toSet()));
        yield List.of(EncodedNftRule.address(side, v6, name, false));
      }
      case Match.PortRangeMatch(var protocol, int first, int last) ->
          List.of(EncodedNftRule.portRange(protocol, first, last));
      case Match.DnatMatch() -> List.of(EncodedNftRule.translated());
      case Match.NamedPortSetMatch(var set) -> {
        var name = declare(SetType.PORTS.nftName(set, v6), sets);
        yield Stream.of(TransportProtocol.values())
            .map(protocol -> EncodedNftRule.portSet(protocol, v6, name))
            .toList();
      }
    };
  }

  private static String declare(String set, Map<String, Set<NftElement>> sets) {
    sets.put(set, Set.of());
    return set;
  }

  private static EncodedNftRule encode(List<MatchExpressions> conditions, ChainRule rule) {
    return switch (rule.verdict()) {
      case Verdict.Accept() -> EncodedNftRule.of(conditions, NftTransaction.ACCEPT, "");
      case Verdict.Drop(var direction) ->
          EncodedNftRule.of(
              conditions,
              NftTransaction.GOTO,
              direction == Direction.INGRESS
                  ? StaticPolicyNftRules.DENIED_INGRESS
                  : StaticPolicyNftRules.DENIED_EGRESS);
      case Verdict.Jump(var chain) ->
          EncodedNftRule.of(conditions, NftTransaction.JUMP, CHAIN_PREFIX + chain);
      case Verdict.Goto(var chain) ->
          EncodedNftRule.of(conditions, NftTransaction.GOTO, CHAIN_PREFIX + chain);
    };
  }
}
