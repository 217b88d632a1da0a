// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * A VICI message: an ordered tree of named values, lists and sections. Values are byte strings,
 * which are UTF-8 text except for certificates and keys. Immutable.
 */
public final class ViciMessage {
  public static final ViciMessage EMPTY = new ViciMessage(new LinkedHashMap<>());

  private final SequencedMap<String, Element> elements;

  private ViciMessage(SequencedMap<String, Element> elements) {
    this.elements = Collections.unmodifiableSequencedMap(elements);
  }

  /** An element of a VICI message: a value, a list or a section. */
  sealed interface Element {
    /** A byte string value. The array is exposed only to the codec. */
    final class Value implements Element {
      private final byte[] bytes;

      Value(byte[] bytes) {
        this.bytes = bytes;
      }

      byte[] bytes() {
        return bytes;
      }

      String text() {
        return new String(bytes, StandardCharsets.UTF_8);
      }

      @Override
      public boolean equals(@Nullable Object other) {
        return other instanceof Value that && Arrays.equals(bytes, that.bytes);
      }

      @Override
      public int hashCode() {
        return Arrays.hashCode(bytes);
      }
    }

    record ValueList(List<Value> values) implements Element {
      public ValueList {
        values = List.copyOf(values);
      }
    }

    record Section(ViciMessage message) implements Element {}
  }

  public static Builder builder() {
    return new Builder();
  }

  SequencedMap<String, Element> elements() {
    return elements;
  }

  /** Returns the named value as text, or null if there is no such value. */
  public @Nullable String text(String name) {
    return elements.get(name) instanceof Element.Value value ? value.text() : null;
  }

  public String text(String name, String fallback) {
    String text = text(name);
    return text == null ? fallback : text;
  }

  /** Returns the named value as a decimal number, or 0 if the value is missing or not a number. */
  public long number(String name) {
    try {
      return Long.parseLong(text(name, "0"));
    } catch (NumberFormatException notANumber) {
      return 0;
    }
  }

  public byte @Nullable [] bytes(String name) {
    return elements.get(name) instanceof Element.Value value ? value.bytes().clone() : null;
  }

  /** Returns the items of the named list as text, or an empty list if there is no such list. */
  public List<String> texts(String name) {
    return elements.get(name) instanceof Element.ValueList(var values)
        ? values.stream().map(Element.Value::text).toList()
        : List.of();
  }

  /** Returns the named section, or the empty message if there is no such section. */
  public ViciMessage section(String name) {
    return elements.get(name) instanceof Element.Section(var message) ? message : EMPTY;
  }

  /** Returns the top-level sections of this message by name, in order. */
  public SequencedMap<String, ViciMessage> sections() {
    var sections = new LinkedHashMap<String, ViciMessage>();
    elements.forEach((name, element) -> {
      if (element instanceof Element.Section(var message)) {
        sections.put(name, message);
      }
    });
    return sections;
  }

  public boolean isEmpty() {
    return elements.isEmpty();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ViciMessage that
        && List.copyOf(elements.entrySet()).equals(List.copyOf(that.elements.entrySet()));
  }

  @Override
  public int hashCode() {
    return elements.hashCode();
  }

  /** Returns only the element names, because values may contain private keys. */
  @Override
  public String toString() {
    return elements.keySet().toString();
  }

  /**
   * Builds a VICI message. Adding an element with an existing name replaces the earlier element.
   */
  public static final class Builder {
    private final LinkedHashMap<String, Element> elements = new LinkedHashMap<>();

    private Builder() {}

    public Builder put(String name, String value) {
      return put(name, value.getBytes(StandardCharsets.UTF_8));
    }

    public Builder put(String name, byte[] value) {
      elements.put(name, new Element.Value(value.clone()));
      return this;
    }

    public Builder list(String name, List<String> items) {
      return listBytes(
          name, items.stream().map(item -> item.getBytes(StandardCharsets.UTF_8)).toList());
    }

    public Builder listBytes(String name, List<byte[]> items) {
      var values = new ArrayList<Element.Value>();
      for (byte[] item : items) {
        values.add(new Element.Value(item.clone()));
      }
      elements.put(name, new Element.ValueList(values));
      return this;
    }

    public Builder section(String name, ViciMessage message) {
      elements.put(name, new Element.Section(message));
      return this;
    }

    public ViciMessage build() {
      return new ViciMessage(new LinkedHashMap<>(elements));
    }
  }
}
