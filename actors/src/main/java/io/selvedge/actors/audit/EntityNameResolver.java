// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.audit.AuditTrail.HistoryResult;
import io.selvedge.actors.command.TunnelId;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.DidYouMean;
import io.selvedge.model.RecordSubjectId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Resolves the names that users type, such as a node name, to entity ids. */
interface EntityNameResolver {
  /**
   * Returns the ids of the entities that have the given name, at most one per entity kind. An
   * entity's id is also accepted as its name.
   */
  SortedMap<EntityKind, String> findByName(String name);

  /** Returns the names of all nodes, Communities, services and clusters. */
  Collection<String> allNames();

  /** Resolves a name to exactly one entity, or reports that the name is unknown or ambiguous. */
  default Resolution resolve(@Nullable EntityKind kind, String name) {
    int bar = name.indexOf('|');
    var found =
        bar < 0 ? findByName(name) : tunnel(name.substring(0, bar), name.substring(bar + 1));
    var matches = new TreeMap<>(found);
    matches.keySet().removeIf(each -> kind != null && each != kind);
    return switch (matches.size()) {
      case 0 -> new Resolution.Unresolved(bar < 0 ? unknown(name) : unknownTunnel(name));
      case 1 -> new Resolution.Entity(entity(matches.firstEntry()));
      default ->
          new Resolution.Unresolved(
              new HistoryResult.AmbiguousEntityName(name, List.copyOf(matches.keySet())));
    };
  }

  /** The result of resolving a name: one entity, or the reason why no single entity matches. */
  sealed interface Resolution {
    record Entity(EntityId id) implements Resolution {}

    record Unresolved(HistoryResult why) implements Resolution {}
  }

  private SortedMap<EntityKind, String> tunnel(String one, String other) {
    var a = node(one);
    var b = node(other);
    if (a.isEmpty() || b.isEmpty() || a.equals(b)) {
      return new TreeMap<>();
    }
    return findByName(TunnelId.of(a.get(), b.get()).toString());
  }

  private Optional<RecordSubjectId> node(String name) {
    return Optional.ofNullable(findByName(name).get(EntityKind.NODE)).map(RecordSubjectId::parse);
  }

  /**
   * Returns the "not found" result for a tunnel name of the form {@code node|node}. If one of the
   * two nodes is unknown, the result names that node. Otherwise it names the tunnel.
   */
  private HistoryResult unknownTunnel(String name) {
    int bar = name.indexOf('|');
    return Stream.of(name.substring(0, bar), name.substring(bar + 1))
        .filter(end -> node(end).isEmpty())
        .findFirst()
        .map(this::unknown)
        .orElseGet(() -> new HistoryResult.EntityNotFound(name, List.of()));
  }

  private HistoryResult unknown(String name) {
    return new HistoryResult.EntityNotFound(name, DidYouMean.suggestions(name, allNames()));
  }

  private static EntityId entity(Map.Entry<EntityKind, String> found) {
    return new EntityId(found.getKey(), found.getValue());
  }
}
