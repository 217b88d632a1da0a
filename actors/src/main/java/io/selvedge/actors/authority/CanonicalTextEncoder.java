// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Bytes;
import io.selvedge.replication.record.Sha256;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes Java records as canonical text, for digests that must remain stable when a field is
 * added.
 *
 * <p>Empty, zero and false values are omitted, so a new field changes only the digests of values
 * that use it. The order and types of fields do not affect the result, but their names do. Every
 * part is prefixed with its length, which makes the encoding unambiguous.
 */
final class CanonicalTextEncoder {
  private static final ClassValue<List<RecordComponent>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
          return Arrays.stream(type.getRecordComponents())
              .sorted(Comparator.comparing(RecordComponent::getName))
              .toList();
        }
      };

  private CanonicalTextEncoder() {}

  static String digest(Record value) {
    return Sha256.of(Bytes.utf8(of(value))).hex();
  }

  static String of(@Nullable Object value) {
    var text = new StringBuilder();
    write(value, text);
    return text.toString();
  }

  private static void write(@Nullable Object value, StringBuilder to) {
    switch (value) {
      case null -> {}
      case Record fields -> group('{', fields(fields), to);
      case Map<?, ?> map ->
          group(
              '<',
              map.entrySet().stream()
                  .flatMap(entry -> List.of(of(entry.getKey()), of(entry.getValue())).stream())
                  .toList(),
              to);
      case Collection<?> all -> group('[', all.stream().map(CanonicalTextEncoder::of).toList(), to);
      case Enum<?> constant -> to.append(constant.name());
      case Boolean truth -> to.append(truth ? "1" : "");
      case Number number -> to.append(number.longValue() == 0 ? "" : number);
      default -> to.append(value);
    }
  }

  private static void group(char kind, List<String> parts, StringBuilder to) {
    if (!parts.isEmpty()) {
      to.append(kind);
      parts.forEach(part -> to.append(part.length()).append(':').append(part));
    }
  }

  private static List<String> fields(Record value) {
    return FIELDS.get(value.getClass()).stream()
        .map(field -> List.of(field.getName(), of(read(field, value))))
        .filter(field -> !field.getLast().isEmpty())
        .flatMap(List::stream)
        .toList();
  }

  private static @Nullable Object read(RecordComponent field, Record value) {
    try {
      return field.getAccessor().invoke(value);
    } catch (ReflectiveOperationException hidden) {
      throw new IllegalArgumentException("failed to read record component " + field, hidden);
    }
  }
}
