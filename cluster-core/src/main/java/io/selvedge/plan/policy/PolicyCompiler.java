// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PodSelector;
import io.selvedge.plan.policy.CompiledPolicyPart.AddressElement;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import io.selvedge.plan.policy.CompiledPolicyPart.Chain;
import io.selvedge.plan.policy.CompiledPolicyPart.CidrElement;
import io.selvedge.plan.policy.CompiledPolicyPart.Hook;
import io.selvedge.plan.policy.CompiledPolicyPart.NamedPortSetElement;
import io.selvedge.plan.policy.CompiledPolicyPart.PodChainBinding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compiles the network policies that select this node's pods into {@link CompiledPolicyPart}s, and
 * computes the change for each new state. The result depends only on the latest inputs.
 *
 * <p>An update compares the inputs with the previous inputs and processes only the differences. The
 * elements of sets are not stored, but derived from the pods when they are needed. Without a policy
 * snapshot there are no resources, so no port is open. Not thread-safe.
 */
public final class PolicyCompiler {
  private final PodByAddressResolver resolver = new PodByAddressResolver();
  private final PolicyChainBuilder chains = new PolicyChainBuilder(new ChangeRecorder());

  /** The known pods by namespace. The key is "" if the namespace is unknown. */
  private final Map<String, Map<IpAddress, PolicyPodAttributes>> pods = new HashMap<>();

  private final PodLabelIndex podsByLabel = new PodLabelIndex();
  private final LabelSelectorIndex<PolicyNftSetDefinition> sets = new LabelSelectorIndex<>();
  private final LabelSelectorIndex<NetworkPolicy> policiesBySubject = new LabelSelectorIndex<>();
  private final Map<IpAddress, PodAddressChainBinding> assignments = new HashMap<>();

  /** The net change of the current update: +1 for an added resource, -1 for a removed one. */
  private Map<CompiledPolicyPart, Integer> delta = new LinkedHashMap<>();

  private Map<String, NetworkPolicy> policies = Map.of();
  private PodMatcher matcher = new PodMatcher(Map.of(), false);
  private PodByAddressResolver.PodNetworks networks = PodByAddressResolver.PodNetworks.NONE;
  private Map<IpAddress, PodByAddressResolver.LocalPod> localPods = Map.of();
  private PolicyNatAddressMap substitutions = PolicyNatAddressMap.NONE;
  private boolean hasSnapshot;

  /**
   * The chains of the local pods that the same policies select.
   *
   * @param id a digest of the names of those policies
   */
  private record SharedPodChains(String id, Map<Hook, String> chains) {}

  /** The class of a local address, with its chain assignments followed by its open port. */
  private record PodAddressChainBinding(String classId, List<CompiledPolicyPart> resources) {}

  /** Applies a new state, and returns the change from the previous state's resources. */
  public CompiledPolicyDelta update(PolicyCompilerInputs inputs) {
    var snapshot = inputs.policies().snapshot();
    var previousPods = resolver.update(inputs);
    var stale = new TreeSet<IpAddress>();
    updateNetworks();
    updatePods(previousPods, stale);
    if (snapshot != null) {
      updateNamespaces(new PodMatcher(snapshot.namespaces(), snapshot.listsAllPods()), stale);
    }
    if (!substitutions.equals(inputs.substitutions())) {
      substitutions = inputs.substitutions();
      stale.addAll(localPods.keySet());
    }
    var reselecting = updatePolicies(snapshot == null ? Map.of() : snapshot.policies());
    if (hasSnapshot != (snapshot != null)) {
      hasSnapshot = snapshot != null;
      stale.addAll(localPods.keySet());
    }
    reassign(stale, reselecting);
    chains.deleteUnused();

    var removed = new ArrayList<CompiledPolicyPart>();
    var added = new ArrayList<CompiledPolicyPart>();
    delta.forEach((resource, sign) -> (sign < 0 ? removed : added).add(resource));
    delta = new LinkedHashMap<>();
    return new CompiledPolicyDelta(removed, added);
  }

  /** Returns all resources of the latest state. The list is computed on each call. */
  public List<CompiledPolicyPart> resources() {
    var all = new ArrayList<CompiledPolicyPart>(chains.all());
    sets.forEach((name, set) -> allElements(name, set, all::add));
    assignments.values().forEach(assignment -> all.addAll(assignment.resources()));
    return all;
  }

  /** Returns whether a policy restricts the local pod that has this address. */
  public boolean isFiltered(IpAddress address) {
    var assignment = assignments.get(address);
    return assignment != null && assignment.resources().getFirst() instanceof PodChainBinding;
  }

  private void updateNetworks() {
    if (!Objects.equals(networks, resolver.networks())) {
      recordNetworkSets(-1);
      networks = resolver.networks();
      recordNetworkSets(1);
    }
  }

  private void recordNetworkSets(int sign) {
    sets.forEach((name, set) -> {
      if (set instanceof PolicyNftSetDefinition.PolicyIndependentSet) {
        allElements(name, set, element -> record(element, sign));
      }
    });
  }

  private void updatePods(
      Map<IpAddress, @Nullable PolicyPodAttributes> previous, Set<IpAddress> stale) {
    stale.addAll(PersistentSortedMap.changedKeysBetween(localPods, resolver.localPods()));
    var changed = new TreeSet<>(previous.keySet());
    changed.addAll(stale);
    for (var address : changed) {
      var pod = previous.containsKey(address) ? previous.get(address) : resolver.claimant(address);
      if (pod != null) {
        recordPod(address, pod, -1);
        podsByLabel.remove(address, pod);
        var members = Objects.requireNonNull(pods.get(pod.namespace()));
        members.remove(address);
        if (members.isEmpty()) {
          pods.remove(pod.namespace());
        }
      }
    }
    localPods = resolver.localPods();
    for (var address : changed) {
      var pod = resolver.claimant(address);
      if (pod != null) {
        pods.computeIfAbsent(pod.namespace(), _ -> new HashMap<>()).put(address, pod);
        podsByLabel.add(address, pod);
        recordPod(address, pod, 1);
      }
    }
  }

  private void updateNamespaces(PodMatcher now, Set<IpAddress> stale) {
    var before = matcher;
    var changed =
        before.listsAllNamespaces() == now.listsAllNamespaces()
            ? PersistentSortedMap.changedKeysBetween(before.namespaces(), now.namespaces())
            : List.copyOf(pods.keySet());
    for (var namespace : changed) {
      var members = pods.getOrDefault(namespace, Map.of());
      Predicate<PodSelector> affected =
          selector ->
              before.matchNamespace(selector.namespaces(), namespace)
                  != now.matchNamespace(selector.namespaces(), namespace);
      // A selector of one namespace can also have requirements on that namespace's labels.
      var subjects = new ArrayList<PodSelector>();
      policiesBySubject.forEachCandidate(
          namespace, null, (_, policy) -> subjects.add(policy.subject()));
      if (subjects.stream().anyMatch(affected)) {
        localPods.keySet().stream().filter(members::containsKey).forEach(stale::add);
      }
      sets.forEachCandidate(
          namespace,
          null,
          (name, set) -> {
            if (set instanceof PolicyNftSetDefinition.SelectedPods(var selector, _)
                && affected.test(selector)) {
              members.forEach((address, pod) -> {
                elements(name, set, before, address, pod, each -> record(each, -1));
                elements(name, set, now, address, pod, each -> record(each, 1));
              });
            }
          });
    }
    matcher = now;
  }

  /** Returns the old and new subjects of the changed policies whose pods need other chains. */
  private List<PodSelector> updatePolicies(Map<String, NetworkPolicy> now) {
    var subjects = new ArrayList<PodSelector>();
    for (var id : PersistentSortedMap.changedKeysBetween(policies, now)) {
      var before = policies.get(id);
      var after = now.get(id);
      if (before != null) {
        policiesBySubject.remove(before.subject(), id);
      }
      if (after != null) {
        policiesBySubject.put(after.subject(), id, after);
        if (after.tier() == Tier.NAMESPACE) {
          chains.rebuild(after);
        }
      }
      if (before == null || after == null || !differOnlyInRules(before, after)) {
        Stream.concat(Stream.ofNullable(before), Stream.ofNullable(after))
            .forEach(policy -> subjects.add(policy.subject()));
      }
    }
    policies = now;
    return subjects;
  }

  /** Returns whether a change to a NetworkPolicy affects only the policy's own chains. */
  private boolean differOnlyInRules(NetworkPolicy before, NetworkPolicy after) {
    boolean keepsSubstitutions =
        substitutions.equals(PolicyNatAddressMap.NONE)
            || Objects.equals(
                before.rules().get(Direction.EGRESS), after.rules().get(Direction.EGRESS));
    boolean namespaced = before.tier() == Tier.NAMESPACE && after.tier() == Tier.NAMESPACE;
    boolean sameChains =
        before.rules().keySet().equals(after.rules().keySet())
            && before.rules().entrySet().stream()
                .allMatch(entry ->
                    entry.getValue().isEmpty()
                        == List.of().equals(after.rules().get(entry.getKey())));
    return keepsSubstitutions
        && namespaced
        && sameChains
        && before.subject().equals(after.subject());
  }

  /**
   * Recomputes the assignments of the stale addresses, and of the pods that a changed policy
   * selects or selected. Pods of one class that the changed policies select alike stay in one
   * class, so the other policies are matched against only one of these pods.
   */
  private void reassign(Set<IpAddress> stale, List<PodSelector> subjects) {
    var byId = new HashMap<String, SharedPodChains>();
    var byTransition = new HashMap<Map.Entry<String, List<TriStateMatch>>, SharedPodChains>();
    for (var address : subjects.isEmpty() ? Set.<IpAddress>of() : localPods.keySet()) {
      var before = assignments.get(address);
      if (before != null && !stale.contains(address)) {
        var pod = Objects.requireNonNull(localPods.get(address)).pod();
        var matches = subjects.stream().map(each -> matcher.match(each, pod)).toList();
        if (matches.stream().anyMatch(match -> match != TriStateMatch.NO)) {
          var transition = Map.entry(before.classId(), matches);
          assign(address, byTransition.computeIfAbsent(transition, _ -> classify(pod, byId)));
        }
      }
    }
    for (var address : stale) {
      var local = hasSnapshot ? localPods.get(address) : null;
      assign(address, local == null ? null : classify(local.pod(), byId));
    }
  }

  /** Returns the class of a pod, and builds its chains unless this update already has. */
  private SharedPodChains classify(PolicyPodAttributes pod, Map<String, SharedPodChains> built) {
    var selections = selections(pod);
    var parts = new ArrayList<String>();
    for (var each : selections) {
      parts.add(each.policy().id());
      parts.add(Boolean.toString(each.certain()));
    }
    return built.computeIfAbsent(
        PolicyNftSetDefinition.uniqueName("class", parts),
        id -> new SharedPodChains(id, build(pod, selections)));
  }

  /** Replaces the open port and the chains of an address. A null class removes them. */
  private void assign(IpAddress address, @Nullable SharedPodChains podClass) {
    var before = assignments.remove(address);
    if (before != null) {
      recordAssignments(before.resources(), -1);
    }
    var local = localPods.get(address);
    if (local != null && podClass != null) {
      var resources = new ArrayList<CompiledPolicyPart>();
      podClass
          .chains()
          .forEach((hook, chain) -> resources.add(new PodChainBinding(address, hook, chain)));
      resources.add(new AllowedBridgePort(local.hostInterface(), address, local.mac()));
      assignments.put(address, new PodAddressChainBinding(podClass.id(), List.copyOf(resources)));
      recordAssignments(resources, 1);
    }
  }

  private List<PolicyChainBuilder.SelectingPolicy> selections(PolicyPodAttributes pod) {
    var selections = new ArrayList<PolicyChainBuilder.SelectingPolicy>();
    policiesBySubject.forEachCandidate(
        pod.namespace(),
        pod.labels(),
        (_, policy) -> {
          var match = matcher.match(policy.subject(), pod);
          if (match != TriStateMatch.NO) {
            selections.add(
                new PolicyChainBuilder.SelectingPolicy(policy, match == TriStateMatch.YES));
          }
        });
    selections.sort(
        Comparator.comparing(PolicyChainBuilder.SelectingPolicy::policy, NetworkPolicy.ORDER));
    return selections;
  }

  private Map<Hook, String> build(
      PolicyPodAttributes pod, List<PolicyChainBuilder.SelectingPolicy> selections) {
    var byHook = new EnumMap<Hook, String>(Hook.class);
    for (var hook : Hook.values()) {
      var chain = chains.build(selections, hook);
      if (chain != null) {
        byHook.put(hook, chain);
      }
    }
    var evaluator =
        new PolicyEvaluator(
            selections.stream().map(PolicyChainBuilder.SelectingPolicy::policy).toList(), matcher);
    byHook.computeIfPresent(
        Hook.EGRESS, (_, chain) -> chains.prepend(substitutions.rules(evaluator, pod), chain));
    return byHook;
  }

  private void recordAssignments(List<CompiledPolicyPart> resources, int sign) {
    for (var resource : resources) {
      record(resource, sign);
      if (resource instanceof PodChainBinding assignment) {
        chains.reference(assignment.chain(), sign);
      }
    }
  }

  private void recordPod(IpAddress address, PolicyPodAttributes pod, int sign) {
    Consumer<CompiledPolicyPart> out = element -> record(element, sign);
    sets.forEachCandidate(
        pod.namespace(),
        pod.labels(),
        (name, set) -> elements(name, set, matcher, address, pod, out));
  }

  private void record(CompiledPolicyPart resource, int sign) {
    if (delta.merge(resource, sign, Integer::sum) == 0) {
      delta.remove(resource);
    }
  }

  private void allElements(
      String name, PolicyNftSetDefinition set, Consumer<CompiledPolicyPart> out) {
    if (set == PolicyNftSetDefinition.PolicyIndependentSet.POD_CIDRS) {
      networks.cidrs().forEach(cidr -> out.accept(new CidrElement(name, cidr)));
      return;
    }
    if (set == PolicyNftSetDefinition.PolicyIndependentSet.CLAIMED) {
      networks.nodeAddresses().forEach(each -> out.accept(new AddressElement(name, each)));
    }
    var only = PodMatcher.onlyNamespace(set.selector());
    int limit = only.isEmpty() ? Integer.MAX_VALUE : pods.getOrDefault(only, Map.of()).size();
    var candidates = podsByLabel.candidates(set.selector().pods(), limit);
    if (candidates != null) {
      for (var address : candidates) {
        var pod = Objects.requireNonNull(resolver.claimant(address));
        elements(name, set, matcher, address, pod, out);
      }
      return;
    }
    pods.forEach((namespace, members) -> {
      if (!(set instanceof PolicyNftSetDefinition.SelectedPods(var selector, _))
          || matcher.matchNamespace(selector.namespaces(), namespace) != TriStateMatch.NO) {
        members.forEach((address, pod) -> elements(name, set, matcher, address, pod, out));
      }
    });
  }

  /** Passes the elements that one pod address contributes to a set. */
  private void elements(
      String name,
      PolicyNftSetDefinition set,
      PodMatcher labels,
      IpAddress address,
      PolicyPodAttributes pod,
      Consumer<CompiledPolicyPart> out) {
    var ports = pod.ports();
    if (set instanceof PolicyNftSetDefinition.NamedPorts(var named, var localOnly)) {
      if (ports != null && (!localOnly || localPods.containsKey(address))) {
        for (int i = 0; i < ports.size(); i++) {
          var port = ports.get(i);
          if (port.name().equals(named.name())
              && (named.protocol() == null || named.protocol() == port.protocol())
              && ports.indexOf(port) == i) {
            out.accept(new NamedPortSetElement(name, address, port.protocol(), port.port()));
          }
        }
      }
      return;
    }
    boolean member;
    if (set instanceof PolicyNftSetDefinition.SelectedPods(var selector, var required)) {
      member = labels.match(selector, pod).compareTo(required) >= 0;
    } else if (set == PolicyNftSetDefinition.PolicyIndependentSet.CLAIMED) {
      member = networks.contains(address) && !networks.nodeAddresses().contains(address);
    } else {
      member = set == PolicyNftSetDefinition.PolicyIndependentSet.UNKNOWN_PORTS && ports == null;
    }
    if (member) {
      out.accept(new AddressElement(name, address));
    }
  }

  /** Adds created and deleted chains and sets to the current change. */
  private final class ChangeRecorder implements PolicyChainBuilder.ReferenceCountListener {
    @Override
    public void chainChanged(Chain chain, int sign) {
      record(chain, sign);
    }

    @Override
    public void setChanged(String name, PolicyNftSetDefinition set, int sign) {
      if (sign > 0) {
        sets.put(set.selector(), name, set);
      } else {
        sets.remove(set.selector(), name);
      }
      allElements(name, set, element -> record(element, sign));
    }
  }
}
