// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.actors.backup.BackupRow.Event;
import io.selvedge.actors.backup.BackupRow.SerializedPayload;
import io.selvedge.actors.backup.BackupRow.Snapshot;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Converts a backup row to and from one line of JSON. A JSON payload is embedded as is. Any other
 * payload, and JSON that would not round-trip byte for byte, is encoded as base64.
 */
final class BackupRowCodec {
  static final ObjectMapper JSON =
      new ObjectMapper()
          .enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
  private static final String EVENT = "event";
  private static final String SNAPSHOT = "snapshot";

  private BackupRowCodec() {}

  static ObjectNode write(BackupRow row) {
    var line = JSON.createObjectNode();
    line.put(row instanceof Event ? EVENT : SNAPSHOT, row.entity());
    line.put("number", row.number());
    switch (row) {
      case Event event -> {
        line.put("at", Instant.ofEpochMilli(event.writtenAt()).toString());
        line.put("writer", event.writer());
        if (event.deleted()) {
          line.put("deleted", true);
        }
        if (!event.adapter().isEmpty()) {
          line.put("adapter", event.adapter());
        }
        if (!event.tags().isEmpty()) {
          event.tags().forEach(line.putArray("tags")::add);
        }
        write(line, event.content());
        write(line, event.meta());
      }
      case Snapshot snapshot -> {
        line.put("at", Instant.ofEpochMilli(snapshot.writtenAt()).toString());
        write(line, snapshot.content());
        write(line, snapshot.meta());
      }
    }
    return line;
  }

  /**
   * Parses one line of a backup. Throws an {@link IOException} or {@link IllegalArgumentException}
   * if the line is invalid.
   */
  static BackupRow read(JsonNode line) throws IOException {
    boolean isEvent = line.has(EVENT);
    var entity = line.required(isEvent ? EVENT : SNAPSHOT).asText();
    long number = line.required("number").longValue();
    long at = Instant.parse(line.required("at").asText()).toEpochMilli();
    var content = content(line);
    var meta = line.has("meta") ? content(line.get("meta")) : null;
    if (!isEvent) {
      return new Snapshot(entity, number, at, content, meta);
    }
    var tags = new TreeSet<String>();
    line.path("tags").forEach(tag -> tags.add(tag.asText()));
    return new Event(
        entity,
        number,
        line.path("deleted").asBoolean(),
        line.required("writer").asText(),
        at,
        line.path("adapter").asText(),
        tags,
        content,
        meta);
  }

  private static void write(ObjectNode line, @Nullable SerializedPayload content) {
    if (content != null && line.has("serializer")) {
      write(line.putObject("meta"), content);
    } else if (content != null) {
      line.put("serializer", content.serializer());
      line.put("type", content.manifest());
      byte[] bytes = content.bytes().toArray();
      var payload = json(bytes);
      if (payload == null) {
        line.put("bytes", Base64.getEncoder().encodeToString(bytes));
      } else {
        line.set("payload", payload);
      }
    }
  }

  private static SerializedPayload content(JsonNode line) throws IOException {
    byte[] bytes =
        line.has("payload")
            ? JSON.writeValueAsBytes(line.get("payload"))
            : Base64.getDecoder().decode(line.required("bytes").asText());
    return new SerializedPayload(
        line.required("serializer").intValue(), line.required("type").asText(), Bytes.of(bytes));
  }

  private static @Nullable JsonNode json(byte[] bytes) {
    if (bytes.length == 0 || bytes[0] != '{') {
      return null;
    }
    try {
      var payload = JSON.readTree(bytes);
      return Bytes.of(JSON.writeValueAsBytes(payload)).equals(Bytes.of(bytes)) ? payload : null;
    } catch (IOException | NumberFormatException noJson) {
      return null;
    }
  }
}
