// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.InvertedIndex;
import io.selvedge.model.MemoizingCache;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores what was derived from the last desired state (intent), so that only the results for its
 * changed parts are computed again. The cache never affects a command. Not thread-safe.
 */
public final class IntentTranslationCache {
  final FabricInventoryDiffer inventory = new FabricInventoryDiffer();

  /** Finds the Communities that list a member, which is written as {@code cluster.node}. */
  final InvertedIndex<String, CommunityIntent> communitiesByMember =
      new InvertedIndex<>(CommunityIntent::members);

  final InvertedIndex<String, ServiceIntent> servicesByNode =
      new InvertedIndex<>(service -> service.podsByNode().keySet());

  private final InvertedIndex<String, ServiceIntent> wholeServicesByNode =
      new InvertedIndex<>(service -> service.podsByNode().keySet());

  private PersistentSortedMap<String, NodeIntent> splitNodes = PersistentSortedMap.empty();
  private final MemoizingCache<ServiceCacheKey, ServiceSpec> specs = new MemoizingCache<>();
  private PersistentSortedMap<String, ServiceIntent> services = PersistentSortedMap.empty();
  private PersistentSortedMap<String, ServiceIntent> parts = PersistentSortedMap.empty();
  private GossipBackboneTunnelSelector backbone = new GossipBackboneTunnelSelector();
  private PersistentSortedMap<String, NodeIntent> nodes = PersistentSortedMap.empty();
  private PersistentSortedMap<String, NodeIntent> connectors = PersistentSortedMap.empty();
  private PersistentSortedMap<String, NodeIntent> authorities = PersistentSortedMap.empty();
  private @Nullable IntentDigest digest;

  /**
   * The cache key of a service spec: the service and the nodes that run its pods.
   *
   * @param nodes the ids of the nodes that run the pods, in order; an element is null for a node
   *     that is not in the fabric
   */
  private record ServiceCacheKey(ServiceIntent service, List<@Nullable RecordSubjectId> nodes) {}

  /**
   * Returns the service spec to publish, in which each pod's node name is replaced by the node's
   * id.
   *
   * @param present returns the id of a node by its name, or null if it is not in the fabric
   */
  ServiceSpec spec(
      String name, ServiceIntent service, Function<String, @Nullable RecordSubjectId> present) {
    var nodes = new ArrayList<@Nullable RecordSubjectId>();
    service.podsByNode().keySet().forEach(node -> nodes.add(present.apply(node)));
    return specs.get(
        name,
        new ServiceCacheKey(service, nodes),
        () -> {
          var pods = new ArrayList<ServiceSpec.Pod>();
          service
              .podsByNode()
              .forEach(
                  (node, own) -> own.forEach(pod -> pods.add(pod.withNode(present.apply(node)))));
          return service.spec().withPods(pods);
        });
  }

  /** Returns the services as they are published, with large services split into parts. */
  PersistentSortedMap<String, ServiceIntent> split(Intent intent) {
    var now = PersistentSortedMap.copyOf(intent.services());
    var next = parts;
    var changed = new TreeSet<>(now.changedKeys(services));
    var declared = PersistentSortedMap.copyOf(intent.nodes());
    for (var node : declared.changedKeys(splitNodes)) {
      if (isEdge(declared.get(node)) != isEdge(splitNodes.get(node))) {
        changed.addAll(wholeServicesByNode.keys(now, node));
      }
    }
    for (var id : changed) {
      var service = now.get(id);
      var own =
          service == null
              ? Map.<String, ServiceIntent>of()
              : ServiceRecordSplitter.split(id, service, node -> isEdge(declared.get(node)));
      var names = new HashSet<>(own.keySet());
      names.add(id);
      names.addAll(
          PersistentSortedMap.withPrefix(parts, ServiceRecordSplitter.partPrefix(id)).keySet());
      for (var name : names) {
        if (parts.containsKey(name) != own.containsKey(name)) {
          specs.remove(name);
        }
        next = next.withIfDifferent(name, own.get(name));
      }
    }
    services = now;
    splitNodes = declared;
    parts = next;
    return next;
  }

  private static boolean isEdge(@Nullable NodeIntent node) {
    return node != null && node.roles().contains(NodeRole.EDGE);
  }

  IntentDigest digest(FabricIntent fabric, IntentSnapshot intent) {
    digest = new IntentDigest(fabric, intent, digest);
    return digest;
  }

  /** Returns the backbone peers of each node, by node name. */
  PersistentSortedMap<String, SortedSet<String>> backbone(IntentSnapshot intent) {
    var selector = backbone;
    backbone =
        new GossipBackboneTunnelSelector(); // An update that fails leaves the selector unusable.
    var peers = selector.update(intent.nodes());
    backbone = selector;
    return withAuthorities(peers, intent);
  }

  /**
   * Adds the enrolled authority nodes that are not connectors to the peers of each other and of the
   * connectors. Their cluster then needs no connector, and edges find them in a connector's grant.
   */
  private PersistentSortedMap<String, SortedSet<String>> withAuthorities(
      PersistentSortedMap<String, SortedSet<String>> peers, IntentSnapshot intent) {
    for (var name : intent.nodes().changedKeys(nodes)) {
      var node = intent.nodes().get(name);
      boolean isConnector = node != null && node.roles().contains(NodeRole.CONNECTOR);
      connectors = connectors.with(name, isConnector ? node : null);
      authorities =
          authorities.with(
              name,
              node != null && !isConnector && node.roles().contains(NodeRole.CLOUD) ? node : null);
    }
    nodes = intent.nodes();
    var enrolled = authorities.keySet().stream().filter(intent.keys()::containsKey).toList();
    var all = peers;
    for (var name : Stream.concat(enrolled.stream(), connectors.keySet().stream()).toList()) {
      var others = new TreeSet<>(enrolled);
      others.remove(name);
      all = all.with(name, others.isEmpty() ? null : others);
    }
    return all;
  }
}
