// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.dryrun.DryRunResult.ChangeKind;
import io.selvedge.dryrun.PolicyDiff.ConnectionChange;
import io.selvedge.dryrun.PolicyEquivalentPodGrouper.Group;
import io.selvedge.explain.PolicyVerdictFormatter;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PodIdentity.NamedPort;
import io.selvedge.model.PolicyIntent;
import io.selvedge.plan.policy.NetworkPolicyVerdict;
import io.selvedge.plan.policy.PolicyEvaluatedFlow;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.End;
import io.selvedge.plan.policy.PolicyEvaluator;
import io.selvedge.plan.policy.PolicyPodAttributes;
import io.selvedge.plan.policy.PolicyPortEquivalenceClass;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes which connections a change to network policies or labels would block or newly allow.
 * Compares only the pairs of groups that the change affects and that Communities allow after the
 * change. Each instance can be used only once.
 */
final class PolicyDiffCalculator {
  /** The number of evaluated port ranges after which the comparison stops, in a few seconds. */
  static final int MAX_EVALUATIONS = 400_000;

  private static final int MAX_NAMED_GROUPS = 5;

  private final PolicyIntent before;
  private final PolicyIntent after;
  private final Map<String, NodeGrant> grants = new TreeMap<>();
  private final Map<String, BitSet> reachableNodes = new HashMap<>();
  private final Map<String, Integer> nodeIndexes = new HashMap<>();
  private final Map<ConnectionEffect, Map<String, List<String>>> clientsByServer =
      new LinkedHashMap<>();
  private int evaluations;

  /** A pod before or after the change, with the policies that select it in one direction. */
  private record PodWithPolicies(
      @Nullable PolicyPodAttributes pod, List<NetworkPolicy> policies, PolicyEvaluator evaluator) {}

  /** The selections of a group in one direction. */
  private record PoliciesBeforeAndAfter(
      PodWithPolicies before, PodWithPolicies after, boolean changed) {}

  /**
   * A group with everything that its comparisons need.
   *
   * @param relabelled whether the group may match other peers or named ports after the change
   */
  private record ComparedGroup(
      Group group,
      PoliciesBeforeAndAfter egress,
      PoliciesBeforeAndAfter ingress,
      boolean relabelled,
      BitSet nodes,
      BitSet reachable) {}

  private record ConnectionEffect(ChangeKind action, String ports, String reason) {}

  private PolicyDiffCalculator(PolicyIntent before, PolicyIntent after, TrustedFabricView view) {
    this.before = before;
    this.after = after;
    view.grants().values().forEach(each -> grants.put(each.payload().name(), each.payload()));
    grants.keySet().forEach(node -> nodeIndexes.put(node, nodeIndexes.size()));
  }

  /**
   * Compares the current policies with those of the proposed intent.
   *
   * @param view the records after the change
   * @param limit the number of evaluations after which the result is returned as incomplete
   */
  static PolicyDiff compare(
      PolicyIntent current, Intent proposed, TrustedFabricView view, int limit) {
    var after = proposed.policies();
    return current.equals(after) || (current.policies().isEmpty() && after.policies().isEmpty())
        ? PolicyDiff.NONE
        : new PolicyDiffCalculator(current, after, view).compare(proposed, limit);
  }

  private PolicyDiff compare(Intent proposed, int limit) {
    var grouper = new PolicyEquivalentPodGrouper(before, proposed, grants);
    var pods = grouper.podGroups();
    var old = evaluators(before, after);
    var current = evaluators(after, before);
    var members =
        Stream.of(pods, grouper.undeclaredGroups(pods), grouper.addressGroups())
            .flatMap(List::stream)
            .map(group -> member(group, old, current))
            .toList();
    boolean complete = true;
    for (var server : members) {
      for (var client : members) {
        if (isAffected(client, server)) {
          complete &= evaluations < limit;
          if (complete) {
            compare(client, server);
          }
        }
      }
    }
    var changes = new ArrayList<ConnectionChange>();
    clientsByServer.forEach((effect, byServer) -> {
      var servers = new LinkedHashMap<List<String>, List<String>>();
      byServer.forEach((server, clients) ->
          servers.computeIfAbsent(clients, _ -> new ArrayList<>()).add(server));
      servers.forEach((clients, names) ->
          changes.add(
              new ConnectionChange(
                  effect.action(), clients, names, effect.ports(), effect.reason())));
    });
    changes.sort(Comparator.comparing(change -> change.action() != ChangeKind.REMOVE));
    return new PolicyDiff(changes, notes(members, old, current, complete), complete);
  }

  /**
   * Returns the evaluator for the pods of each CNI plugin. The switch does not affect Calico, and a
   * disabled intent lists no policies, so Calico then has the policies of the other intent.
   */
  private static Map<Cni, PolicyEvaluator> evaluators(PolicyIntent intent, PolicyIntent other) {
    return Map.of(
        Cni.SELVEDGE, PolicyEvaluator.of(intent),
        Cni.CALICO, PolicyEvaluator.of(intent.enabled() ? intent : other),
        Cni.FLANNEL, PolicyEvaluator.of(PolicyIntent.DISABLED));
  }

  private ComparedGroup member(
      Group group, Map<Cni, PolicyEvaluator> old, Map<Cni, PolicyEvaluator> current) {
    var nodes = new BitSet();
    var reachable = new BitSet();
    for (var node : group.nodes()) {
      nodes.set(Objects.requireNonNull(nodeIndexes.get(node)));
      reachable.or(reachableNodes.computeIfAbsent(node, this::reachableFrom));
    }
    var namespace = group.after() == null ? "" : group.after().namespace();
    return new ComparedGroup(
        group,
        side(group, group.cni(), Direction.EGRESS, old, current),
        side(group, group.cni(), Direction.INGRESS, old, current),
        !Objects.equals(group.before(), group.after())
            || !Objects.equals(
                before.namespaces().get(namespace), after.namespaces().get(namespace)),
        nodes,
        reachable);
  }

  private static PoliciesBeforeAndAfter side(
      Group group,
      Cni cni,
      Direction direction,
      Map<Cni, PolicyEvaluator> old,
      Map<Cni, PolicyEvaluator> current) {
    var first = selection(group.before(), direction, Objects.requireNonNull(old.get(cni)));
    var second = selection(group.after(), direction, Objects.requireNonNull(current.get(cni)));
    return new PoliciesBeforeAndAfter(first, second, !first.policies().equals(second.policies()));
  }

  private static PodWithPolicies selection(
      @Nullable PolicyPodAttributes pod, Direction direction, PolicyEvaluator all) {
    if (pod == null) {
      return new PodWithPolicies(null, List.of(), all);
    }
    var evaluator = all.restrictedTo(pod, direction);
    return new PodWithPolicies(pod, evaluator.selecting(pod, direction), evaluator);
  }

  private BitSet reachableFrom(String node) {
    var own = Objects.requireNonNull(grants.get(node));
    var reachable = new BitSet();
    int index = 0;
    for (var other : grants.values()) {
      reachable.set(index++, own.mayReach(other));
    }
    return reachable;
  }

  @SuppressWarnings("ReferenceEquality") // each group has one instance
  private static boolean isAffected(ComparedGroup client, ComparedGroup server) {
    boolean changed =
        client.egress().changed()
            || server.ingress().changed()
            || client.relabelled()
            || server.relabelled();
    boolean samePod = client == server && client.group().single();
    boolean unplaced = client.nodes().isEmpty() || server.nodes().isEmpty();
    return changed && !samePod && (unplaced || client.reachable().intersects(server.nodes()));
  }

  private void compare(ComparedGroup client, ComparedGroup server) {
    var policies = new ArrayList<NetworkPolicy>();
    var ports = new ArrayList<NamedPort>();
    for (var side : List.of(client.egress(), server.ingress())) {
      policies.addAll(side.before().policies());
      policies.addAll(side.after().policies());
    }
    for (var selection : List.of(server.ingress().before(), server.ingress().after())) {
      var pod = selection.pod();
      if (pod != null && pod.ports() != null) {
        ports.addAll(pod.ports());
      }
    }
    var spans = PolicyPortEquivalenceClass.split(policies, ports);
    var byFamily = new TreeMap<String, List<ConnectionEffect>>();
    for (var source : client.group().addresses()) {
      for (var destination : server.group().addresses()) {
        if (source.hasFamilyOf(destination)) {
          byFamily.put(
              source.isV6() ? "IPv6" : "IPv4", effects(client, source, server, destination, spans));
        }
      }
    }
    boolean differs = byFamily.values().stream().distinct().count() > 1;
    byFamily.forEach((family, effects) -> {
      if (differs || family.equals(byFamily.firstKey())) {
        for (var effect : effects) {
          var key =
              differs
                  ? new ConnectionEffect(
                      effect.action(), effect.ports() + " over " + family, effect.reason())
                  : effect;
          clientsByServer
              .computeIfAbsent(key, _ -> new LinkedHashMap<>())
              .computeIfAbsent(server.group().name(), _ -> new ArrayList<>())
              .add(client.group().name());
        }
      }
    });
  }

  private List<ConnectionEffect> effects(
      ComparedGroup client,
      IpAddress source,
      ComparedGroup server,
      IpAddress destination,
      List<PolicyPortEquivalenceClass> spans) {
    var changed = new LinkedHashMap<ConnectionEffect, List<PolicyPortEquivalenceClass>>();
    for (var span : spans) {
      evaluations++;
      var old =
          decide(client.egress().before(), source, server.ingress().before(), destination, span);
      var current =
          decide(client.egress().after(), source, server.ingress().after(), destination, span);
      boolean allowed = allows(current);
      if (allows(old) != allowed) {
        // The reason comes from the first direction that denies, before or after the
        // change.
        int index = (allowed ? old : current).getFirst().allowed() ? 1 : 0;
        var reason =
            PolicyVerdictFormatter.reason(
                current.get(index),
                index == 0 ? Direction.EGRESS : Direction.INGRESS,
                index == 0 ? "the client" : "the server");
        changed
            .computeIfAbsent(
                new ConnectionEffect(allowed ? ChangeKind.ADD : ChangeKind.REMOVE, "", reason),
                _ -> new ArrayList<>())
            .add(span);
      }
    }
    var effects = new ArrayList<ConnectionEffect>();
    changed.forEach((effect, ports) ->
        effects.add(
            new ConnectionEffect(
                effect.action(),
                PolicyPortEquivalenceClass.describe(ports, spans),
                effect.reason())));
    return effects;
  }

  /** Returns the egress decision and the ingress decision. */
  private static List<NetworkPolicyVerdict> decide(
      PodWithPolicies client,
      IpAddress source,
      PodWithPolicies server,
      IpAddress destination,
      PolicyPortEquivalenceClass span) {
    var connection =
        new PolicyEvaluatedFlow(
            new End(client.pod(), source),
            new End(server.pod(), destination),
            span.protocol(),
            span.first());
    return List.of(
        client.evaluator().evaluate(connection, Direction.EGRESS),
        server.evaluator().evaluate(connection, Direction.INGRESS));
  }

  private static boolean allows(List<NetworkPolicyVerdict> decisions) {
    return decisions.getFirst().allowed() && decisions.getLast().allowed();
  }

  /** Returns a note for each new or changed policy that selects no pod. */
  private List<String> idlePolicies(List<ComparedGroup> members, PolicyEvaluator evaluator) {
    var idle = new TreeMap<>(after.policies());
    idle.values().removeIf(policy -> policy.equals(before.policies().get(policy.id())));
    for (var member : members) {
      var pod = member.group().after();
      if (pod != null && !idle.isEmpty()) {
        for (var direction : Direction.values()) {
          evaluator.selecting(pod, direction).forEach(each -> idle.remove(each.id()));
        }
      }
    }
    return idle.values().stream()
        .limit(MAX_NAMED_GROUPS)
        .map(policy ->
            "%s applies to no existing pod: check its namespace and its selector"
                .formatted(policy.title()))
        .toList();
  }

  private List<String> notes(
      List<ComparedGroup> members,
      Map<Cni, PolicyEvaluator> old,
      Map<Cni, PolicyEvaluator> current,
      boolean complete) {
    var notes = new ArrayList<String>();
    if (!complete) {
      notes.add(
          "the change affects too many groups of pods, so the list of connections is"
              + " incomplete: preview fewer policies at a time");
    }
    if (!after.enabled()) {
      notes.add("network policies are disabled in the Fabric, so Selvedge enforces none");
    }
    if (after.enabled() && after.listsAllPods()) {
      notes.addAll(idlePolicies(members, Objects.requireNonNull(current.get(Cni.CALICO))));
    }
    for (var cni : List.of(Cni.FLANNEL, Cni.CALICO)) {
      // Calico's evaluators show which policies select a pod, even if they are not enforced.
      var selected =
          members.stream()
              .map(ComparedGroup::group)
              .filter(group -> group.cni() == cni)
              .filter(group ->
                  Stream.of(Direction.values())
                      .anyMatch(each -> side(group, Cni.CALICO, each, old, current).changed()))
              .map(Group::name)
              .toList();
      if (!selected.isEmpty()) {
        notes.add(
            "%s: %s%s"
                .formatted(
                    cni == Cni.FLANNEL
                        ? "the change is not enforced on these cloud pods, because they use Flannel"
                        : "Calico, not Selvedge, enforces the change on these cloud pods",
                    selected.stream().limit(MAX_NAMED_GROUPS).collect(Collectors.joining("; ")),
                    selected.size() > MAX_NAMED_GROUPS ? "; and others" : ""));
      }
    }
    if (clientsByServer.values().stream()
        .flatMap(byServer -> byServer.values().stream())
        .flatMap(List::stream)
        .anyMatch(name -> name.endsWith("(undeclared)"))) {
      notes.add(
          "no Pod manifest declares the pods that are marked as undeclared: other nodes do"
              + " not know their labels, so no pod selector allows them there");
    }
    return notes;
  }
}
