// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.model.InvertedIndex;
import io.selvedge.model.PersistentSortedMap;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Compares desired states with the Fabric entity's directory. Each comparison examines only the
 * names that have changed on either side, and those that differed last time. Not thread-safe.
 */
final class FabricInventoryDiffer {
  private final InvertedIndex<String, Member> membersByUid =
      new InvertedIndex<>(member -> List.of(member.uid()));
  private final SortedSet<String> nodes = new TreeSet<>();
  private final SortedSet<EntityId> resources = new TreeSet<>();
  private IntentSnapshot lastIntent = IntentSnapshot.EMPTY;
  private FabricInventorySnapshot lastDirectory = FabricInventorySnapshot.EMPTY;

  /**
   * Returns the changes that bring the directory in line with the intent.
   *
   * @param memberships the IDs of the entities that publish the records of a cluster set
   */
  List<FabricInventoryChange> changes(
      FabricInventorySnapshot known, IntentSnapshot intent, Set<String> memberships) {
    addChangedNames(known, intent);
    var changes = nodeChanges(PersistentSortedMap.copyOf(known.members()), intent);
    memberships.forEach(name -> resources.add(new EntityId(EntityKind.MEMBERSHIP, name)));
    resources.removeIf(entity -> {
      var declared =
          switch (entity.kind()) {
            case COMMUNITY -> intent.communities().keySet();
            case SERVICE -> intent.services().keySet();
            default -> memberships;
          };
      return !declared.contains(entity.id()) || known.hasResource(entity.kind(), entity.id());
    });
    resources.forEach(entity -> changes.add(new FabricInventoryChange.ResourceAdded(entity)));
    return changes;
  }

  private void addChangedNames(FabricInventorySnapshot known, IntentSnapshot intent) {
    nodes.addAll(intent.nodes().changedKeys(lastIntent.nodes()));
    nodes.addAll(known.changedMembers(lastDirectory));
    resources.addAll(known.changedEntities(lastDirectory));
    for (var name : intent.communities().changedKeys(lastIntent.communities())) {
      resources.add(new EntityId(EntityKind.COMMUNITY, name));
    }
    for (var name : intent.services().changedKeys(lastIntent.services())) {
      resources.add(new EntityId(EntityKind.SERVICE, name));
    }
    lastIntent = intent;
    lastDirectory = known;
  }

  private List<FabricInventoryChange> nodeChanges(
      PersistentSortedMap<String, Member> members, IntentSnapshot intent) {
    nodes.removeIf(name -> {
      var member = members.get(name);
      return (member != null && member.declared()) == intent.nodes().containsKey(name);
    });
    var changes = new ArrayList<FabricInventoryChange>();
    nodes.stream()
        .filter(name -> !intent.nodes().containsKey(name))
        .forEach(name -> changes.add(new FabricInventoryChange.NodeRemoved(name)));
    var requested = new HashSet<String>();
    for (var name : nodes) {
      var node = intent.nodes().get(name);
      if (node != null
          && (members.containsKey(name)
              || node.uid().isEmpty()
              || (membersByUid.keys(members, node.uid()).isEmpty() && requested.add(node.uid())))) {
        changes.add(new FabricInventoryChange.NodeAdded(name, node.uid()));
      }
    }
    return changes;
  }
}
