// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import io.selvedge.plan.policy.PolicyPodAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Divides all pods and addresses into groups that no network policy distinguishes, before or after
 * a change. One member then represents each group. Each instance can be used only once.
 */
final class PolicyEquivalentPodGrouper {
  private static final List<Cidr> EVERYWHERE = List.of(Cidr.parse("0.0.0.0/0"), Cidr.parse("::/0"));

  private final PolicyIntent before;
  private final PolicyIntent after;
  private final SortedSet<Cidr> clusterCidrs;
  private final CloudPodNetworkSettings cloud;
  private final Map<String, NodeGrant> grants;
  private final Set<LabelSelector> selectors = new LinkedHashSet<>();
  private final Set<String> labelKeys = new HashSet<>();
  private final SortedSet<Cidr> cidrs = new TreeSet<>();
  private final Map<Map<String, String>, BitSet> matchesByLabels = new HashMap<>();

  /**
   * Pods or addresses that the policies treat alike.
   *
   * @param before the representative pod before the change; null for addresses outside the cluster
   * @param addresses one representative address for each IP family
   * @param nodes the nodes of the pods; empty if they are unknown
   * @param cni the CNI plugin that attaches the pods
   * @param single whether the group is one pod, which has no connections within the group
   */
  record Group(
      String name,
      @Nullable PolicyPodAttributes before,
      @Nullable PolicyPodAttributes after,
      List<IpAddress> addresses,
      Set<String> nodes,
      CloudPodNetworkSettings.Cni cni,
      boolean single) {
    /** Adds the representative pod to the name, to distinguish groups with the same labels. */
    Group withExample() {
      var example = name + " such as " + Objects.requireNonNull(after).name();
      return new Group(example, before, after, addresses, nodes, cni, single);
    }
  }

  private record PodOnNode(String node, PodIdentity pod) {}

  PolicyEquivalentPodGrouper(PolicyIntent before, Intent proposed, Map<String, NodeGrant> grants) {
    this.before = before;
    this.after = proposed.policies();
    this.clusterCidrs = proposed.fabric().clusterCidrs();
    this.cloud = proposed.fabric().cloud();
    this.grants = grants;
    for (var policy : policies().toList()) {
      selectors(policy).forEach(selector -> selectors.add(selector.pods()));
      for (var peer : peers(policy).toList()) {
        if (peer instanceof Peer.CidrPeer(var cidr, var except)) {
          cidrs.add(cidr);
          cidrs.addAll(except);
        }
      }
    }
    selectors.forEach(
        selector -> selector.requirements().forEach(each -> labelKeys.add(each.key())));
  }

  /** Returns the groups of addresses outside the cluster. */
  List<Group> addressGroups() {
    var groups = new ArrayList<Group>();
    var remaining =
        EVERYWHERE.stream().flatMap(all -> Stream.ofNullable(representative(all))).toList();
    groups.add(addressGroup("other addresses", remaining));
    for (var cidr : cidrs) {
      var address = cidr.length() == 0 ? null : representative(cidr);
      if (address != null) {
        var name = subnets(cidr).isEmpty() ? cidr.toString() : "the rest of " + cidr;
        groups.add(addressGroup(name, List.of(address)));
      }
    }
    return groups;
  }

  /** Returns the groups of declared pods. */
  List<Group> podGroups() {
    var old = placed(before);
    var current = placed(after);
    var all = new TreeMap<>(old);
    all.putAll(current);
    var members = new LinkedHashMap<List<?>, List<Group>>();
    all.forEach((id, placed) -> {
      var pod = placed.pod();
      var first = PolicyPodAttributes.of(old.getOrDefault(id, placed).pod());
      var grant = grants.get(placed.node());
      var addresses =
          !pod.addresses().isEmpty()
              ? pod.addresses()
              : podAddresses(grant == null ? clusterCidrs : grant.podCidrs());
      // A node outside the fabric is a cloud node.
      var cni =
          grant == null || cloud.usesForeignCni(grant)
              ? cloud.cni()
              : CloudPodNetworkSettings.Cni.SELVEDGE;
      var key =
          Arrays.asList(
              pod.namespace(),
              matches(Objects.requireNonNull(first.labels())),
              first.ports(),
              matches(pod.labels()),
              pod.ports(),
              addresses.stream().map(this::networks).toList(),
              grant == null || isSelectedByLabel(pod) ? null : reach(grant),
              cni);
      members
          .computeIfAbsent(key, _ -> new ArrayList<>())
          .add(
              new Group(
                  id,
                  first,
                  PolicyPodAttributes.of(pod),
                  addresses,
                  grant == null ? Set.of() : Set.of(placed.node()),
                  cni,
                  true));
    });
    var groups = members.values().stream().map(this::merge).toList();
    var counts = groups.stream().collect(Collectors.groupingBy(Group::name, Collectors.counting()));
    return groups.stream()
        .map(group -> counts.getOrDefault(group.name(), 0L) > 1 ? group.withExample() : group)
        .toList();
  }

  /**
   * Returns groups for the pods that a manifest directory may not declare: one group without labels
   * for each namespace, and one group for each selector that matches no declared pod.
   */
  List<Group> undeclaredGroups(List<Group> declared) {
    if (before.listsAllPods() || after.listsAllPods()) {
      return List.of();
    }
    var namespaces = new TreeSet<>(after.namespaces().keySet());
    policies().map(NetworkPolicy::namespace).forEach(namespaces::add);
    var pods =
        declared.stream()
            .flatMap(group -> Stream.of(group.before(), group.after()))
            .filter(Objects::nonNull)
            .toList();
    pods.forEach(pod -> namespaces.add(pod.namespace()));
    namespaces.remove("");
    if (namespaces.isEmpty()) {
      namespaces.add("default");
    }
    var groups = new TreeMap<String, Group>();
    namespaces.forEach(namespace -> addUndeclared(namespace, Map.of(), groups));
    for (var selector :
        policies().flatMap(PolicyEquivalentPodGrouper::selectors).distinct().toList()) {
      var labels = new TreeMap<String, String>();
      for (var requirement : selector.pods().requirements()) {
        if (requirement.operator() == LabelSelector.Operator.EXISTS) {
          labels.putIfAbsent(requirement.key(), "*");
        } else if (requirement.operator() == LabelSelector.Operator.IN
            && !requirement.values().isEmpty()) {
          labels.put(requirement.key(), requirement.values().first());
        }
      }
      var matching =
          namespaces.stream()
              .filter(name -> selector.namespaces().matches(namespaceLabels(name)))
              .collect(Collectors.toCollection(TreeSet::new));
      if (!matching.isEmpty()
          && pods.stream()
              .noneMatch(pod ->
                  matching.contains(pod.namespace())
                      && selector.pods().matches(Objects.requireNonNull(pod.labels())))) {
        addUndeclared(matching.first(), labels, groups);
      }
    }
    return List.copyOf(groups.values());
  }

  private void addUndeclared(
      String namespace, Map<String, String> labels, Map<String, Group> groups) {
    var name = namespace + "/" + (labels.isEmpty() ? "(other pods)" : labels + " (undeclared)");
    var pod = new PolicyPodAttributes(namespace, name, labels, List.of());
    groups.put(
        name,
        new Group(
            name,
            pod,
            pod,
            podAddresses(clusterCidrs),
            Set.of(),
            CloudPodNetworkSettings.Cni.SELVEDGE,
            false));
  }

  private Map<String, String> namespaceLabels(String namespace) {
    var labels = new HashMap<>(after.namespaces().getOrDefault(namespace, new TreeMap<>()));
    labels.put(PodSelector.NAMESPACE_NAME_LABEL, namespace);
    return labels;
  }

  private Group merge(List<Group> members) {
    var first = members.getFirst();
    if (members.size() == 1) {
      return first;
    }
    var pod = Objects.requireNonNull(first.after());
    var common = new TreeMap<>(Objects.requireNonNull(pod.labels()));
    var nodes = new HashSet<String>();
    for (var member : members) {
      var labels = Objects.requireNonNull(Objects.requireNonNull(member.after()).labels());
      common.entrySet().retainAll(labels.entrySet());
      nodes.addAll(member.nodes());
    }
    common.keySet().retainAll(labelKeys);
    return new Group(
        common.isEmpty()
            ? "%s and %d more".formatted(first.name(), members.size() - 1)
            : "%s/%s (%d pods)".formatted(pod.namespace(), common, members.size()),
        first.before(),
        pod,
        first.addresses(),
        members.stream().anyMatch(each -> each.nodes().isEmpty()) ? Set.of() : nodes,
        first.cni(),
        false);
  }

  /**
   * Returns whether a policy selects a pod by its labels. Such pods form one group in all
   * Communities, because their labels name the group.
   */
  private boolean isSelectedByLabel(PodIdentity pod) {
    return !matches(pod.labels()).equals(matches(Map.of()));
  }

  /** Returns a key that is equal for nodes with the same access to other nodes. */
  private static List<?> reach(NodeGrant grant) {
    return List.of(grant.isEdge(), grant.access().denied(), grant.communities());
  }

  /** Returns the pod selectors that match the labels, by their position. */
  private BitSet matches(Map<String, String> labels) {
    var relevant = new HashMap<>(labels);
    relevant.keySet().retainAll(labelKeys);
    return matchesByLabels.computeIfAbsent(
        relevant,
        _ -> {
          var matches = new BitSet();
          int index = 0;
          for (var selector : selectors) {
            matches.set(index++, selector.matches(relevant));
          }
          return matches;
        });
  }

  /** Returns the IP family of an address and the policies' CIDRs that contain the address. */
  private List<Cidr> networks(IpAddress address) {
    return Stream.concat(EVERYWHERE.stream(), cidrs.stream())
        .filter(cidr -> cidr.contains(address))
        .toList();
  }

  private List<Cidr> subnets(Cidr cidr) {
    return cidrs.stream().filter(each -> !each.equals(cidr) && cidr.contains(each)).toList();
  }

  /** Returns an address of a CIDR outside its listed subnets and the cluster, or null. */
  private @Nullable IpAddress representative(Cidr cidr) {
    return firstOutside(cidr, ImmutableCopies.concat(subnets(cidr), clusterCidrs));
  }

  private static @Nullable IpAddress firstOutside(Cidr cidr, List<Cidr> excluded) {
    var overlapping = excluded.stream().filter(cidr::overlaps).toList();
    if (overlapping.isEmpty()) {
      return cidr.base();
    }
    if (cidr.isWithin(overlapping)) {
      return null;
    }
    var lower = firstOutside(cidr.block(cidr.length() + 1, 0), overlapping);
    return lower != null ? lower : firstOutside(cidr.block(cidr.length() + 1, 1), overlapping);
  }

  private static Group addressGroup(String name, List<IpAddress> addresses) {
    return new Group(
        name, null, null, addresses, Set.of(), CloudPodNetworkSettings.Cni.SELVEDGE, false);
  }

  /** Returns one address for each IP family of the pod CIDRs. */
  private static List<IpAddress> podAddresses(Collection<Cidr> podCidrs) {
    return EVERYWHERE.stream()
        .flatMap(family -> Cidr.gatewayFor(family.base(), podCidrs).stream())
        .toList();
  }

  private static Map<String, PodOnNode> placed(PolicyIntent intent) {
    var pods = new HashMap<String, PodOnNode>();
    intent
        .podsByNode()
        .forEach(
            (node, listed) -> listed.forEach((id, pod) -> pods.put(id, new PodOnNode(node, pod))));
    return pods;
  }

  private Stream<NetworkPolicy> policies() {
    return Stream.concat(before.policies().values().stream(), after.policies().values().stream());
  }

  private static Stream<Peer> peers(NetworkPolicy policy) {
    return policy.rules().values().stream()
        .flatMap(List::stream)
        .flatMap(rule -> rule.peers().stream());
  }

  private static Stream<PodSelector> selectors(NetworkPolicy policy) {
    return Stream.concat(
        Stream.of(policy.subject()),
        peers(policy)
            .filter(Peer.PodSelectorPeer.class::isInstance)
            .map(peer -> ((Peer.PodSelectorPeer) peer).selector()));
  }
}
