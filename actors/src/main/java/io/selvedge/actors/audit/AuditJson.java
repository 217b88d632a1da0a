// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.model.ReportCause;

/**
 * Converts {@link AuditFact}, {@link ReportCause} and {@link ExpiredEventsCheckpoint} values to and
 * from the JSON that is stored in the database.
 */
final class AuditJson {
  private static final ObjectMapper MAPPER =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private AuditJson() {}

  static AuditFact fact(String json) {
    return read(json, AuditFact.class);
  }

  static ReportCause cause(String json) {
    return read(json, ReportCause.class);
  }

  static ExpiredEventsCheckpoint checkpoint(String json) {
    return read(json, ExpiredEventsCheckpoint.class);
  }

  static String text(ExpiredEventsCheckpoint checkpoint) {
    return write(checkpoint, ExpiredEventsCheckpoint.class);
  }

  static String text(AuditFact fact) {
    return write(fact, AuditFact.class);
  }

  static String text(ReportCause cause) {
    return write(cause, ReportCause.class);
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
