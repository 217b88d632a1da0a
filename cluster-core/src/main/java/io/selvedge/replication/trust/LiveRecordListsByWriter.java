// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.Roster;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.Sha256;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The rosters in effect for one scope, by writer. A roster is an authority's signed list of its own
 * live records, published in one or more slices. The latest roster whose slices have all arrived is
 * in effect, so the previous roster applies until the last slice of a new one arrives.
 */
public final class LiveRecordListsByWriter {
  private final Map<RecordPublicKey, CompleteRoster> complete = new HashMap<>();

  private LiveRecordListsByWriter() {}

  private record CompleteRoster(long publication, Set<Bytes> hashes) {}

  /** Returns the rosters in effect among the records of one scope. */
  public static LiveRecordListsByWriter of(Collection<DecodedRecord> scope) {
    var slices = new HashMap<RecordPublicKey, List<Roster>>();
    for (var record : scope) {
      if (record.payload() instanceof Roster roster) {
        var writer = record.writer();
        slices.computeIfAbsent(writer, _ -> new ArrayList<>()).add(roster);
      }
    }
    var rosters = new LiveRecordListsByWriter();
    slices.forEach(rosters::assemble);
    return rosters;
  }

  /**
   * Returns the hash that identifies a record in a roster (an authority's list of its live
   * records).
   */
  public static Bytes hash(RecordType type, RecordSubjectId subject) {
    return Sha256.of(type, subject);
  }

  /**
   * Returns whether the record is deleted because its writer's roster (list of live records) omits
   * it. Always false for records without a publication number, and for trust bundles, rosters and
   * revocations.
   */
  public boolean isDeleted(RecordHeader header) {
    var live = complete.get(header.writer());
    return live != null
        && header.publication() > 0
        && header.publication() <= live.publication()
        && !RecordGcRules.isPermanent(header.type())
        && !live.hashes().contains(hash(header.type(), header.subject()));
  }

  /**
   * The result of looking up a record in the rosters of a scope, which are the authorities' lists
   * of live records.
   */
  enum LookupResult {
    /**
     * No authority's list of live records has arrived in full, so the record's status is unknown.
     */
    UNKNOWN,
    /** At least one authority lists the record as live. */
    YES,
    /**
     * At least one authority's list of live records has arrived in full, but no list contains the
     * record.
     */
    NO
  }

  /**
   * Returns whether any of the matching writers lists the record as live in its roster, regardless
   * of when the record was published.
   */
  LookupResult lookUp(
      RecordType type, RecordSubjectId subject, Predicate<RecordPublicKey> writers) {
    var name = hash(type, subject);
    var listed = LookupResult.UNKNOWN;
    for (var roster : complete.entrySet()) {
      if (writers.test(roster.getKey())) {
        if (roster.getValue().hashes().contains(name)) {
          return LookupResult.YES;
        }
        listed = LookupResult.NO;
      }
    }
    return listed;
  }

  private void assemble(RecordPublicKey writer, List<Roster> slices) {
    var publications = new TreeMap<Long, List<Roster>>(Comparator.reverseOrder());
    for (var slice : slices) {
      publications.computeIfAbsent(slice.publication(), _ -> new ArrayList<>()).add(slice);
    }
    publications.forEach((publication, own) -> {
      if (!complete.containsKey(writer) && isComplete(own)) {
        var hashes = new TreeSet<Bytes>();
        own.forEach(slice -> hashes.addAll(slice.live()));
        complete.put(writer, new CompleteRoster(publication, hashes));
      }
    });
  }

  private static boolean isComplete(List<Roster> publication) {
    int count = publication.getFirst().slices();
    return publication.stream().allMatch(slice -> slice.slices() == count)
        && publication.stream().mapToInt(Roster::slice).distinct().count() == count;
  }
}
