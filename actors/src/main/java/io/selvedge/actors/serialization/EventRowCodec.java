// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import akka.actor.ActorSystem;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializers;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.backup.BackupRow.SerializedPayload;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.model.Bytes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.TreeSet;

/**
 * Converts entity events to and from journal rows, in the same format that the entities' actors
 * write.
 */
public final class EventRowCodec {
  private final Serialization serialization;

  public EventRowCodec(ActorSystem system) {
    this.serialization = SerializationExtension.get(system);
  }

  /** Returns the configuration of a local actor system that is used only to serialize events. */
  public static Config settings() {
    return ConfigFactory.parseString("akka.actor.provider = local, akka.loglevel = WARNING")
        .withFallback(JournalJacksonModule.settings())
        .withFallback(ConfigFactory.load())
        .resolve();
  }

  /**
   * Converts an event history to the rows of a new journal, numbering each entity's events from 1.
   */
  public List<BackupRow> rows(List<JournaledEvent> history, Instant at, String writer) {
    var numbers = new HashMap<EntityId, Long>();
    var rows = new ArrayList<BackupRow>();
    for (var each : history) {
      rows.add(row(each, numbers.merge(each.entity(), 1L, Long::sum), at, writer));
    }
    return rows;
  }

  /** Converts one event to a journal row with the given sequence number. */
  BackupRow.Event row(JournaledEvent journaled, long number, Instant at, String writer) {
    var entity = journaled.entity();
    return new BackupRow.Event(
        PersistenceIds.of(entity).id(),
        number,
        false,
        writer,
        at.toEpochMilli(),
        "",
        new TreeSet<>(PersistenceIds.tags(entity)),
        content(journaled.event()),
        null);
  }

  /** Deserializes the entity event in a journal row. */
  public JournaledEvent journaled(BackupRow.Event row) {
    var content = row.content();
    var event =
        serialization
            .deserialize(content.bytes().toArray(), content.serializer(), content.manifest())
            .get();
    return new JournaledEvent(PersistenceIds.of(row.entity()), event);
  }

  private SerializedPayload content(Object event) {
    var serializer = serialization.findSerializerFor(event);
    return new SerializedPayload(
        serializer.identifier(),
        Serializers.manifestFor(serializer, event),
        Bytes.of(serializer.toBinary(event)));
  }
}
