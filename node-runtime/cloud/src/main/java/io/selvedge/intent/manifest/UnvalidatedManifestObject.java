// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.file.BoundedFileReader;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One object in a manifest file, not yet validated. It is either a whole document or an item of a
 * list as printed by {@code kubectl get}.
 */
public record UnvalidatedManifestObject(YamlField fields) {
  private static final String LIST = "List";

  /** The supported kinds and the {@code apiVersion} of each. */
  static final Map<String, String> KINDS = new TreeMap<>(Map.of("Lab", "selvedge.io/v1alpha1"));

  static {
    Stream.of(IntentObjectKind.values())
        .forEach(kind -> KINDS.put(kind.kindName(), kind.apiVersion()));
  }

  private static final String DEFAULT_NAMESPACE = "default";

  /** Reads the objects of a manifest file. */
  public static List<UnvalidatedManifestObject> of(Path file)
      throws IOException, ManifestException {
    var name = file.getFileName().toString();
    if (Files.size(file) > YamlField.LENGTH_MAX) {
      throw YamlField.tooLong(name);
    }
    var text = BoundedFileReader.text(file, YamlField.LENGTH_MAX);
    var objects = new ArrayList<UnvalidatedManifestObject>();
    YamlField.forEachDocument(name, text, document -> objects.addAll(of(document)));
    return objects;
  }

  /** Returns the items of a list document, or otherwise the document itself as one object. */
  static List<UnvalidatedManifestObject> of(YamlField document) throws ManifestException {
    var kind = document.find("kind");
    if (kind == null || !kind.isText() || !kind.text().endsWith(LIST)) {
      return List.of(new UnvalidatedManifestObject(document));
    }
    var itemKind = kind.text().substring(0, kind.text().length() - LIST.length());

    var items = new ArrayList<UnvalidatedManifestObject>();
    for (var item : document.get("items", "items: []").items()) {
      // The items of a typed list, such as a NodeList, need not repeat their type.
      boolean inherits =
          !itemKind.isEmpty() && new UnvalidatedManifestObject(item).kind().isEmpty();
      items.add(
          new UnvalidatedManifestObject(
              inherits
                  ? item.with("apiVersion", document.get("apiVersion", "apiVersion: v1"))
                      .with("kind", kind.withText(itemKind))
                  : item));
    }
    return items;
  }

  YamlField apiVersion() throws ManifestException {
    return fields.get("apiVersion", "apiVersion: selvedge.io/v1alpha1");
  }

  /** Returns the object's kind, or an empty string if it is missing or invalid. */
  public String kind() {
    try {
      return fields.text("kind");
    } catch (ManifestException _) {
      return "";
    }
  }

  /**
   * Returns the object's name, as {@code namespace/name} for namespaced kinds, or an empty string
   * if it is missing or invalid.
   */
  public String name() {
    try {
      var metadata = fields.find("metadata");
      var name = metadata == null ? null : metadata.find("name");
      if (metadata == null || name == null) {
        return "";
      }
      var kind = IntentObjectKind.ofTitle(kind());
      return kind != null && kind.isNamespaced()
          ? namespace(metadata) + "/" + name.text()
          : name.text();
    } catch (ManifestException _) {
      return "";
    }
  }

  /** Returns the namespace in an object's metadata, or {@code default} if there is none. */
  static String namespace(YamlField metadata) throws ManifestException {
    var namespace = metadata.find("namespace");
    return namespace == null ? DEFAULT_NAMESPACE : ManifestValueParser.name(namespace);
  }

  /**
   * Returns the object's {@link DeclaredManifestObject#key}, or an empty string if its kind is
   * unsupported or its name is missing.
   */
  String key() {
    return KINDS.containsKey(kind()) && !name().isEmpty()
        ? DeclaredManifestObject.key(kind(), name())
        : "";
  }
}
