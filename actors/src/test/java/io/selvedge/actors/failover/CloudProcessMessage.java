// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import java.util.Optional;
import java.util.SortedSet;

/** A message from a cloud node process to the failover test, written as one line of JSON. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @JsonSubTypes.Type(name = "state", value = CloudProcessMessage.State.class),
  @JsonSubTypes.Type(name = "reply", value = CloudProcessMessage.Reply.class),
  @JsonSubTypes.Type(name = "published", value = CloudProcessMessage.Published.class)
})
sealed interface CloudProcessMessage {
  JsonMapper JSON = new JsonMapper();

  /**
   * The current state of the cloud node, sent several times per second.
   *
   * @param up the members that this node sees as Up and reachable
   * @param owner whether this node hosts the Fabric entity
   */
  record State(SortedSet<String> up, boolean owner) implements CloudProcessMessage {}

  /**
   * A client on this node received a reply to a command.
   *
   * @param entity the persistence id of the entity
   * @param events the number of events that the command caused
   * @param revision the revision of the declared Community, or 0 for other commands
   */
  record Reply(String entity, int events, long revision) implements CloudProcessMessage {}

  /** An entity on this node published a record. */
  record Published(String slot, String version, String hash) implements CloudProcessMessage {
    static Published of(SignedRecord record) {
      return new Published(
          record.slot().toString(), record.version().toString(), Sha256.of(record.bytes()).hex());
    }
  }

  default String line() {
    try {
      return JSON.writeValueAsString(this);
    } catch (JsonProcessingException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Parses a line of process output. Returns empty if the line is not a complete message. */
  static Optional<CloudProcessMessage> parse(String line) {
    try {
      return line.startsWith("{\"type\":")
          ? Optional.of(JSON.readValue(line, CloudProcessMessage.class))
          : Optional.empty();
    } catch (JsonProcessingException truncated) {
      // A kill truncated the line, and also killed the client that received the reply.
      return Optional.empty();
    }
  }
}
