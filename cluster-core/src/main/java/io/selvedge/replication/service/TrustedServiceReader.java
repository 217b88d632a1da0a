// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedAuthorities;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Derives the trusted services from the stored records. For each service part it uses the record of
 * the highest-priority authority. It reads only changed records, unless the set of authorities
 * changes. Not thread-safe.
 */
public final class TrustedServiceReader {
  private final Set<RecordSlotKey> changed = new HashSet<>();
  private TrustedServices services = TrustedServices.NONE;
  private @Nullable List<RecordPublicKey> writers;

  /** Marks a service record as changed after it was stored or removed. */
  public void markChanged(SignedRecord record) {
    if (writers != null) {
      changed.add(record.slot());
    }
  }

  /** Returns the current trusted services, or null if nothing has changed since the last call. */
  public @Nullable TrustedServices read(IndexedRecordSet stored, TrustedAuthorities trust) {
    var authorities = trust.activeAuthorities();
    boolean rebuild = !authorities.equals(writers);
    if (!rebuild && changed.isEmpty()) {
      return null;
    }
    var change = (rebuild ? TrustedServices.NONE : services).toBuilder();
    if (rebuild) {
      int type = RecordType.SERVICE_SPEC.number();
      for (var scope : stored.scopes()) {
        apply(stored.matching(scope, entry -> entry.type() == type), authorities, change);
      }
    } else {
      changed.forEach(slot -> remove(slot, change));
      changed.forEach(slot -> apply(candidates(slot, stored, authorities), authorities, change));
    }
    changed.clear();
    writers = authorities;
    services = change.build();
    return services;
  }

  /** Retains the part of an edge that was created again, and thus has another scope. */
  private void remove(RecordSlotKey slot, TrustedServices.Builder change) {
    var part = ServiceRecordSplitter.of(slot.subject());
    var known = part == null ? null : services.part(part);
    if (part != null
        && known != null
        && slot.scope().equals(ServiceRecordSplitter.scope(part, known))) {
      change.put(part, null);
    }
  }

  private static List<SignedRecord> candidates(
      RecordSlotKey slot, IndexedRecordSet stored, List<RecordPublicKey> authorities) {
    return authorities.stream()
        .map(writer -> new RecordSlotKey(slot.scope(), slot.type(), slot.subject(), writer))
        .flatMap(each -> stored.records(each).stream())
        .toList();
  }

  /**
   * Applies service records so that the record of the highest-priority authority wins. If an
   * authority signed two conflicting records with the same version, both are skipped.
   */
  private static void apply(
      List<SignedRecord> records,
      List<RecordPublicKey> authorities,
      TrustedServices.Builder change) {
    for (var writer : authorities.reversed()) {
      var bySlot =
          records.stream()
              .filter(record -> record.writer().equals(writer))
              .collect(Collectors.groupingBy(SignedRecord::slotHash));
      for (var slot : bySlot.values()) {
        var record = slot.getFirst();
        var part = ServiceRecordSplitter.of(record.subject());
        if (slot.size() == 1
            && part != null
            && record.decodePayload() instanceof ServiceSpec spec
            && spec.id().equals(ServiceRecordSplitter.serviceOf(part))
            && ((spec.pods().isEmpty() && ServiceRecordSplitter.isEdgePart(part))
                || record.scope().equals(ServiceRecordSplitter.scope(part, spec)))) {
          change.put(part, spec, record.version());
        }
      }
    }
  }
}
