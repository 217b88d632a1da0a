// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodePods;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.service.RunningPod;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines which pod has which address.
 *
 * <ul>
 *   <li>A local attachment takes precedence over every record.
 *   <li>Another node can assign only addresses of its own pod CIDRs, and only to pods that the
 *       authority lists on that node.
 *   <li>A cloud pod cannot have an address in the CIDRs of a node whose pods Selvedge attaches. Any
 *       other address in those CIDRs is an unknown pod, except the node's gateway and probe
 *       address.
 *   <li>An address that several pods claim is an unknown pod, unless policies cannot distinguish
 *       those pods.
 * </ul>
 *
 * <p>An update processes only the records that changed. Not thread-safe.
 */
public final class PodByAddressResolver {
  /**
   * The number of addresses that are read from a node's own report. It limits the work and the set
   * elements that a stolen edge can cause. Further addresses are unknown pods.
   */
  static final int MAX_REPORTED_ADDRESSES = 2_048;

  private final Map<IpAddress, List<PolicyPodAttributes>> nodeClaims = new HashMap<>();
  private final Map<IpAddress, List<PolicyPodAttributes>> cloudClaims = new HashMap<>();
  private final Map<IpAddress, PolicyPodAttributes> resolved = new HashMap<>();
  private final Map<RecordSubjectId, NodeRecords> nodes = new HashMap<>();
  private PersistentSortedMap<RecordSubjectId, PolicyCompilerInputs.NodeCidrs> grants =
      PersistentSortedMap.empty();
  private Map<RecordSubjectId, NodePods> nodePods = Map.of();
  private Map<RecordSubjectId, PodAddresses> podAddresses = Map.of();
  private Map<String, PodIdentity> cloudPods = Map.of();
  private Map<IpAddress, LocalPod> localPods = Map.of();
  private LocalRecords localRecords = new LocalRecords(null, List.of(), List.of());
  private PodNetworks networks = PodNetworks.NONE;

  /** A pod address on this node, with the bridge port that may use it. */
  record LocalPod(String hostInterface, Bytes mac, PolicyPodAttributes pod) {}

  /**
   * The networks of the nodes whose pods Selvedge attaches.
   *
   * @param cidrs their pod CIDRs, without overlaps
   * @param nodeAddresses the addresses in those CIDRs that the nodes use themselves
   */
  record PodNetworks(NavigableSet<Cidr> cidrs, Set<IpAddress> nodeAddresses) {
    static final PodNetworks NONE = new PodNetworks(Collections.emptyNavigableSet(), Set.of());

    boolean contains(IpAddress address) {
      return address.asCidr().overlapIn(cidrs) != null;
    }
  }

  private record NodeRecords(
      SortedSet<Cidr> cidrs, @Nullable NodePods pods, @Nullable PodAddresses addresses) {}

  private record LocalRecords(
      @Nullable NodePods pods, List<PodBridgeAttachment> attachments, List<RunningPod> running) {}

  /** Returns a resolver for the given state. */
  public static PodByAddressResolver of(PolicyCompilerInputs inputs) {
    var resolver = new PodByAddressResolver();
    resolver.update(inputs);
    return resolver;
  }

  /** Returns the pod that a node's list has for an attachment, or null if it has none. */
  public static @Nullable PodIdentity listed(
      @Nullable NodePods pods, PodBridgeAttachment attachment) {
    return listed(pods, attachment.id(), attachment.uid());
  }

  private static @Nullable PodIdentity listed(@Nullable NodePods pods, String id, String uid) {
    var pod = pods == null ? null : pods.pods().get(id);
    return pod != null && (uid.isEmpty() || pod.uid().isEmpty() || uid.equals(pod.uid()))
        ? pod
        : null;
  }

  /** Returns the end of a connection that has an address. */
  public PolicyEvaluatedFlow.End end(IpAddress address) {
    var pod = resolved.get(address);
    boolean unknown =
        pod == null && networks.contains(address) && !networks.nodeAddresses().contains(address);
    return new PolicyEvaluatedFlow.End(unknown ? PolicyPodAttributes.UNKNOWN : pod, address);
  }

  /** Returns the addresses of the pod {@code namespace/name} in order, by a linear search. */
  public List<IpAddress> addressesOf(String pod) {
    return resolved.entrySet().stream()
        .filter(entry -> entry.getValue().id().equals(pod))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Returns the pod that a record or an attachment places at an address, or null. */
  @Nullable PolicyPodAttributes claimant(IpAddress address) {
    return resolved.get(address);
  }

  Map<IpAddress, LocalPod> localPods() {
    return localPods;
  }

  PodNetworks networks() {
    return networks;
  }

  /** Applies a new state, and returns the previous claimant of each address that changed. */
  Map<IpAddress, @Nullable PolicyPodAttributes> update(PolicyCompilerInputs inputs) {
    var touched = new HashSet<IpAddress>();
    updateNodes(inputs, touched);

    var snapshot = inputs.policies().snapshot();
    var cloudNow = snapshot == null ? Map.<String, PodIdentity>of() : snapshot.cloudPods();
    for (var id : PersistentSortedMap.changedKeysBetween(cloudPods, cloudNow)) {
      claimCloudPod(cloudPods.get(id), false, touched);
      claimCloudPod(cloudNow.get(id), true, touched);
    }
    cloudPods = cloudNow;

    var own = inputs.policies().nodePods().get(inputs.self());
    var recordsNow = new LocalRecords(own, inputs.attachments(), inputs.runningPods());
    if (!recordsNow.equals(localRecords)) {
      var localNow = resolveLocalPods(recordsNow);
      touched.addAll(PersistentSortedMap.changedKeysBetween(localPods, localNow));
      localPods = localNow;
      localRecords = recordsNow;
    }

    var previous = new HashMap<IpAddress, @Nullable PolicyPodAttributes>();
    for (var address : touched) {
      var pod = resolve(address);
      var before = pod == null ? resolved.remove(address) : resolved.put(address, pod);
      if (!Objects.equals(before, pod)) {
        previous.put(address, before);
      }
    }
    return previous;
  }

  private void updateNodes(PolicyCompilerInputs inputs, Set<IpAddress> touched) {
    var grantsNow = PersistentSortedMap.copyOf(inputs.nodes());
    var changed = new HashSet<>(grantsNow.changedKeys(grants));
    changed.addAll(PersistentSortedMap.changedKeysBetween(nodePods, inputs.policies().nodePods()));
    changed.addAll(
        PersistentSortedMap.changedKeysBetween(podAddresses, inputs.policies().podAddresses()));
    grants = grantsNow;
    nodePods = inputs.policies().nodePods();
    podAddresses = inputs.policies().podAddresses();
    boolean cidrsChanged = false;
    for (var node : changed) {
      var after = recordsOf(node, inputs.self());
      var before = after == null ? nodes.remove(node) : nodes.put(node, after);
      if (!Objects.equals(before, after)) {
        cidrsChanged |= before == null || after == null || !before.cidrs().equals(after.cidrs());
        claimNodePods(before, false, touched);
        claimNodePods(after, true, touched);
      }
    }
    if (cidrsChanged) {
      var cidrs = nodes.values().stream().flatMap(node -> node.cidrs().stream()).toList();
      var nodeAddresses = new HashSet<IpAddress>();
      for (var cidr : cidrs) {
        nodeAddresses.add(cidr.gateway());
        Stream.ofNullable(cidr.probeAddress()).forEach(nodeAddresses::add);
      }
      networks = new PodNetworks(new TreeSet<>(Cidr.merged(cidrs)), nodeAddresses);
      touched.addAll(cloudClaims.keySet());
      touched.addAll(nodeClaims.keySet());
    }
  }

  /** Returns the records of a node, or null if Selvedge does not attach its pods. */
  private @Nullable NodeRecords recordsOf(RecordSubjectId node, RecordSubjectId self) {
    var grant = grants.get(node);
    var pods = nodePods.get(node);
    if (grant != null && node.equals(self)) {
      return new NodeRecords(grant.podCidrs(), null, null);
    }
    return grant != null && (grant.edge() || pods != null)
        ? new NodeRecords(grant.podCidrs(), pods, podAddresses.get(node))
        : null;
  }

  private void claimNodePods(@Nullable NodeRecords node, boolean add, Set<IpAddress> touched) {
    if (node == null) {
      return;
    }
    BiConsumer<PolicyPodAttributes, List<IpAddress>> claim =
        (pod, addresses) -> {
          for (var address : addresses) {
            if (address.isWithin(node.cidrs())) {
              claim(nodeClaims, address, pod, add);
              touched.add(address);
            }
          }
        };
    var pods = node.pods();
    var reported = node.addresses();
    if (reported != null) {
      int count = 0;
      for (var entry : reported.entries()) {
        count += entry.addresses().size();
        if (count > MAX_REPORTED_ADDRESSES) {
          break;
        }
        var pod = listed(pods, entry.pod(), entry.uid());
        claim.accept(
            pod == null ? PolicyPodAttributes.UNKNOWN : PolicyPodAttributes.of(pod),
            entry.addresses());
      }
    } else if (pods != null) {
      pods.pods()
          .values()
          .forEach(pod -> claim.accept(PolicyPodAttributes.of(pod), pod.addresses()));
    }
  }

  private void claimCloudPod(@Nullable PodIdentity identity, boolean add, Set<IpAddress> touched) {
    if (identity != null) {
      var pod = PolicyPodAttributes.of(identity);
      identity.addresses().forEach(address -> claim(cloudClaims, address, pod, add));
      touched.addAll(identity.addresses());
    }
  }

  private static void claim(
      Map<IpAddress, List<PolicyPodAttributes>> claims,
      IpAddress address,
      PolicyPodAttributes pod,
      boolean add) {
    var claimants = new ArrayList<>(claims.getOrDefault(address, List.of()));
    if (add) {
      claimants.add(pod);
    } else {
      claimants.remove(pod);
    }
    if (claimants.isEmpty()) {
      claims.remove(address);
    } else {
      claims.put(address, List.copyOf(claimants));
    }
  }

  private @Nullable PolicyPodAttributes resolve(IpAddress address) {
    var local = localPods.get(address);
    if (local != null) {
      return local.pod();
    }
    var claimants = (networks.contains(address) ? nodeClaims : cloudClaims).get(address);
    if (claimants == null || networks.nodeAddresses().contains(address)) {
      return null;
    }
    var first = Collections.min(claimants, Comparator.comparing(PolicyPodAttributes::name));
    for (var pod : claimants) {
      if (!pod.namespace().equals(first.namespace())
          || !Objects.equals(pod.labels(), first.labels())
          || !Objects.equals(pod.ports(), first.ports())) {
        return PolicyPodAttributes.UNKNOWN;
      }
    }
    return first;
  }

  private static Map<IpAddress, LocalPod> resolveLocalPods(LocalRecords records) {
    var local = new HashMap<IpAddress, LocalPod>();
    for (var attachment : records.attachments()) {
      var pod = identify(attachment, records.pods(), records.running());
      for (var address : attachment.addresses()) {
        local.put(address, new LocalPod(attachment.hostInterface(), attachment.mac(), pod));
      }
    }
    return local;
  }

  private static PolicyPodAttributes identify(
      PodBridgeAttachment attachment, @Nullable NodePods pods, List<RunningPod> runningPods) {
    var listed = listed(pods, attachment);
    if (listed != null) {
      return PolicyPodAttributes.of(listed);
    }
    boolean anonymous = attachment.name().isEmpty();
    for (var running : runningPods) {
      // The address distinguishes the pod from an earlier pod with the same name.
      if ((anonymous
              || (running.name().equals(attachment.name())
                  && running.namespace().equals(attachment.namespace())))
          && !Collections.disjoint(running.addresses(), attachment.addresses())) {
        listed = anonymous ? listed(pods, running.id(), attachment.uid()) : null;
        // A source without labels, such as the CNI result cache, reports an empty map.
        var labels = running.labels().isEmpty() ? null : running.labels();
        return listed != null
            ? PolicyPodAttributes.of(listed)
            : new PolicyPodAttributes(running.namespace(), running.name(), labels, null);
      }
    }
    return new PolicyPodAttributes(attachment.namespace(), attachment.name(), null, null);
  }
}
