// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Queries the history by node name, and replaces node ids in the results with names. Names remain
 * valid after a node was revoked or removed. Not thread-safe.
 */
public final class HistoryQueryByNodeName {
  /** The maximum number of nodes with the same name whose histories are combined. */
  private static final int MAX_NODES_PER_NAME = 16;

  /** Matches a word that may be a node id, unless the text explicitly labels it as a UID. */
  private static final Pattern WORD = Pattern.compile("(\\(uid )?[^\\s,;:()|@'\\[\\]]+");

  private final AuditTrail trail;
  private final Map<String, String> namesById = new HashMap<>();
  private @Nullable Map<String, String> namesBySubject;

  /**
   * The result of a query.
   *
   * @param entity the id of the most recent entity with the queried name, to which {@link
   *     AuditTrail.Query#after} refers; null if that entity has no entries
   */
  public record Result(AuditTrail.HistoryResult result, @Nullable String entity) {}

  public HistoryQueryByNodeName(AuditTrail trail) {
    this.trail = trail;
  }

  /** Reads the names on first use, because most polls for new entries need none. */
  private Map<String, String> namesBySubject() {
    var names = namesBySubject;
    if (names == null) {
      names = trail.nodeNames();
      names.forEach((subject, name) -> {
        namesById.put(subject, name);
        namesById.put(subject.substring(subject.indexOf('/') + 1), name);
      });
      namesBySubject = names;
    }
    return names;
  }

  /** Replaces the subjects and UIDs of nodes in a text with the names of the nodes. */
  public String withNames(String text) {
    var _ = namesBySubject();
    return WORD.matcher(text)
        .replaceAll(
            word -> Matcher.quoteReplacement(namesById.getOrDefault(word.group(), word.group())));
  }

  /**
   * Runs a query. If a node was enrolled again under the same name, the result includes the entries
   * of the earlier nodes, unless the query only follows new entries.
   */
  public Result query(AuditTrail.Query query) {
    var latest = trail.history(query);
    var entries = entries(latest);
    var entity =
        entries.stream()
            .map(AuditHistoryEntry::entity)
            .filter(id -> id.kind() != EntityKind.SITE && !query.name().isEmpty())
            .findFirst()
            .map(EntityId::id)
            .orElse(null);
    var earlier = query.after() > 0 ? List.<String>of() : earlierNames(query);
    if (earlier.isEmpty() || latest instanceof AuditTrail.HistoryResult.AmbiguousEntityName) {
      return new Result(latest, entity);
    }
    boolean known = latest instanceof AuditTrail.HistoryResult.Entries;
    var found = new LinkedHashSet<AuditHistoryEntry>();
    var results = new ArrayList<>(List.of(latest));
    for (var name : earlier) {
      var result =
          trail.history(
              new AuditTrail.Query(
                  query.kind(),
                  name,
                  query.since(),
                  query.until(),
                  0,
                  query.limit(),
                  query.notes()));
      known |= result instanceof AuditTrail.HistoryResult.Entries;
      found.addAll(entries(result));
      results.add(result);
    }
    found.addAll(entries);
    var combined = new ArrayList<>(found);
    // An earlier node's last events may follow the first events of its successor.
    combined.sort(Comparator.comparing(AuditHistoryEntry::happened));
    var limited = combined.subList(Math.max(0, combined.size() - query.limit()), combined.size());
    var all = new AuditTrail.HistoryResult.Entries(limited, expiredUntil(results));
    return new Result(known ? all : latest, entity);
  }

  private static @Nullable Instant expiredUntil(List<AuditTrail.HistoryResult> results) {
    Instant latest = null;
    for (var result : results) {
      if (result instanceof AuditTrail.HistoryResult.Entries(_, var until)
          && until != null
          && (latest == null || until.isAfter(latest))) {
        latest = until;
      }
    }
    return latest;
  }

  /** Returns the ids of the earlier nodes or tunnels with the queried name, oldest first. */
  private List<String> earlierNames(AuditTrail.Query query) {
    var names = query.name().split("\\|", 2);
    var all =
        names.length == 1
            ? subjects(names[0])
            : subjects(names[0]).stream()
                .flatMap(one -> subjects(names[1]).stream().map(other -> one + "|" + other))
                .toList();
    return all.subList(0, all.size() - 1);
  }

  private List<String> subjects(String name) {
    var subjects =
        namesBySubject().entrySet().stream()
            .filter(node -> node.getValue().equals(name))
            .map(Map.Entry::getKey)
            .toList();
    return subjects.isEmpty()
        ? List.of(name)
        : subjects.subList(Math.max(0, subjects.size() - MAX_NODES_PER_NAME), subjects.size());
  }

  private static List<AuditHistoryEntry> entries(AuditTrail.HistoryResult result) {
    return result instanceof AuditTrail.HistoryResult.Entries(var entries, _) ? entries : List.of();
  }
}
