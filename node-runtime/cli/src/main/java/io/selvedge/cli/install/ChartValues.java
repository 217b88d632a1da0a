// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static io.selvedge.kube.client.KubeApiClient.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.intent.KubeObjects;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/** The Helm values of an installation, with the source of each value. */
final class ChartValues {
  static final String TOKEN = "cluster.initToken";

  private final ObjectNode tree = JSON.createObjectNode();
  private final Map<String, String> sources = new TreeMap<>();

  /** Parses one YAML or JSON document. */
  static JsonNode parse(String text) {
    var document = new Load(LoadSettings.builder().build()).loadFromString(text);
    return document == null ? MissingNode.getInstance() : JSON.valueToTree(document);
  }

  /** Parses a document of other software, and returns a missing node if it is invalid. */
  static JsonNode parseLeniently(String text) {
    try {
      return parse(text);
    } catch (YamlEngineException | IllegalArgumentException _) {
      return MissingNode.getInstance();
    }
  }

  /** Returns the value at a path such as {@code cluster.name}, or a missing node. */
  JsonNode get(String path) {
    return tree.at("/" + path.replace('.', '/'));
  }

  String text(String path) {
    return get(path).asText("");
  }

  List<String> list(String path) {
    return KubeObjects.texts(get(path));
  }

  boolean has(String path) {
    return !get(path).isMissingNode();
  }

  /** Sets a value, and replaces any earlier value. */
  void set(String path, Object value, String source) {
    override(nest(path, JSON.valueToTree(value)), source);
  }

  /** Sets a value unless it is already set. An empty string or list is no value. */
  void detect(String path, Object value, String source) {
    if (!has(path) && !value.equals("") && !value.equals(List.of())) {
      set(path, value, source);
    }
  }

  /** Sets the value of a command-line option, if the option was given. */
  void setOption(String path, @Nullable Object value, String option) {
    if (value != null) {
      set(path, value, option);
    }
  }

  void remove(String path) {
    if (has(path)) {
      override(nest(path, JSON.nullNode()), "");
    }
  }

  /** Replaces all values. A value that stays the same retains its source. */
  void replaceAll(JsonNode values, String source) {
    var previous = tree();
    var previousSources = Map.copyOf(sources);
    tree.removeAll();
    override(values, source);
    previousSources.forEach((path, earlier) -> {
      if (previous.at("/" + path.replace('.', '/')).equals(get(path))) {
        sources.put(path, earlier);
      }
    });
  }

  /** Merges values as Helm does: maps are merged, null removes a value, and the rest replaces. */
  void override(JsonNode values, String source) {
    merge(tree, values, "", source, /* replace= */ true);
  }

  /** Adds the values that are not set yet. */
  void addDefaults(JsonNode values, String source) {
    merge(tree, values, "", source, /* replace= */ false);
  }

  private void merge(
      ObjectNode into, JsonNode values, String prefix, String source, boolean replace) {
    for (var entry : values.properties()) {
      var key = entry.getKey();
      var value = entry.getValue();
      if (value.isObject() && (replace || !into.has(key) || into.path(key).isObject())) {
        var child = into.path(key) instanceof ObjectNode map ? map : into.putObject(key);
        merge(child, value, prefix + key + ".", source, replace);
      } else if (replace && value.isNull()) {
        into.remove(key);
      } else if (replace || !into.has(key)) {
        into.set(key, value.deepCopy());
        sources.put(prefix + key, source);
      }
    }
  }

  private static JsonNode nest(String path, JsonNode value) {
    var nested = value;
    for (var key : List.of(path.split("\\.", -1)).reversed()) {
      nested = JSON.createObjectNode().set(key, nested);
    }
    return nested;
  }

  /** Returns a copy of all values, including a token. */
  ObjectNode tree() {
    return tree.deepCopy();
  }

  /** Returns the values as YAML, without a token. */
  String toYaml() {
    var copy = tree();
    if (copy.path("cluster") instanceof ObjectNode cluster) {
      cluster.remove("initToken");
    }
    return yaml(copy, "");
  }

  /** Writes scalars and lists as JSON, so that Helm's YAML 1.1 reads "no" as a string. */
  private static String yaml(JsonNode map, String indent) {
    var text = new StringBuilder();
    for (var key : new TreeSet<>(map.propertyStream().map(Map.Entry::getKey).toList())) {
      var value = map.path(key);
      text.append(indent)
          .append(
              key.matches("(?!(?i:y|n|yes|no|on|off|true|false|null)$)[A-Za-z]\\w*")
                  ? key
                  : JSON.getNodeFactory().textNode(key).toString())
          .append(
              value.isObject() && !value.isEmpty()
                  ? ":\n" + yaml(value, indent + "  ")
                  : ": " + value + "\n");
    }
    return text.toString();
  }

  /** Returns one row of path, value and source for each value, without a token. */
  List<List<String>> rows() {
    var rows = new ArrayList<List<String>>();
    sources.forEach((path, source) -> {
      var value = get(path);
      if (!path.equals(TOKEN) && !value.isMissingNode()) {
        var text =
            value.isArray() && !value.path(0).isContainerNode()
                ? String.join(",", list(path))
                : value.isValueNode() ? value.asText() : value.toString();
        rows.add(List.of(path, text.isEmpty() ? "(none)" : text, source));
      }
    });
    return rows;
  }
}
