// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.stream.IntStream;

/**
 * Compares and combines a live Kubernetes object with its desired fields. A desired field whose
 * value is null must be absent.
 */
public final class KubeObjectFieldMerger {
  private KubeObjectFieldMerger() {}

  /**
   * Returns whether an object has all desired values. Lists must have exactly the desired items.
   */
  public static boolean matches(JsonNode existing, JsonNode target) {
    return matches(existing, target, false);
  }

  /**
   * Returns whether an object has all desired values.
   *
   * @param allowsOtherItems whether lists may have further items and another order
   */
  static boolean matches(JsonNode existing, JsonNode target, boolean allowsOtherItems) {
    if (target.isNull()) {
      return existing.isMissingNode() || existing.isNull();
    }
    if (target.isObject()) {
      return target.properties().stream()
          .allMatch(
              field -> matches(existing.path(field.getKey()), field.getValue(), allowsOtherItems));
    }
    if (target.isArray() && allowsOtherItems) {
      return target
          .valueStream()
          .allMatch(item -> existing.valueStream().anyMatch(other -> matches(other, item, true)));
    }
    if (target.isArray()) {
      return existing.size() == target.size()
          && IntStream.range(0, target.size())
              .allMatch(at -> matches(existing.path(at), target.path(at)));
    }
    return existing.asText().equals(target.asText());
  }

  /** Copies the desired values into an object, and preserves fields such as the ClusterIP. */
  public static ObjectNode overlay(ObjectNode object, JsonNode target) {
    for (var field : target.properties()) {
      var name = field.getKey();
      var value = field.getValue();
      if (value.isNull()) {
        object.remove(name);
      } else if (value.isObject()) {
        overlay(object.withObjectProperty(name), value);
      } else if (value.isArray()) {
        var items = object.putArray(name);
        value.forEach(
            item -> items.add(item.isObject() ? overlay(object.objectNode(), item) : item));
      } else {
        object.set(name, value);
      }
    }
    return object;
  }
}
