// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.Connector;
import io.selvedge.intent.DeclaredManifestObject.OfCommunity;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfMemberCluster;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.DeclaredManifestObject.OfService;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemoizingCache;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PolicyIntent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the declared manifest objects into an intent (the desired state of the fabric). An
 * invalid object is rejected individually, and its last valid version is used instead. If two
 * objects conflict, the object that changed is rejected. Assembly has no side effects.
 *
 * <p>Validation runs in rounds until a round rejects nothing. It always terminates, because an
 * object can only fall back to its last valid version and then be dropped.
 */
public final class IntentAssembler {
  /** The label that marks a Kubernetes Node as a connector. */
  public static final String CONNECTOR_LABEL = "node-role.kubernetes.io/connector";

  /**
   * The label of an edge that relays traffic within its Communities when no connector is available.
   */
  public static final String RELAY_LABEL = "node-role.kubernetes.io/selvedge-relay";

  /** The member name that FabEdge uses in a Community to refer to all connectors of a cluster. */
  public static final String ANY_CONNECTOR = "connector";

  private static final Pattern NODE_NAME = Pattern.compile("[a-z0-9][-.a-z0-9]{0,252}");

  private final EffectiveManifestObjects objects;
  private final LastGoodManifestObjects last;
  private final Cache cache;
  private boolean hasServiceConflicts;

  /**
   * Caches the last assembly. A change of Nodes, Communities or Services in an indexed source
   * visits only the affected objects, a pod change skips all objects that are not for network
   * policies, and other changes reuse the unchanged services. Not thread-safe.
   */
  public static final class Cache {
    private final MemoizingCache<ServiceAssembler.Inputs, ServiceIntent> services =
        new MemoizingCache<>();
    private final MemoizingCache<List<Object>, Assembly> withoutPolicies = new MemoizingCache<>();
    private final PolicyAssembler.Cache policies = new PolicyAssembler.Cache();
    private @Nullable IncrementalIntentAssembler incremental;
    private @Nullable CommunityMemberSelector selector;
  }

  /**
   * The result of assembling all objects except those for network policies.
   *
   * @param isStable whether no Services conflict, and another assembly with the accepted objects as
   *     the last valid versions would have the same result
   */
  private record Assembly(IntentLoadResult result, boolean isStable) {}

  private IntentAssembler(
      EffectiveManifestObjects objects, LastGoodManifestObjects last, Cache cache) {
    this.cache = cache;
    this.objects = objects;
    this.last = last;
  }

  /**
   * Assembles an intent from the objects of a source. Returns {@link IntentLoadResult.Loaded}, or
   * {@link IntentLoadResult.Rejected} if there is no valid Fabric with a usable connector.
   *
   * @param source the name of the source, for errors that have no specific location
   * @param last the last valid objects, with the current addresses of DNS host names
   */
  public static IntentLoadResult assemble(
      String source, IntentSourceReadResult.Snapshot read, LastGoodManifestObjects last) {
    return assemble(source, read, last, new Cache());
  }

  /** Assembles an intent using a cache. The cache does not affect the result. */
  public static IntentLoadResult assemble(
      String source,
      IntentSourceReadResult.Snapshot read,
      LastGoodManifestObjects last,
      Cache cache) {
    var result = assembleListed(source, read, last, cache);
    if (!(result instanceof IntentLoadResult.Loaded(var intent, var errors, var good))) {
      return result;
    }
    var selector = Objects.requireNonNullElseGet(cache.selector, CommunityMemberSelector::new);
    cache.selector = null; // An update that fails leaves it unusable.
    var selected = selector.addTo(intent, good);
    cache.selector = selector;
    return new IntentLoadResult.Loaded(selected, errors, good);
  }

  /** Assembles an intent whose Communities have only their listed members. */
  private static IntentLoadResult assembleListed(
      String source,
      IntentSourceReadResult.Snapshot read,
      LastGoodManifestObjects last,
      Cache cache) {
    var incremental = cache.incremental;
    cache.incremental = null; // An update that fails leaves it unusable.
    var updated = incremental == null ? null : incremental.update(source, read, last);
    if (updated != null) {
      cache.incremental = incremental;
      return updated;
    }
    var declared = read.part(false);
    var before = last.part(false);
    var others =
        cache.withoutPolicies.get(
            source,
            List.of(declared, before),
            () -> assembleWithoutPolicies(source, declared, before, cache));
    var result = PolicyAssembler.addTo(others.result(), read, last, cache.policies);
    if (others.isStable()
        && others.result() instanceof IntentLoadResult.Loaded part
        && result instanceof IntentLoadResult.Loaded whole) {
      cache.incremental = new IncrementalIntentAssembler(source, read, part, whole, cache.policies);
    }
    return result;
  }

  /**
   * Assembles a few objects that include the Fabric, and returns null if any is rejected.
   *
   * @param last the last valid versions of the same objects
   */
  static IntentLoadResult.@Nullable Loaded assembleSubset(
      String source, LastGoodManifestObjects subset, LastGoodManifestObjects last) {
    var declarations = subset.objects().values().stream().toList();
    var read = new IntentSourceReadResult.Snapshot(declarations, List.of());
    return assembleWithoutPolicies(source, read, last, new Cache()).result()
                instanceof IntentLoadResult.Loaded loaded
            && loaded
                .good()
                .ofKinds(IntentObjectKind.topologyKinds())
                .equals(subset.ofKinds(IntentObjectKind.topologyKinds()))
        ? loaded
        : null;
  }

  private static Assembly assembleWithoutPolicies(
      String source,
      IntentSourceReadResult.Snapshot read,
      LastGoodManifestObjects last,
      Cache cache) {
    var objects = new EffectiveManifestObjects(source, read, last);
    var assembler = new IntentAssembler(objects, last, cache);
    OfFabric fabric = null;
    int before;
    do {
      before = objects.rejectionCount();
      if (!(objects.get(EffectiveManifestObjects.FABRIC) instanceof OfFabric effective)) {
        break;
      }
      fabric = effective;
      assembler.check(fabric);
    } while (objects.rejectionCount() > before);
    var result =
        fabric == null
            ? new IntentLoadResult.Rejected(objects.errors())
            : assembler.buildResult(fabric, read);
    return new Assembly(
        result,
        !assembler.hasServiceConflicts
            && result instanceof IntentLoadResult.Loaded(_, _, var good)
            && (objects.rejectionCount() == 0
                || good.changedKeys(last).stream().allMatch(IntentObjectKind::isServiceKey)));
  }

  private void check(OfFabric fabric) {
    var ranges = new CidrOverlapCheck(objects, fabric);
    new FabricCidrCheck(fabric).errors().forEach(error -> objects.reject(fabric, error));
    if (objects.isEffective(fabric)) {
      ranges.checkExternalCidrs();
    }
    if (!wasRolledBack(fabric)) {
      ranges.checkPods();
    }
    if (!wasRolledBack(fabric)) {
      checkUids();
      int before = objects.rejectionCount();
      checkAddresses();
      hasServiceConflicts |= objects.rejectionCount() > before;
      fabric.connectors().forEach(connector -> checkConnector(fabric, connector));
    }
  }

  /** Returns whether the Fabric was rejected and replaced with its last valid version. */
  private boolean wasRolledBack(OfFabric fabric) {
    return objects.canFallBack(fabric) && !objects.isEffective(fabric);
  }

  private void checkUids() {
    var byUid = new HashMap<String, OfNode>();
    for (var node : objects.all(OfNode.class)) {
      String uid = node.node().uid();
      var before = uid.isEmpty() ? null : byUid.putIfAbsent(uid, node);
      if (before != null && objects.isEffective(before)) {
        objects.reject(node, ManifestConflictErrors.sameUid(node, before));
      }
    }
  }

  private void checkAddresses() {
    var byAddress = new HashMap<IpAddress, OfService>();
    var byNodePort = new HashMap<String, OfService>();
    for (var service : objects.all(OfService.class)) {
      for (var address : service.clusterIps()) {
        var before = byAddress.putIfAbsent(address.value(), service);
        if (before != null && objects.isEffective(before)) {
          objects.reject(service, ManifestConflictErrors.sameAddress(address, before));
        }
      }
      for (var port : service.spec().ports()) {
        var before =
            port.nodePort() == 0
                ? null
                : byNodePort.putIfAbsent(port.protocol() + port.nodePort(), service);
        if (before != null && objects.isEffective(before)) {
          objects.reject(
              service,
              service
                  .location()
                  .error(
                      "nodePort %d is already used by %s, declared at %s"
                          .formatted(port.nodePort(), before.title(), before.location().brief()),
                      "choose a different nodePort"));
        }
      }
    }
  }

  /**
   * Validates a connector that the Fabric lists. If the connector is unusable, falls back to the
   * last valid Fabric. If the Fabric has not changed, falls back to the last valid version of the
   * connector's deleted or changed Node.
   */
  private void checkConnector(OfFabric fabric, Connector connector) {
    var error = connectorError(connector);
    if (error == null) {
      return;
    }
    var key = DeclaredManifestObject.key("Node", connector.node().value());
    var now = objects.get(key);
    if (objects.canFallBack(fabric)) {
      objects.reject(fabric, error);
    } else if (now == null) {
      objects.restoreDeleted(key, ManifestConflictErrors.connectorDeleted(connector.node()));
    } else if (!isConnector(now) && objects.canFallBack(now)) {
      objects.reject(now, error);
    }
  }

  /** Returns the error that makes a connector unusable, or null if the connector is valid. */
  private @Nullable ManifestError connectorError(Connector connector) {
    var name = connector.node();
    var node = node(name.value());
    if (node == null) {
      return name.location()
          .error(
              "Node " + name.value() + " does not exist",
              "add a manifest for the Node or correct the name");
    }
    if (!isConnector(node)) {
      return name.location()
          .error(
              "Node %s, declared at %s, is not a connector"
                  .formatted(name.value(), node.location().brief()),
              "label the Node with " + CONNECTOR_LABEL);
    }
    return connector.isPublic()
            && addresses(connector.publicAddresses(), connector.publicHosts()).isEmpty()
        ? ManifestConflictErrors.unresolved(connector.publicHosts().getFirst())
        : null;
  }

  private static boolean isConnector(DeclaredManifestObject declaration) {
    return declaration instanceof OfNode node && node.node().roles().contains(NodeRole.CONNECTOR);
  }

  private void reportUnresolvedHosts(List<ValueWithLocation<String>> hosts) {
    hosts.stream()
        .filter(host -> !last.hosts().containsKey(host.value()))
        .forEach(host -> objects.report(ManifestConflictErrors.unresolved(host)));
  }

  private @Nullable OfNode node(String name) {
    return objects.get(DeclaredManifestObject.key("Node", name)) instanceof OfNode node
        ? node
        : null;
  }

  private List<IpAddress> addresses(
      List<IpAddress> literals, List<ValueWithLocation<String>> hosts) {
    var all = new LinkedHashSet<>(literals);
    hosts.forEach(host -> all.addAll(last.hosts().getOrDefault(host.value(), List.of())));
    return List.copyOf(all);
  }

  /**
   * Builds the intent from the accepted objects. References to missing or rejected objects are
   * omitted and reported as errors.
   */
  private IntentLoadResult buildResult(OfFabric fabric, IntentSourceReadResult.Snapshot read) {
    var deletedNodes = objects.restrictAccess(read, fabric.cluster());
    var clusterSet = clusterSet(fabric, deletedNodes);
    var connectors = new TreeMap<String, List<IpAddress>>();
    var hosts = new TreeMap<String, List<String>>();
    for (var connector : fabric.connectors()) {
      var name = connector.node().value();
      var error = connectorError(connector);
      reportUnresolvedHosts(connector.publicHosts());
      if (error == null) {
        connectors.put(name, addresses(connector.publicAddresses(), connector.publicHosts()));
        if (!connector.publicHosts().isEmpty()) {
          hosts.put(name, connector.publicHosts().stream().map(ValueWithLocation::value).toList());
        }
        if (!connector.isPublic() && objects.inKeyOrder(OfNode.class).size() > 1) {
          objects.report(ManifestConflictErrors.noPublicAddress(connector.node()));
        }
      } else {
        objects.reportUnresolved(DeclaredManifestObject.key("Node", name), error);
      }
    }
    var calico = new CalicoBlocks(objects);
    calico.reportPoolOverlaps(fabric);
    var cloud = new CloudNetworkAssembler(objects, fabric);
    var nodes = new TreeMap<String, NodeIntent>();
    var labels = new TreeMap<String, Map<String, String>>();
    for (var node : objects.all(OfNode.class)) {
      labels.put(node.node().name(), node.labels());
      nodes.put(
          node.node().name(),
          intent(
              node, cloud, fabric.cni() == Cni.CALICO ? new TreeSet<>() : calico.of(node), fabric));
    }
    var communities = new TreeMap<String, CommunityIntent>();
    for (var community : objects.all(OfCommunity.class)) {
      var members = members(fabric.cluster(), community, connectors.keySet());
      communities.put(
          community.name(),
          new CommunityIntent(
              community.name(), members, community.selection(), community.keepConnected()));
    }
    var serviceSet = new ServiceListAssembler(objects, fabric, this::node, cache.services);
    var services = serviceSet.assemble();
    var apiServers = CloudNetworkAssembler.apiServers(fabric, services);
    var known = new ArrayList<>(nodes.values());
    objects.all(OfNode.class).forEach(node -> known.add(node.node()));
    new ServiceExternalAddressFilter(fabric, known, connectors, apiServers)
        .apply(services, serviceSet::report);
    serviceSet.limitSizes(services);
    if (connectors.isEmpty() || objects.get(EffectiveManifestObjects.FABRIC) == null) {
      return new IntentLoadResult.Rejected(objects.errors());
    }
    return new IntentLoadResult.Loaded(
        new Intent(
            new FabricIntent(
                fabric.cluster(),
                ValueWithLocation.values(fabric.clusterCidrs()),
                ValueWithLocation.values(fabric.serviceCidrs()),
                connectors,
                ValueWithLocation.values(fabric.podPools()),
                fabric.fabricCidr() == null ? null : fabric.fabricCidr().value(),
                cloud.network(apiServers),
                fabric.ports().withHosts(hosts),
                fabric.dns(),
                fabric.requirePostQuantum()),
            nodes,
            communities,
            services,
            clusterSet,
            PolicyIntent.EMPTY,
            labels,
            fabric.revokeAfterOffline()),
        objects.errors(),
        objects.toLastGood());
  }

  /** Returns the intent of a node. For a connector, the Fabric overrides the Node's port. */
  private NodeIntent intent(
      OfNode declared, CloudNetworkAssembler cloud, SortedSet<Cidr> blocks, OfFabric fabric) {
    reportUnresolvedHosts(declared.publicHosts());
    var node = declared.node();
    var connector =
        fabric.connectors().stream()
            .filter(each -> each.node().value().equals(node.name()))
            .findFirst();
    var roles = new TreeSet<>(declared.rolesUnder(fabric.cni()));
    if (connector.filter(Connector::drain).isPresent()) {
      roles.add(NodeRole.DRAINING);
    }
    return new NodeIntent(
        node.name(),
        node.uid(),
        roles,
        node.site(),
        node.zone(),
        node.region(),
        cloud.podCidrs(declared),
        addresses(node.publicAddresses(), declared.publicHosts()),
        blocks,
        cloud.access(declared),
        connector.map(Connector::publicPort).orElse(node.publicPort()));
  }

  private ClusterSetIntent clusterSet(OfFabric fabric, SortedSet<String> deletedNodes) {
    var clusters = new TreeMap<String, ClusterSetIntent.DeclaredMemberCluster>();
    for (var cluster : objects.all(OfMemberCluster.class)) {
      clusters.put(
          cluster.name(),
          new ClusterSetIntent.DeclaredMemberCluster(
              ValueWithLocation.values(cluster.cidrs()),
              cluster.exportNamespaces(),
              cluster.translateCidrs()));
    }
    var shared = new TreeMap<String, SortedSet<String>>();
    for (var community : objects.all(OfCommunity.class)) {
      var members = sharedMembers(fabric.cluster(), community, clusters.keySet());
      if (!members.isEmpty()) {
        shared.put(community.name(), members);
      }
    }
    var nodeCidrs = ImmutableCopies.union(fabric.nodeCidrs().cloud(), fabric.nodeCidrs().edges());
    return new ClusterSetIntent(
        fabric.zone(),
        fabric.region(),
        nodeCidrs,
        new TreeSet<>(fabric.remoteCidrs()),
        new TreeSet<>(fabric.translationPool()),
        clusters,
        shared,
        deletedNodes,
        new TreeMap<>());
  }

  /** Returns the usable members of a Community, or none if no member is in another cluster. */
  private SortedSet<String> sharedMembers(String own, OfCommunity community, Set<String> clusters) {
    var members = new TreeSet<String>();
    var local = new ArrayList<ValueWithLocation<String>>();
    for (var member : community.members()) {
      var cluster = member.value().substring(0, member.value().indexOf('.'));
      if (cluster.equals(own)) {
        local.add(member);
      } else if (clusters.contains(cluster)) {
        if (community.name().length() > ClusterSetIntent.MAX_COMMUNITY_NAME) {
          objects.report(ManifestConflictErrors.sharedCommunityNameTooLong(member));
        } else if (!NODE_NAME.matcher(member.value().substring(cluster.length() + 1)).matches()) {
          objects.report(ManifestConflictErrors.invalidRemoteMember(member));
        } else {
          members.add(member.value());
        }
      }
    }
    if (members.isEmpty()) {
      return members;
    }
    for (var member : local) {
      var name = member.value().substring(own.length() + 1);
      var node = node(name);
      if (node == null ? name.equals(ANY_CONNECTOR) : node.isEdge() != name.equals(ANY_CONNECTOR)) {
        members.add(member.value());
      } else if (node != null) {
        objects.report(
            node.isEdge()
                ? ManifestConflictErrors.edgeNamedConnector(member)
                : ManifestConflictErrors.cloudNodeInSharedCommunity(member, own));
      }
    }
    return members;
  }

  private SortedSet<String> members(
      String cluster, OfCommunity community, Collection<String> connectors) {
    var known = new TreeSet<String>();
    for (var member : community.members()) {
      int dot = member.value().indexOf('.');
      String of = member.value().substring(0, dot);
      String node = member.value().substring(dot + 1);
      if (!of.equals(cluster)) {
        var key = DeclaredManifestObject.key("Cluster", of);
        if (objects.get(key) == null) {
          objects.report(
              node(member.value()) == null
                  ? ManifestConflictErrors.memberOfUnknownCluster(member, of)
                  : ManifestConflictErrors.memberWithoutCluster(member, cluster));
        }
      } else if (node(node) != null) {
        known.add(member.value());
      } else if (node.equals(ANY_CONNECTOR)) {
        connectors.forEach(connector -> known.add(cluster + "." + connector));
      } else {
        objects.reportUnresolved(
            DeclaredManifestObject.key("Node", node),
            member
                .location()
                .error(
                    "Node " + node + " does not exist",
                    "add a manifest for the Node or remove member %s".formatted(member.value())));
      }
    }
    return known;
  }
}
