// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.fabric.FabricState.Initialized;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.model.PersistentSortedMap;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A snapshot of the Fabric entity's directory: the uid of each node, the known Communities and
 * services, and the current intent version. Senders need the directory to address the other
 * entities.
 *
 * <p>The directory is read page by page. Each page is an incomplete instance of this record.
 *
 * @param intentVersion the current intent version, or {@link IntentVersion#NONE} if the fabric has
 *     not been created
 * @param digest the digest of the current intent; empty while an intent is only partly applied
 * @param size the total number of nodes, Communities and services on all pages
 * @param members all nodes by name, including removed nodes
 * @param resources the Communities and services that were declared and not pruned, keyed by {@code
 *     kind name}
 */
public record FabricInventorySnapshot(
    String cluster,
    IntentVersion intentVersion,
    String digest,
    int size,
    SortedMap<String, Member> members,
    SortedMap<String, EntityId> resources)
    implements EntityQueryResult {
  /** The empty directory of a fabric that has not been created. */
  public static final FabricInventorySnapshot EMPTY =
      new FabricInventorySnapshot("", IntentVersion.NONE, "", 0, new TreeMap<>(), new TreeMap<>());

  public FabricInventorySnapshot {
    members = PersistentSortedMap.copyOf(members);
    resources = PersistentSortedMap.copyOf(resources);
  }

  /**
   * A query for the directory page that starts after the given node name and the given key of
   * {@link FabricInventorySnapshot#resources}.
   */
  public record PageQuery(String node, String entity)
      implements EntityQuery<FabricInventorySnapshot> {
    public static final PageQuery FIRST = new PageQuery("", "");

    /** Requests a page without entries, which suffices for {@link #sameVersionAs}. */
    public static final PageQuery VERSION = new PageQuery("\uffff", "\uffff");

    /** Returns the query for the page that starts with a node, and has only nodes. */
    public static PageQuery startingAt(String node) {
      int last = node.length() - 1;
      var before = node.substring(0, last) + (char) (node.charAt(last) - 1) + VERSION.node();
      return new PageQuery(before, VERSION.entity());
    }

    @Override
    public Class<FabricInventorySnapshot> result() {
      return FabricInventorySnapshot.class;
    }

    FabricInventorySnapshot of(Initialized state, int max) {
      var rest =
          Stream.<Map.Entry<String, ?>>concat(
              state.members().tailMap(node, false).entrySet().stream(),
              state.resources().tailMap(entity, false).entrySet().stream());
      var members = new TreeMap<String, Member>();
      var resources = new TreeMap<String, EntityId>();
      for (var each : MessageChunks.first(rest.iterator(), PageQuery::size, max)) {
        if (each.getValue() instanceof Member member) {
          members.put(each.getKey(), member);
        } else if (each.getValue() instanceof EntityId id) {
          resources.put(each.getKey(), id);
        }
      }
      return new FabricInventorySnapshot(
          state.cluster(),
          new IntentVersion(state.published().epoch(), state.revision()),
          state.digest(),
          state.members().size() + state.resources().size(),
          members,
          resources);
    }

    private static int size(Map.Entry<String, ?> entry) {
      return entry.getValue() instanceof Member member
          ? MessageChunks.size(entry.getKey(), member.uid())
          : MessageChunks.size(entry.getKey(), entry.getKey());
    }
  }

  @JsonIgnore
  public boolean isComplete() {
    return members.size() + resources.size() == size;
  }

  /**
   * Returns whether two pages or directories have the same cluster, version, digest and size, which
   * indicates that the directory has not changed.
   */
  public boolean sameVersionAs(FabricInventorySnapshot other) {
    return intentVersion.equals(other.intentVersion)
        && digest.equals(other.digest)
        && size == other.size
        && cluster.equals(other.cluster);
  }

  /** Returns whether exactly one intent has been accepted since an earlier directory. */
  public boolean directlyFollows(FabricInventorySnapshot earlier) {
    return cluster.equals(earlier.cluster)
        && intentVersion.epoch() == earlier.intentVersion.epoch()
        && intentVersion.revision() == earlier.intentVersion.revision() + 1;
  }

  /**
   * Returns the entries of this directory and some added entities, with the version of a later
   * page. The caller must add the pages with the nodes that have changed.
   */
  public FabricInventorySnapshot advancedTo(FabricInventorySnapshot later, Set<EntityId> added) {
    var more = PersistentSortedMap.copyOf(resources);
    for (var entity : added) {
      more = more.with(entity.toString(), entity);
    }
    return new FabricInventorySnapshot(
        cluster, later.intentVersion, later.digest, later.size, members, more);
  }

  /** Returns the entities of one kind that were ever declared, without visiting the others. */
  public Collection<EntityId> resourcesOf(EntityKind kind) {
    var prefix = new EntityId(kind, "").toString();
    return PersistentSortedMap.withPrefix(PersistentSortedMap.copyOf(resources), prefix).values();
  }

  /** Returns the names of the nodes that differ in an earlier directory. */
  public List<String> changedMembers(FabricInventorySnapshot earlier) {
    return PersistentSortedMap.copyOf(members)
        .changedKeys(PersistentSortedMap.copyOf(earlier.members));
  }

  /** Returns the named entities that only this directory or only an earlier directory has. */
  public List<EntityId> changedEntities(FabricInventorySnapshot earlier) {
    return PersistentSortedMap.copyOf(resources)
        .changedKeys(PersistentSortedMap.copyOf(earlier.resources))
        .stream()
        .map(key -> Objects.requireNonNullElse(resources.get(key), earlier.resources.get(key)))
        .toList();
  }

  /** Returns whether a Community, service or membership was ever declared. */
  public boolean hasResource(EntityKind kind, String name) {
    return resources.containsKey(new EntityId(kind, name).toString());
  }

  /** Returns the query for the next page of the directory. */
  public PageQuery next() {
    return new PageQuery(
        members.isEmpty() ? "" : members.lastKey(), resources.isEmpty() ? "" : resources.lastKey());
  }

  /** Returns this directory merged with a page of the same version. */
  public FabricInventorySnapshot with(FabricInventorySnapshot page) {
    return new FabricInventorySnapshot(
        cluster,
        intentVersion,
        digest,
        size,
        PersistentSortedMap.copyOf(members).withAll(page.members),
        PersistentSortedMap.copyOf(resources).withAll(page.resources));
  }
}
