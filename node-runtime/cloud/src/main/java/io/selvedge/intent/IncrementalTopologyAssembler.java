// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.Connector;
import io.selvedge.intent.DeclaredManifestObject.OfCalicoBlock;
import io.selvedge.intent.DeclaredManifestObject.OfCommunity;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.DeclaredManifestObject.OfService;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent;
import io.selvedge.model.InvertedIndex;
import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Updates the nodes and Communities of an assembled intent. The {@link IntentAssembler} assembles
 * the changed objects together with the few objects that they refer to, and its results replace
 * those in the intent. An instance is valid until another kind of object changes. Not thread-safe.
 */
final class IncrementalTopologyAssembler {
  private final String source;
  private final OfFabric fabric;
  private final Set<String> connectorKeys;

  /** Whether the effective objects are the declared objects, except for the unsettled ones. */
  private final boolean isSourceComplete;

  /** The keys of the Nodes and Communities whose declared version is not in effect. */
  private final Set<String> unsettled = new HashSet<>();

  /** The Calico blocks, and the pod CIDRs that unsettled Nodes request. */
  private final List<Cidr> contestedCidrs = new ArrayList<>();

  private final Set<String> contestedUids = new HashSet<>();

  private final InvertedIndex<Cidr, DeclaredManifestObject> nodesByPodCidr =
      new InvertedIndex<>(node -> podCidrs(node));
  private final InvertedIndex<String, DeclaredManifestObject> nodesByUid =
      new InvertedIndex<>(node -> uid(node));
  private final InvertedIndex<IpAddress, DeclaredManifestObject> edgesByAddress =
      new InvertedIndex<>(node -> edgeAddresses(node));
  private final InvertedIndex<String, DeclaredManifestObject> communitiesByNode =
      new InvertedIndex<>(community -> memberKeys(community));
  private final InvertedIndex<IpAddress, DeclaredManifestObject> servicesByExternalAddress =
      new InvertedIndex<>(service -> externalAddresses(service));

  /** Continues from the declared and the accepted objects of a stable assembly. */
  IncrementalTopologyAssembler(
      String source,
      OfFabric fabric,
      IntentSourceReadResult.Snapshot read,
      LastGoodManifestObjects good) {
    this.source = source;
    this.fabric = fabric;
    this.connectorKeys =
        fabric.connectors().stream()
            .map(connector -> DeclaredManifestObject.key("Node", connector.node().value()))
            .collect(Collectors.toSet());
    this.isSourceComplete =
        read.ofKinds(List.of(IntentObjectKind.FABRIC)).equals(List.of(fabric))
            && read.rejections().stream()
                .noneMatch(each ->
                    each.key().isEmpty()
                        || each.restriction()
                            instanceof RestrictionsFromInvalidManifest.NodeDeleted);
    for (var kind : List.of(IntentObjectKind.NODE, IntentObjectKind.COMMUNITY)) {
      var declared = read.byTitle(kind);
      read.rejections().stream()
          .filter(each -> each.restriction() != null || !declared.containsKey(each.key()))
          .map(IntentSourceReadResult.Rejection::key)
          .filter(key -> key.startsWith(kind.keyPrefix()))
          .forEach(unsettled::add);
      declared.forEach((key, object) -> {
        if (!object.equals(good.get(key))) {
          unsettled.add(key);
          contestedCidrs.addAll(podCidrs(object));
          contestedUids.addAll(uid(object));
        }
      });
      good.ofKind(kind).keySet().stream()
          .filter(key -> !declared.containsKey(key))
          .forEach(unsettled::add);
    }
    for (var block : good.ofKinds(List.of(IntentObjectKind.BLOCK))) {
      contestedCidrs.add(((OfCalicoBlock) block).cidr().value());
    }
  }

  /**
   * Returns the result with updated nodes and Communities, or null if all objects must be assembled
   * again. The Services of the result are unchanged.
   *
   * @param changed the keys of the Nodes and Communities whose declarations have changed
   * @param good the objects of the result, with those declarations
   */
  IntentLoadResult.@Nullable Loaded update(
      List<String> changed, IntentLoadResult.Loaded result, LastGoodManifestObjects good) {
    var old = result.good();
    if (!isSourceComplete || !changed.stream().allMatch(key -> isLocal(key, old, good))) {
      return null;
    }
    var affected = affectedBy(changed, old, good);
    var keys = withReferences(affected, old, good);
    if (keys.stream().anyMatch(unsettled::contains)) {
      return null;
    }
    var last = subset(old, keys);
    var before = IntentAssembler.assembleSubset(source, last, last);
    var after = IntentAssembler.assembleSubset(source, subset(good, keys), last);
    if (before == null || after == null) {
      return null;
    }
    var errors = new TreeSet<>(result.errors());
    IncrementalIntentAssembler.replaceErrors(
        errors, new TreeSet<>(before.errors()), new TreeSet<>(after.errors()));
    return new IntentLoadResult.Loaded(
        replace(result.intent(), affected, after.intent()), List.copyOf(errors), good);
  }

  /** Returns whether a change conflicts with nothing and leaves the fabric's settings alone. */
  private boolean isLocal(String key, LastGoodManifestObjects old, LastGoodManifestObjects good) {
    var before = old.get(key);
    var now = good.get(key);
    if (!(before instanceof OfNode) && !(now instanceof OfNode)) {
      return true;
    }
    // The warning about a connector without an address depends on the number of nodes.
    boolean changesWarning =
        (before == null || now == null)
            && !fabric.connectors().stream().allMatch(Connector::isPublic);
    boolean hasSameSettings =
        before instanceof OfNode one
            && now instanceof OfNode other
            && one.settings().equals(other.settings());
    boolean changesConnector = !hasSameSettings && connectorKeys.contains(key);
    if (changesConnector || changesWarning || !cloudSettings(before).equals(cloudSettings(now))) {
      return false;
    }
    return !isContested(before)
        && !isContested(now)
        && !hasConflict(before, now, good.ofKind(IntentObjectKind.NODE))
        && !changesExternalAddress(before, now, good);
  }

  /** Returns the properties of a cloud node from which the fabric's settings are derived. */
  private List<Object> cloudSettings(@Nullable DeclaredManifestObject object) {
    return object instanceof OfNode node && !node.isEdge()
        ? List.of(
            node.node().roles(),
            podCidrs(node),
            node.node().cloudAccess().addresses(),
            node.node().publicAddresses(),
            node.hosts().toList(),
            node.node().publicPort())
        : List.of();
  }

  private boolean isContested(@Nullable DeclaredManifestObject node) {
    return uid(node).stream().anyMatch(contestedUids::contains)
        || podCidrs(node).stream().anyMatch(cidr -> cidr.overlapsAny(contestedCidrs));
  }

  /** Returns whether a new uid or pod CIDR of a node is also used by another node. */
  private boolean hasConflict(
      @Nullable DeclaredManifestObject before,
      @Nullable DeclaredManifestObject now,
      PersistentSortedMap<String, DeclaredManifestObject> nodes) {
    for (var uid : uid(now)) {
      if (!uid(before).contains(uid) && nodesByUid.keys(nodes, uid).size() > 1) {
        return true;
      }
    }
    for (var cidr : podCidrs(now)) {
      if (!podCidrs(before).contains(cidr)) {
        // If any CIDRs overlap, two of them are neighbours, and one of those is new.
        var all = nodesByPodCidr.terms(nodes);
        if (nodesByPodCidr.keys(nodes, cidr).size() > 1
            || Stream.of(all.lower(cidr), all.higher(cidr))
                .anyMatch(other -> other != null && other.overlaps(cidr))) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns whether a node gains or loses an address at which a Service is exposed. */
  private boolean changesExternalAddress(
      @Nullable DeclaredManifestObject before,
      @Nullable DeclaredManifestObject now,
      LastGoodManifestObjects good) {
    var earlier = allAddresses(before, good);
    var current = allAddresses(now, good);
    var services = good.ofKind(IntentObjectKind.SERVICE);
    return Stream.concat(earlier.stream(), current.stream())
        .filter(address -> earlier.contains(address) != current.contains(address))
        .anyMatch(address -> !servicesByExternalAddress.keys(services, address).isEmpty());
  }

  /** Returns the keys of the changed objects and of the objects whose results depend on them. */
  private Set<String> affectedBy(
      List<String> changed, LastGoodManifestObjects old, LastGoodManifestObjects good) {
    var affected = new HashSet<>(changed);
    var addresses = new HashSet<IpAddress>();
    for (var key : changed) {
      var before = old.get(key);
      var now = good.get(key);
      if (before == null || now == null) {
        affected.addAll(communitiesByNode.keys(good.ofKind(IntentObjectKind.COMMUNITY), key));
      }
      if (!edgeAddresses(before).equals(edgeAddresses(now))) {
        addresses.addAll(edgeAddresses(before));
        addresses.addAll(edgeAddresses(now));
      }
    }
    // An edge may use an address only while no other edge reports it.
    for (var version : List.of(old, good)) {
      for (var address : addresses) {
        var edges = edgesByAddress.keys(version.ofKind(IntentObjectKind.NODE), address);
        if (edges.size() == 1) {
          affected.addAll(edges);
        }
      }
    }
    return affected;
  }

  /** Returns the keys of all objects on which the results of the affected objects depend. */
  private Set<String> withReferences(
      Set<String> affected, LastGoodManifestObjects old, LastGoodManifestObjects good) {
    var keys = new HashSet<>(affected);
    var kinds = EnumSet.of(IntentObjectKind.FABRIC, IntentObjectKind.CLUSTER);
    keys.addAll(connectorKeys);
    for (var key : affected) {
      var now = good.get(key);
      keys.addAll(memberKeys(old.get(key)));
      keys.addAll(memberKeys(now));
      for (var address : edgeAddresses(now)) {
        edgesByAddress.keys(good.ofKind(IntentObjectKind.NODE), address).stream()
            .limit(2)
            .forEach(keys::add);
      }
      if (now instanceof OfNode node && !node.isEdge()) {
        kinds.addAll(List.of(IntentObjectKind.POOL, IntentObjectKind.BLOCK));
      }
    }
    kinds.forEach(kind -> keys.addAll(good.ofKind(kind).keySet()));
    return keys;
  }

  private static LastGoodManifestObjects subset(LastGoodManifestObjects all, Set<String> keys) {
    var objects = new TreeMap<String, DeclaredManifestObject>();
    keys.forEach(key -> objects.compute(key, (_, _) -> all.objects().get(key)));
    return new LastGoodManifestObjects(objects, all.hosts());
  }

  /** Returns an intent in which some nodes and Communities are those of another intent. */
  private static Intent replace(Intent intent, Set<String> keys, Intent other) {
    var nodes = PersistentSortedMap.copyOf(intent.nodes());
    var communities = PersistentSortedMap.copyOf(intent.communities());
    var clusterSet = intent.clusterSet();
    var labels = PersistentSortedMap.copyOf(intent.nodeLabels());
    for (var key : keys) {
      var name = key.substring(key.indexOf(' ') + 1);
      if (key.startsWith(IntentObjectKind.NODE.keyPrefix())) {
        nodes = nodes.with(name, other.nodes().get(name));
        labels = labels.with(name, other.nodeLabels().get(name));
      } else {
        communities = communities.with(name, other.communities().get(name));
        clusterSet = clusterSet.withCommunity(name, other.clusterSet().communities().get(name));
      }
    }
    return new Intent(
        intent.fabric(),
        nodes,
        communities,
        intent.services(),
        clusterSet,
        intent.policies(),
        labels,
        intent.revokeAfterOffline());
  }

  private List<Cidr> podCidrs(@Nullable DeclaredManifestObject object) {
    return object instanceof OfNode node
        ? node.podCidrsUnder(fabric.cni()).stream().map(ValueWithLocation::value).toList()
        : List.of();
  }

  private static List<String> uid(@Nullable DeclaredManifestObject object) {
    return object instanceof OfNode node && !node.node().uid().isEmpty()
        ? List.of(node.node().uid())
        : List.of();
  }

  private static Set<IpAddress> edgeAddresses(@Nullable DeclaredManifestObject object) {
    return object instanceof OfNode node && node.isEdge()
        ? node.node().cloudAccess().addresses()
        : Set.of();
  }

  private static Set<IpAddress> allAddresses(
      @Nullable DeclaredManifestObject object, LastGoodManifestObjects good) {
    var addresses = new HashSet<IpAddress>();
    if (object instanceof OfNode node) {
      addresses.addAll(node.node().cloudAccess().addresses());
      addresses.addAll(node.node().publicAddresses());
      node.hosts().forEach(host -> addresses.addAll(good.hosts().getOrDefault(host, List.of())));
    }
    return addresses;
  }

  /** Returns the keys of the Nodes that the members may name, with or without a cluster name. */
  private static List<String> memberKeys(@Nullable DeclaredManifestObject object) {
    return object instanceof OfCommunity community
        ? community.members().stream()
            .map(ValueWithLocation::value)
            .flatMap(member -> Stream.of(member, member.substring(member.indexOf('.') + 1)))
            .map(name -> DeclaredManifestObject.key("Node", name))
            .toList()
        : List.of();
  }

  private static List<IpAddress> externalAddresses(DeclaredManifestObject object) {
    var exposure = ((OfService) object).spec().exposure();
    return ImmutableCopies.concat(exposure.externalIps(), exposure.loadBalancerIps());
  }
}
