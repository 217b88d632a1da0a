// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.behavior.IntentReconciler.DesiredState;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PersistentSortedSet;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Divides the pods among the entities that publish them. An update visits only the nodes that have
 * changed. Not thread-safe.
 */
final class PolicyPodRecordSharder {
  private final SortedMap<EntityId, Group> groups = new TreeMap<>();

  /** The nodes that were removed from the fabric, and have not been granted again. */
  private final Set<RecordSubjectId> removed = new HashSet<>();

  private final Set<RecordSubjectId> returned = new HashSet<>();
  private @Nullable Inputs last;

  /**
   * The desired state of one entity that publishes pods.
   *
   * @param undecided the record keys of the nodes that only other cloud nodes know so far
   */
  record Group(
      PersistentSortedMap<RecordSubjectId, Map<String, PodIdentity>> pods,
      PersistentSortedSet<String> undecided) {
    static final Group EMPTY = new Group(PersistentSortedMap.empty(), PersistentSortedSet.empty());

    Group with(RecordSubjectId node, @Nullable Map<String, PodIdentity> own, boolean isUndecided) {
      return new Group(pods.with(node, own), undecided.with(key(node), isUndecided));
    }
  }

  /**
   * Everything that the groups depend on.
   *
   * @param isCloudCni whether Selvedge is also the CNI of the cloud nodes
   */
  private record Inputs(
      FabricInventorySnapshot directory,
      PersistentSortedMap<String, NodeIntent> nodes,
      PersistentSortedMap<String, NodeKeys> keys,
      PersistentSortedMap<String, SortedMap<String, PodIdentity>> pods,
      boolean isEnabled,
      boolean isCloudCni) {}

  /** Returns the desired state of each entity that publishes pods or may have published any. */
  SortedMap<EntityId, Group> update(DesiredState desired, FabricInventorySnapshot directory) {
    var intent = desired.intent();
    var cloud = intent.fabric().cloud();
    var now =
        new Inputs(
            directory,
            PersistentSortedMap.copyOf(intent.nodes()),
            PersistentSortedMap.copyOf(desired.keys()),
            PersistentSortedMap.copyOf(intent.policies().podsByNode()),
            intent.policies().enabled(),
            cloud.cni() == CloudPodNetworkSettings.Cni.SELVEDGE);
    var before = last;
    last = null; // After a failure, the next update starts from nothing.
    var names = new HashSet<String>();
    if (before == null
        || before.isEnabled() != now.isEnabled()
        || before.isCloudCni() != now.isCloudCni()
        || !directory.changedMembers(before.directory()).stream()
            .allMatch(name -> retainsUid(name, before.directory(), directory))) {
      groups.clear();
      names.addAll(directory.members().keySet());
    } else {
      names.addAll(directory.changedMembers(before.directory()));
      names.addAll(now.nodes().changedKeys(before.nodes()));
      names.addAll(now.keys().changedKeys(before.keys()));
      names.addAll(now.pods().changedKeys(before.pods()));
    }
    for (var name : names) {
      var member = directory.members().get(name);
      if (member != null) {
        updateNode(name, member, now);
      }
    }
    last = now;
    return Collections.unmodifiableSortedMap(groups);
  }

  /** Returns false if a name has lost its uid, which only the loss of the journal can cause. */
  private static boolean retainsUid(
      String name, FabricInventorySnapshot before, FabricInventorySnapshot after) {
    var then = before.members().get(name);
    var now = after.members().get(name);
    return then == null || (now != null && now.uid().equals(then.uid()));
  }

  private void updateNode(String name, Member member, Inputs now) {
    var subject = new RecordSubjectId(now.directory().cluster(), member.uid());
    var node = now.nodes().get(name);
    Map<String, PodIdentity> pods = null;
    boolean isUndecided = false;
    if (!member.declared()) {
      removed.add(subject);
    } else if (node == null || !now.keys().containsKey(name)) {
      isUndecided = true;
    } else if (now.isEnabled() && (now.isCloudCni() || node.roles().contains(NodeRole.EDGE))) {
      pods = now.pods().getOrDefault(name, Collections.emptySortedMap());
      if (removed.remove(subject)) {
        returned.add(subject);
      }
    }
    var entity = PolicyEntityIds.podsOf(subject);
    groups.put(entity, groups.getOrDefault(entity, Group.EMPTY).with(subject, pods, isUndecided));
  }

  /**
   * Returns and forgets the nodes that have returned to the fabric. Their pods must be signed
   * again, because a node discards these records if they arrive before the roster that lists the
   * new grant.
   */
  Set<RecordSubjectId> takeReturned() {
    var taken = Set.copyOf(returned);
    returned.clear();
    return taken;
  }

  /** Returns the key of the first record with the pods of a node. */
  static String key(RecordSubjectId node) {
    return PublishedRecordVersions.key(RecordType.NODE_PODS, node);
  }
}
