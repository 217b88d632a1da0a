// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.model.AuditEventCause;

/**
 * Converts {@link AuditedStateFact}, {@link AuditEventCause} and {@link AuditRetentionCheckpoint}
 * values to and from the JSON that is stored in the database.
 */
final class AuditJson {
  private static final ObjectMapper MAPPER =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private AuditJson() {}

  static AuditedStateFact fact(String json) {
    return read(json, AuditedStateFact.class);
  }

  static AuditEventCause cause(String json) {
    return read(json, AuditEventCause.class);
  }

  static AuditRetentionCheckpoint checkpoint(String json) {
    return read(json, AuditRetentionCheckpoint.class);
  }

  static String text(AuditRetentionCheckpoint checkpoint) {
    return write(checkpoint, AuditRetentionCheckpoint.class);
  }

  static String text(AuditedStateFact fact) {
    return write(fact, AuditedStateFact.class);
  }

  static String text(AuditEventCause cause) {
    return write(cause, AuditEventCause.class);
  }

  private static <T> T read(String json, Class<T> type) {
    try {
      return MAPPER.readValue(json, type);
    } catch (JsonProcessingException unreadable) {
      throw new AuditUnavailableException(unreadable);
    }
  }

  private static <T> String write(T value, Class<T> type) {
    try {
      return MAPPER.writerFor(type).writeValueAsString(value);
    } catch (JsonProcessingException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
