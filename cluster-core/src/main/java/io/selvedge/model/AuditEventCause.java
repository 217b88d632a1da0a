// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;

/**
 * The reason for a reported decision or event: a human-readable rule and the records that triggered
 * it, each as {@code type subject@version}. Its size is limited so that many reports fit in one
 * datagram.
 *
 * @param preexisting whether the report describes a state that already existed, for example at
 *     startup, rather than a change that has just happened
 */
public record AuditEventCause(String rule, List<String> records, boolean preexisting) {
  public static final int TEXT_MAX = 240;
  public static final int RECORDS_MAX = 4;

  public AuditEventCause {
    records = List.copyOf(records);
    if (records.size() > RECORDS_MAX) {
      throw new IllegalArgumentException(
          "a cause can refer to at most %d records".formatted(RECORDS_MAX));
    }
    check(rule);
    records.forEach(AuditEventCause::check);
  }

  /**
   * Creates a cause, truncating long texts and dropping all but the first {@value #RECORDS_MAX}
   * records.
   */
  public static AuditEventCause of(String rule, List<String> records) {
    return new AuditEventCause(
        truncate(rule),
        records.stream().limit(RECORDS_MAX).map(AuditEventCause::truncate).toList(),
        false);
  }

  public static AuditEventCause of(String rule) {
    return of(rule, List.of());
  }

  public AuditEventCause asPreexisting() {
    return new AuditEventCause(rule, records, true);
  }

  /**
   * Truncates a text to {@value #TEXT_MAX} characters, ending it with an ellipsis if it was longer.
   */
  public static String truncate(String text) {
    return TextTruncator.truncate(text, TEXT_MAX);
  }

  private static void check(String text) {
    if (text.length() > TEXT_MAX) {
      throw new IllegalArgumentException(
          "the text of a cause must not exceed %d characters".formatted(TEXT_MAX));
    }
  }

  @Override
  public String toString() {
    return records.isEmpty() ? rule : rule + " (" + String.join(", ", records) + ")";
  }
}
