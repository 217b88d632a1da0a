// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.persistence.jdbc.query.javadsl.JdbcReadJournal;
import akka.persistence.query.PersistenceQuery;
import akka.projection.eventsourced.EventEnvelope;
import akka.projection.jdbc.javadsl.JdbcHandler;
import akka.serialization.jackson.JacksonObjectMapperProvider;
import akka.stream.javadsl.Sink;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.actors.persistence.ProjectionJdbcSession;
import io.selvedge.failure.FailureReporter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/**
 * Writes a batch of journal events to the audit tables, in the same transaction that stores the
 * projection's offset.
 *
 * <p>The journal reader skips a sequence number that does not appear within a few seconds, for
 * example when a cloud node freezes between writing and committing. If a later event of the same
 * entity reveals such a gap, this handler reads the missing events directly from the journal.
 * Events that have expired also leave gaps; see {@link AuditRetentionCheckpoint}.
 */
final class AuditProjectionHandler
    extends JdbcHandler<List<EventEnvelope<Object>>, ProjectionJdbcSession> {
  private static final FailureReporter FAILURE = FailureReporter.ofAuthority();

  private final ActorSystem<?> system;
  private final ObjectMapper json;

  AuditProjectionHandler(ActorSystem<?> system) {
    this.system = system;
    this.json = mapper(system);
  }

  /** Returns the mapper for the events in {@link AuditHistoryEntry#details}. */
  static ObjectMapper mapper(ActorSystem<?> system) {
    return JacksonObjectMapperProvider.get(system).getOrCreate("jackson-json", Optional.empty());
  }

  @Override
  public void process(ProjectionJdbcSession session, List<EventEnvelope<Object>> events)
      throws Exception {
    try {
      record(session, events);
      FAILURE.clear();
    } catch (Exception failed) {
      FAILURE.retrying("failed to write the audit log", failed);
      throw failed;
    }
  }

  private void record(ProjectionJdbcSession session, List<EventEnvelope<Object>> events)
      throws Exception {
    session.withConnection(connection -> {
      var recorder = new JdbcAuditRecorder(connection);
      var last = new HashMap<EntityId, JdbcAuditRecorder.RecordedPosition>();
      var auditEvents = new ArrayList<AuditEvent>();
      for (var event : events) {
        var entity = PersistenceIds.of(event.persistenceId());
        var known = last.containsKey(entity) ? last.get(entity) : recorder.last(entity);
        for (var fresh : unrecordedEvents(known.sequence(), entity, event)) {
          known = recorder.skipExpired(known, fresh);
          var next = fresh.withCorrectedTime(known.happened());
          auditEvents.add(next);
          known = known.advance(next.entry());
        }
        last.put(entity, known);
      }
      recorder.record(auditEvents);
      return auditEvents.size();
    });
  }

  /**
   * Returns the given event and any earlier events of its entity that are not yet in the audit
   * tables.
   */
  private List<AuditEvent> unrecordedEvents(
      long known, EntityId entity, EventEnvelope<Object> event) throws JsonProcessingException {
    long sequence = event.sequenceNr();
    var fresh = new ArrayList<AuditEvent>();
    if (sequence > known + 1) {
      fresh.addAll(readMissing(entity, known + 1, sequence - 1));
    }
    if (sequence > known) {
      fresh.add(read(entity, sequence, event.event(), event.timestamp()));
    }
    return fresh;
  }

  private List<AuditEvent> readMissing(EntityId entity, long from, long to)
      throws JsonProcessingException {
    var journal =
        PersistenceQuery.get(Adapter.toClassic(system))
            .getReadJournalFor(JdbcReadJournal.class, JdbcReadJournal.Identifier());
    var found =
        journal
            .currentEventsByPersistenceId(PersistenceIds.of(entity).id(), from, to)
            .runWith(Sink.seq(), system)
            .toCompletableFuture()
            .join();
    if (!found.isEmpty()) {
      system
          .log()
          .warn(
              "audit projection of {} missed events {} to {}; read them directly"
                  + " from the journal",
              entity,
              from,
              to);
    }
    var auditEvents = new ArrayList<AuditEvent>();
    for (var event : found) {
      auditEvents.add(read(entity, event.sequenceNr(), event.event(), event.timestamp()));
    }
    return auditEvents;
  }

  private AuditEvent read(EntityId entity, long sequence, Object event, long timestamp)
      throws JsonProcessingException {
    return AuditEventMapper.read(
        entity, sequence, event, Instant.ofEpochMilli(timestamp), json.writeValueAsString(event));
  }
}
