// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.dryrun.DryRunResult.AllowedCidrPairChange;
import io.selvedge.dryrun.DryRunResult.ChangeKind;
import io.selvedge.dryrun.DryRunResult.HostResourceChange;
import io.selvedge.dryrun.DryRunResult.NodeChange;
import io.selvedge.dryrun.DryRunResult.TunnelChange;
import io.selvedge.model.Cidr;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes how the desired configuration (plan) of every node differs between two views, which
 * contain the trusted records before and after a change. Each instance can be used only once.
 */
final class PlanDiffCalculator {
  /** A member of a large Community takes up to a second to plan, so only some are compared. */
  private static final int MAX_LARGE_PLANS = 4;

  private static final int LARGE_COMMUNITY = 1_000;

  private int largePlans;
  private boolean incomplete;
  private final TrustedFabricView before;
  private final TrustedFabricView after;
  private final Function<Set<NodeRole>, HostNetworkSettings> hostConfigs;
  private final @Nullable Set<ReplicationScope> changedScopes;
  private final Map<String, String> names = new HashMap<>();
  private final Map<Cidr, String> owners = new HashMap<>();
  private final List<NodeChange> nodes = new ArrayList<>();
  private final SortedMap<String, TunnelChange> tunnels = new TreeMap<>();
  private final SortedMap<String, AllowedCidrPairChange> pairs = new TreeMap<>();
  private final SortedMap<String, List<HostResourceChange>> resources = new TreeMap<>();

  PlanDiffCalculator(
      TrustedFabricView before,
      TrustedFabricView after,
      Function<Set<NodeRole>, HostNetworkSettings> hostConfigs) {
    this.before = before;
    this.after = after;
    this.hostConfigs = hostConfigs;
    this.changedScopes = changedScopes(before, after);
  }

  DryRunResult forecast(
      SortedSet<String> unenrolled, SortedSet<String> problems, PolicyDiff policies) {
    var all = new TreeMap<>(before.grants());
    all.putAll(after.grants());
    all.forEach((node, grant) -> {
      names.put(node.toString(), grant.payload().name());
      grant.payload().podCidrs().forEach(cidr -> owners.put(cidr, grant.payload().name()));
    });
    all.forEach((node, grant) -> compare(node, grant.payload()));
    var notes = new TreeSet<>(problems);
    if (incomplete) {
      notes.add(
          "the changes on most members of Communities with more than %d members are not listed"
              .formatted(LARGE_COMMUNITY));
    }
    return new DryRunResult(
        nodes,
        List.copyOf(tunnels.values()),
        List.copyOf(pairs.values()),
        resources,
        unenrolled,
        notes,
        policies);
  }

  private void compare(RecordSubjectId node, NodeGrant grant) {
    var change = GrantChangeDescriber.of(before.nodeGrant(node), after.nodeGrant(node));
    if (change != null) {
      nodes.add(change);
    }
    if (grant.isEdge()
        && Stream.of(before, after)
            .flatMap(view -> view.communitiesOf(node).stream())
            .anyMatch(each -> each.members().size() > LARGE_COMMUNITY)) {
      // The pairs of a changed node are also those that change on its peers.
      if (Objects.equals(before.nodeGrant(node), after.nodeGrant(node))
          || ++largePlans > MAX_LARGE_PLANS) {
        incomplete = incomplete || isAffected(node);
        return;
      }
    } else if (!isAffected(node)) {
      return;
    }
    var plans = new IncrementalPlanner(node, hostConfigs.apply(grant.roles()));
    var oldPlan = plans.next(before);
    var newPlan = plans.next(after);
    if (oldPlan.equals(newPlan)) {
      return;
    }
    var changes = new ArrayList<HostResourceChange>();
    compare("ip", oldPlan, newPlan, NodeNetworkPlan::ip, changes);
    compare("filter", oldPlan, newPlan, NodeNetworkPlan::filter, changes);
    compare("cni", oldPlan, newPlan, NodeNetworkPlan::cni, changes);
    compare("ike", oldPlan, newPlan, NodeNetworkPlan::relay, changes);
    compare("ike", oldPlan, newPlan, NodeNetworkPlan::direct, changes);
    compare("ike", oldPlan, newPlan, plan -> PersistentSortedMap.copyOf(plan.endToEnd()), changes);
    compare("route", oldPlan, newPlan, PlanDiffCalculator::routes, changes);
    if (!changes.isEmpty()) {
      resources.put(grant.name(), changes);
    }
    comparePairs(node, oldPlan.filter(), newPlan.filter());
    comparePeers(grant.name(), oldPlan, newPlan);
  }

  /**
   * Returns whether any changed record is in a scope (a group of records) that the node subscribes
   * to. A node's configuration depends only on those records, so all other nodes can be skipped.
   */
  private boolean isAffected(RecordSubjectId node) {
    return changedScopes == null
        || Stream.of(before, after)
            .map(view -> view.subscriptions(node))
            .anyMatch(subscribed ->
                subscribed.all() || changedScopes.stream().anyMatch(subscribed::covers));
  }

  /**
   * Returns the scopes (groups of records) that contain a changed record. Returns null if the
   * fabric settings or the trusted authorities changed, which may affect every node.
   */
  private static @Nullable Set<ReplicationScope> changedScopes(
      TrustedFabricView before, TrustedFabricView after) {
    if (!Objects.equals(before.settings(), after.settings())
        || !before.trust().equals(after.trust())) {
      return null;
    }
    var change = after.since(before);
    var changedScopes = new HashSet<ReplicationScope>();
    change.changedGrants().forEach(node -> changedScopes.add(new ReplicationScope.OfNode(node)));
    change.changedEndpoints().forEach(node -> changedScopes.add(new ReplicationScope.OfNode(node)));
    change.communities().forEach(name -> changedScopes.add(new ReplicationScope.OfCommunity(name)));
    return changedScopes;
  }

  private <R extends HostNetworkResource> void compare(
      String part,
      NodeNetworkPlan oldPlan,
      NodeNetworkPlan newPlan,
      Function<NodeNetworkPlan, PersistentSortedMap<String, PlannedHostResource<R>>> resourcesOf,
      List<HostResourceChange> changes) {
    var old = resourcesOf.apply(oldPlan);
    var now = resourcesOf.apply(newPlan);
    var keys = now.changedKeys(old);
    for (var key : keys) {
      var planned = old.get(key);
      if (planned != null && !now.containsKey(key)) {
        changes.add(change(ChangeKind.REMOVE, part, key, planned.reason()));
      }
    }
    for (var key : keys) {
      var planned = now.get(key);
      if (planned != null && !old.containsKey(key)) {
        changes.add(change(ChangeKind.ADD, part, key, planned.reason()));
      }
    }
  }

  private HostResourceChange change(
      ChangeKind action, String part, String key, PlanEntryExplanation reason) {
    return new HostResourceChange(
        action,
        part,
        key,
        reason.rule(),
        reason.records().stream().map(this::formatRecord).toList());
  }

  /**
   * Formats a reference to a record for display, with the node's name in place of its internal ID.
   * Omits the record's version, which is unknown until the record is published.
   */
  private String formatRecord(String record) {
    int space = record.indexOf(' ');
    int at = record.lastIndexOf('@');
    var subject = record.substring(space + 1, at < 0 ? record.length() : at);
    return record.substring(0, space + 1) + names.getOrDefault(subject, subject);
  }

  private static PersistentSortedMap<String, PlannedHostResource<KernelIpResource>> routes(
      NodeNetworkPlan plan) {
    var routes = new TreeMap<String, PlannedHostResource<KernelIpResource>>();
    for (var peer : plan.peers().values()) {
      peer.routes()
          .forEach(
              route -> routes.put(route.key(), new PlannedHostResource<>(route, peer.reason())));
    }
    return PersistentSortedMap.copyOf(routes);
  }

  /**
   * Collects the changes to the firewall rules that allow traffic from the node's own pod CIDRs.
   * Ignores the additional rules that a connector has for relayed traffic.
   */
  private void comparePairs(
      RecordSubjectId node,
      SortedMap<String, PlannedHostResource<PacketFilterResource>> oldPlan,
      SortedMap<String, PlannedHostResource<PacketFilterResource>> newPlan) {
    var own = new TreeSet<Cidr>();
    for (var grant : new TrustedPayload<?>[] {before.grant(node), after.grant(node)}) {
      if (grant != null && grant.payload() instanceof NodeGrant payload) {
        own.addAll(payload.podCidrs());
      }
    }
    oldPlan.forEach((key, planned) -> {
      if (!newPlan.containsKey(key)) {
        addPairChange(ChangeKind.REMOVE, planned, own);
      }
    });
    newPlan.forEach((key, planned) -> {
      if (!oldPlan.containsKey(key)) {
        addPairChange(ChangeKind.ADD, planned, own);
      }
    });
  }

  private void addPairChange(
      ChangeKind action, PlannedHostResource<PacketFilterResource> planned, SortedSet<Cidr> own) {
    if (!(planned.resource() instanceof AllowedCidrPair(var source, var destination))
        || !own.contains(source)) {
      return;
    }
    var from = owners.getOrDefault(source, "");
    var to = owners.getOrDefault(destination, "");
    boolean ordered = (from + " " + source).compareTo(to + " " + destination) <= 0;
    var change =
        new AllowedCidrPairChange(
            action,
            ordered ? from : to,
            ordered ? to : from,
            (ordered ? source : destination).toString(),
            (ordered ? destination : source).toString(),
            planned.reason().rule());
    var key = String.join(" ", change.low(), change.high(), change.lowPods(), change.highPods());
    pairs.put(key, change);
  }

  private void comparePeers(String node, NodeNetworkPlan oldPlan, NodeNetworkPlan newPlan) {
    var peers = new TreeMap<>(oldPlan.peers());
    peers.putAll(newPlan.peers());
    peers.forEach((subject, peer) -> {
      var newPeer = newPlan.peers().get(subject);
      var oldPeer = oldPlan.peers().get(subject);
      if (oldPeer == null || newPeer == null || !isSame(oldPeer, newPeer)) {
        var action =
            oldPeer == null
                ? ChangeKind.ADD
                : newPeer == null ? ChangeKind.REMOVE : ChangeKind.CHANGE;
        var ends = new TreeSet<>(List.of(node, peer.name()));
        tunnels.put(
            String.join(" ", ends),
            new TunnelChange(action, ends.first(), ends.last(), peer.reason().rule()));
      }
    });
  }

  private static boolean isSame(PeerTunnelPlan oldPeer, PeerTunnelPlan newPeer) {
    return oldPeer.via() == newPeer.via()
        && oldPeer.kind() == newPeer.kind()
        && Objects.equals(name(oldPeer), name(newPeer));
  }

  private static String name(PeerTunnelPlan peer) {
    return peer.connection() == null ? "" : peer.connection().name();
  }
}
