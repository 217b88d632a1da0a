// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.json;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Converts records to and from JSON. Each component is a field. An enum constant is written in
 * lower case with hyphens, and a time, an address or a CIDR as its text.
 *
 * <p>Unknown fields are ignored. A missing field is null if its component is {@link Nullable}, and
 * otherwise empty, zero or false; a missing record, enum constant or time is an error. All readers
 * throw {@link IllegalArgumentException} for invalid input.
 *
 * <p>A <em>tree</em> is a document as maps, lists, strings, numbers and booleans. Jackson only
 * parses and prints trees, because its own binding would load a hundred more classes on an edge.
 */
public final class Json {
  /** The length at which strings from another node are cut. No honest node sends longer ones. */
  private static final int MAX_UNTRUSTED_LENGTH = 4_000;

  private static final Map<Class<?>, List<RecordComponent>> COMPONENTS = new ConcurrentHashMap<>();
  private static final Map<RecordComponent, Boolean> NULLABLE = new ConcurrentHashMap<>();

  private Json() {}

  /** Returns a record, a collection or a map as JSON on a single line. */
  public static String write(Object value) {
    return print(JSON.std, value);
  }

  /** Returns a value as indented JSON with a trailing newline. */
  public static String pretty(Object value) {
    return print(JSON.std.with(JSON.Feature.PRETTY_PRINT_OUTPUT), value) + "\n";
  }

  private static String print(JSON printer, Object value) {
    try {
      return printer.with(JSON.Feature.WRITE_NULL_PROPERTIES).asString(toTree(value));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  public static <T> T read(String text, Class<T> type) {
    return fromTree(parse(text), type);
  }

  /** Parses a JSON object into a tree. */
  public static Map<?, ?> parse(String text) {
    try {
      if (JSON.std.anyFrom(text) instanceof Map<?, ?> fields) {
        return fields;
      }
      throw new IllegalArgumentException("the text is not a JSON object");
    } catch (IOException malformed) {
      throw new IllegalArgumentException("the text is not valid JSON", malformed);
    }
  }

  /**
   * Parses a reply from another node, which may be malicious. Strings are truncated and lose their
   * control characters, so that they cannot control a terminal. Negative integers become zero.
   */
  public static Map<?, ?> parseUntrusted(String text) {
    return (Map<?, ?>) Objects.requireNonNull(sanitize(parse(text)));
  }

  private static @Nullable Object sanitize(@Nullable Object tree) {
    return switch (tree) {
      case String text ->
          TextFormatting.truncate(text, MAX_UNTRUSTED_LENGTH).replaceAll("[\\p{Cc}\\p{Cf}]", " ");
      case Number number when number instanceof Integer || number instanceof Long ->
          Math.max(0, number.longValue());
      case null, default -> mapChildren(tree, Json::sanitize);
    };
  }

  public static @Nullable Object toTree(@Nullable Object value) {
    return switch (value) {
      case Instant _, IpAddress _, Cidr _ -> String.valueOf(value);
      case Enum<?> constant -> EnumNames.kebab(constant);
      case Record record -> fields(record);
      case null, default -> mapChildren(value, Json::toTree);
    };
  }

  /** Returns the tree of a record, as a new map that the caller may change. */
  public static Map<String, @Nullable Object> fields(Record record) {
    var fields = new LinkedHashMap<String, @Nullable Object>();
    try {
      for (var component : components(record.getClass())) {
        fields.put(component.getName(), toTree(component.getAccessor().invoke(record)));
      }
    } catch (ReflectiveOperationException impossible) {
      throw new IllegalStateException(impossible);
    }
    return fields;
  }

  /** Converts the keys, values or items of a map or collection, and returns other values as is. */
  private static @Nullable Object mapChildren(
      @Nullable Object value, UnaryOperator<@Nullable Object> mapper) {
    if (value instanceof Map<?, ?> map) {
      var fields = new LinkedHashMap<String, @Nullable Object>();
      map.forEach((key, each) -> fields.put(String.valueOf(mapper.apply(key)), mapper.apply(each)));
      return fields;
    }
    return value instanceof Collection<?> items ? items.stream().map(mapper).toList() : value;
  }

  /** Converts a tree to a record. Numbers and booleans may also be given as strings. */
  public static <T> T fromTree(@Nullable Object tree, Class<T> type) {
    return type.cast(bind(tree, type, "document"));
  }

  private static Object bind(@Nullable Object tree, Type type, String name) {
    if (type instanceof ParameterizedType generic) {
      var arguments = generic.getActualTypeArguments();
      if (generic.getRawType() == List.class) {
        var items = new ArrayList<Object>();
        for (var item : tree == null ? List.of() : cast(tree, List.class, name)) {
          items.add(bind(item, arguments[0], name));
        }
        return items;
      }
      var entries = new LinkedHashMap<Object, Object>();
      Map<?, ?> fields = tree == null ? Map.of() : cast(tree, Map.class, name);
      fields.forEach((key, each) ->
          entries.put(bind(key, arguments[0], name), bind(each, arguments[1], name)));
      return entries;
    }
    var target = (Class<?>) type;
    if (target.isInstance(tree)) {
      return Objects.requireNonNull(tree);
    }
    if (tree instanceof Map<?, ?> fields
        && target.isRecord()
        && target != IpAddress.class
        && target != Cidr.class) {
      return construct(target, fields);
    }
    if (tree == null && !target.isPrimitive() && target != String.class) {
      throw new IllegalArgumentException(name + " is missing");
    }
    try {
      return scalar(target, tree != null ? tree.toString() : target == String.class ? "" : "0");
    } catch (IllegalArgumentException | DateTimeException | ArithmeticException invalid) {
      throw new IllegalArgumentException("invalid %s '%s'".formatted(name, tree), invalid);
    }
  }

  private static <T> T cast(Object tree, Class<T> type, String name) {
    if (!type.isInstance(tree)) {
      throw new IllegalArgumentException("%s is not a %s".formatted(name, type.getSimpleName()));
    }
    return type.cast(tree);
  }

  private static Object scalar(Class<?> type, String text) {
    return switch (type.getSimpleName()) {
      case "String" -> text;
      case "boolean", "Boolean" -> Boolean.valueOf(text);
      case "int", "Integer" -> Integer.valueOf(text);
      case "long", "Long" -> Long.valueOf(text);
      case "double", "Double" -> Double.valueOf(text);
      case "IpAddress" -> IpAddress.parse(text);
      case "Cidr" -> Cidr.parse(text);
      case "Instant" -> {
        var time = Instant.parse(text);
        var _ = time.toEpochMilli(); // Rejects the times that arithmetic cannot handle.
        yield time;
      }
      default -> {
        for (var constant : type.isEnum() ? type.getEnumConstants() : new Object[0]) {
          if (text.equals(toTree(constant))) {
            yield constant;
          }
        }
        throw new IllegalArgumentException("not a " + type.getSimpleName());
      }
    };
  }

  private static Object construct(Class<?> type, Map<?, ?> fields) {
    var types = new ArrayList<Class<?>>();
    var values = new ArrayList<@Nullable Object>();
    for (var component : components(type)) {
      var tree = fields.get(component.getName());
      types.add(component.getType());
      values.add(
          tree == null && isNullable(component)
              ? null
              : bind(tree, component.getGenericType(), component.getName()));
    }
    try {
      var constructor = type.getDeclaredConstructor(types.toArray(new Class<?>[0]));
      constructor.setAccessible(true);
      return constructor.newInstance(values.toArray());
    } catch (ReflectiveOperationException failed) {
      throw failed.getCause() instanceof IllegalArgumentException rejected
          ? rejected
          : new IllegalStateException(failed);
    }
  }

  public static List<RecordComponent> components(Class<?> record) {
    return COMPONENTS.computeIfAbsent(
        record,
        _ -> {
          var components = List.of(record.getRecordComponents());
          components.forEach(each -> each.getAccessor().setAccessible(true));
          return components;
        });
  }

  /** Returns whether one of the {@link #components} may be null. */
  public static boolean isNullable(RecordComponent component) {
    return NULLABLE.computeIfAbsent(
        component, _ -> component.getAnnotatedType().isAnnotationPresent(Nullable.class));
  }
}
