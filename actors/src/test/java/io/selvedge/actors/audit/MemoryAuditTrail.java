// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.audit.FabricStatusBuilder.TimestampedFact;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An in-memory audit log that replays all recorded events for each query. Thread-safe. */
public final class MemoryAuditTrail implements AuditTrail, EntityNameResolver {
  private final Map<EntityId, List<AuditEvent>> eventsByEntity = new TreeMap<>();
  private final Map<EntityKind, Map<String, Naming>> names = new TreeMap<>();

  private record Naming(String entity, long since) {}

  private record Part(EntityId entity, String part) {}

  public synchronized void record(List<AuditEvent> events) {
    for (var next : events) {
      var known = eventsByEntity.computeIfAbsent(next.entity(), _ -> new ArrayList<>());
      if (next.entry().sequence() == known.size() + 1) {
        known.add(next);
        name(next.entity(), next.entity().id(), 0);
        if (next.name() != null) {
          name(next.entity(), next.name(), next.millis());
        }
      } else if (next.entry().sequence() > known.size()) {
        throw new IllegalArgumentException(
            "audit history of " + next.entity() + " is missing an event");
      }
    }
  }

  @Override
  public synchronized List<FabricStatus.NodeHealthPeriod> outagesOf(String node) {
    var outages = new ArrayList<FabricStatus.NodeHealthPeriod>();
    for (var event : eventsByEntity.values().stream().flatMap(List::stream).toList()) {
      for (var change : event.changes()) {
        if (change.part().equals(AuditFactChange.OFFLINE_PART + node)) {
          var at = Instant.ofEpochMilli(event.millis());
          outages.add(
              change.fact() == null
                  ? new FabricStatus.NodeHealthPeriod(
                      "offline", null, outages.removeLast().since(), at)
                  : new FabricStatus.NodeHealthPeriod("offline", null, at, null));
        }
      }
    }
    return outages;
  }

  private void name(EntityId entity, String name, long since) {
    names
        .computeIfAbsent(entity.kind(), _ -> new HashMap<>())
        .merge(
            name,
            new Naming(entity.id(), since),
            (known, newer) -> newer.since() >= known.since() ? newer : known);
  }

  @Override
  public synchronized HistoryResult history(Query query) {
    return switch (resolve(query.kind(), query.name())) {
      case Resolution.Unresolved(var why) -> why;
      case Resolution.Entity(var id) -> new HistoryResult.Entries(entries(id, query), null);
    };
  }

  private List<AuditHistoryEntry> entries(EntityId id, Query query) {
    var matches =
        eventsByEntity.getOrDefault(id, List.of()).stream()
            .filter(each -> each.entry().sequence() > query.after())
            .filter(each -> isWithin(each.millis(), query))
            .map(AuditEvent::entry)
            .filter(each -> query.notes() || !Query.BOOKKEEPING_EVENTS.contains(each.event()))
            .toList();
    var all = matches.stream();
    var limited =
        query.after() > 0
            ? all.limit(query.limit())
            : all.sorted(AuditHistorySorter.BY_TIME)
                .skip(Math.max(0, matches.size() - query.limit()));
    return AuditHistorySorter.of(limited.toList());
  }

  private static boolean isWithin(long millis, Query query) {
    var since = query.since();
    var until = query.until();
    return (since == null || millis >= since.toEpochMilli())
        && (until == null || millis < until.toEpochMilli());
  }

  @Override
  public synchronized FabricStatus statusAt(Instant moment) {
    var last = new LinkedHashMap<Part, AuditEvent>();
    var current = new HashMap<Part, AuditFactChange>();
    var health = new HashMap<Part, TreeMap<Long, AuditFactChange>>();
    for (var event : eventsByEntity.values().stream().flatMap(List::stream).toList()) {
      for (var change : event.changes()) {
        var part = new Part(event.entity(), change.part());
        var known = last.get(part);
        if (change.isAppendOnly()) {
          append(health.computeIfAbsent(part, _ -> new TreeMap<>()), event, change);
        } else if (event.millis() <= moment.toEpochMilli()
            && (known == null || known.millis() <= event.millis())
            && !change.confirms(factOf(current.get(part)))) {
          last.put(part, event);
          current.put(
              part, new AuditFactChange(change.part(), change.after(factOf(current.get(part)))));
        }
      }
    }
    var builder = new FabricStatusBuilder();
    current.forEach((part, change) -> {
      var since = last.get(part);
      if (change.fact() != null && since != null) {
        var at = Instant.ofEpochMilli(since.millis());
        builder.add(new TimestampedFact(part.entity(), at, change.fact(), null));
      }
    });
    health.forEach((part, changes) -> {
      var valid = changes.floorEntry(moment.toEpochMilli());
      var until = changes.higherKey(moment.toEpochMilli());
      var fact = valid == null ? null : valid.getValue().fact();
      if (valid != null && fact != null) {
        builder.add(
            new TimestampedFact(
                part.entity(),
                Instant.ofEpochMilli(valid.getKey()),
                fact,
                until == null ? null : Instant.ofEpochMilli(until)));
      }
    });
    return builder.at(moment, this::nodeNames);
  }

  private static void append(
      NavigableMap<Long, AuditFactChange> changes, AuditEvent event, AuditFactChange change) {
    var previous = changes.isEmpty() ? null : changes.lastEntry().getValue().fact();
    if (!change.confirms(previous)) {
      changes.put(
          Math.max(event.millis(), changes.isEmpty() ? 0 : changes.lastKey() + 1),
          new AuditFactChange(change.part(), change.after(previous)));
    }
  }

  @Override
  public synchronized Map<String, String> nodeNames() {
    var nodeNames = new LinkedHashMap<String, String>();
    eventsByEntity.values().stream()
        .flatMap(List::stream)
        .filter(event -> event.entity().kind() == EntityKind.NODE)
        .sorted(Comparator.comparingLong(AuditEvent::millis))
        .forEach(event ->
            Stream.ofNullable(event.name())
                .forEach(name -> nodeNames.putLast(event.entity().id(), name)));
    return nodeNames;
  }

  private static @Nullable AuditedStateFact factOf(@Nullable AuditFactChange change) {
    return change == null ? null : change.fact();
  }

  @Override
  public synchronized @Nullable Instant firstEventTime() {
    return eventsByEntity.values().stream()
        .flatMap(List::stream)
        .map(event -> Instant.ofEpochMilli(event.millis()))
        .min(Comparator.naturalOrder())
        .orElse(null);
  }

  @Override
  public SortedMap<EntityKind, String> findByName(String name) {
    var named = new TreeMap<EntityKind, String>();
    names.forEach((kind, known) -> {
      if (known.containsKey(name)) {
        named.put(kind, known.get(name).entity());
      }
    });
    return named;
  }

  @Override
  public Collection<String> allNames() {
    return names.entrySet().stream()
        .filter(kind -> kind.getKey() != EntityKind.TUNNEL)
        .flatMap(kind -> kind.getValue().keySet().stream())
        .toList();
  }
}
