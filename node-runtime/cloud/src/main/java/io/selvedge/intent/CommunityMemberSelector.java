// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.InvertedIndex;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.TextFormatting;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds the edges that Communities select by their labels to an intent. A changed Node is compared
 * with each selector, and a changed selector with the Nodes that have its labels. Not thread-safe.
 */
final class CommunityMemberSelector {
  private final InvertedIndex<String, DeclaredManifestObject> nodesByLabel =
      new InvertedIndex<>(node -> TextFormatting.of(((OfNode) node).labels().entrySet()));

  /** The selections in effect, by the name of the declared Community. */
  private final Map<String, CommunityNodeSelector> selections = new HashMap<>();

  /** The names of the selected edges, by the name of the resulting Community. */
  private final Map<String, Set<String>> selected = new HashMap<>();

  private PersistentSortedMap<String, DeclaredManifestObject> nodes = PersistentSortedMap.empty();
  private PersistentSortedMap<String, CommunityIntent> listed = PersistentSortedMap.empty();
  private PersistentSortedMap<String, CommunityIntent> complete = PersistentSortedMap.empty();
  private String prefix = "";

  /** Returns the intent with the selected members, given one with only the listed members. */
  Intent addTo(Intent intent, LastGoodManifestObjects good) {
    var currentNodes = good.ofKind(IntentObjectKind.NODE);
    var current = PersistentSortedMap.copyOf(intent.communities());
    var changedCommunities = current.changedKeys(listed);
    var changed = new HashSet<>(changedCommunities);
    for (var key : currentNodes.changedKeys(nodes)) {
      selections.forEach((name, selection) -> {
        if (!Objects.equals(
            communityOf(name, selection, nodes.get(key)),
            communityOf(name, selection, currentNodes.get(key)))) {
          update(name, selection, nodes.get(key), false, changed);
          update(name, selection, currentNodes.get(key), true, changed);
        }
      });
    }
    nodes = currentNodes;
    for (var name : changedCommunities) {
      var community = current.get(name);
      var before = selections.remove(name);
      if (before != null) {
        candidates(before).forEach(key -> update(name, before, nodes.get(key), false, changed));
      }
      if (community != null && !community.selection().isNone()) {
        var now = community.selection();
        selections.put(name, now);
        candidates(now).forEach(key -> update(name, now, nodes.get(key), true, changed));
      }
    }
    listed = current;
    if (!prefix.equals(intent.fabric().cluster() + ".")) {
      prefix = intent.fabric().cluster() + ".";
      changed.addAll(selected.keySet());
    }
    changed.forEach(name -> complete = complete.with(name, community(name)));

    var clusterSet = intent.clusterSet();
    for (var shared : intent.clusterSet().communities().entrySet()) {
      var members = new TreeSet<>(shared.getValue());
      // To other clusters, this name means all cloud pods, so it cannot name an edge.
      if (members.addAll(
          members(shared.getKey())
              .filter(each -> !each.equals(prefix + IntentAssembler.ANY_CONNECTOR))
              .toList())) {
        clusterSet = clusterSet.withCommunity(shared.getKey(), members);
      }
    }
    return intent.with(complete, clusterSet);
  }

  /** Returns the keys of the Nodes that a selection may select. */
  private Collection<String> candidates(CommunityNodeSelector selection) {
    return selection.selector().requirements().stream()
        .filter(each -> each.operator() == LabelSelector.Operator.IN && each.values().size() == 1)
        .<Set<String>>map(
            each -> nodesByLabel.keys(nodes, each.key() + "=" + each.values().first()))
        .min(Comparator.comparingInt(Set::size))
        .orElse(nodes.keySet());
  }

  private static @Nullable String communityOf(
      String name, CommunityNodeSelector selection, @Nullable DeclaredManifestObject object) {
    return object instanceof OfNode node && node.isEdge()
        ? selection.communityOf(name, node.labels())
        : null;
  }

  /** Adds a Node to the Community for which it is selected, or removes it. */
  private void update(
      String name,
      CommunityNodeSelector selection,
      @Nullable DeclaredManifestObject object,
      boolean add,
      Set<String> changed) {
    var community = communityOf(name, selection, object);
    if (community != null && object instanceof OfNode node) {
      var members = selected.computeIfAbsent(community, _ -> new HashSet<>());
      if (add) {
        members.add(node.node().name());
      } else {
        members.remove(node.node().name());
      }
      selected.remove(community, Set.of());
      changed.add(community);
    }
  }

  private Stream<String> members(String community) {
    return selected.getOrDefault(community, Set.of()).stream().map(prefix::concat);
  }

  private @Nullable CommunityIntent community(String name) {
    var own = listed.get(name);
    if (!selected.containsKey(name)) {
      return own;
    }
    var members = new TreeSet<>(members(name).toList());
    if (own == null) {
      var declared = listed.get(CommunityNodeSelector.declaredName(name));
      return new CommunityIntent(
          name, members, CommunityNodeSelector.NONE, declared != null && declared.keepConnected());
    }
    members.addAll(own.members());
    return new CommunityIntent(name, members, own.selection(), own.keepConnected());
  }
}
