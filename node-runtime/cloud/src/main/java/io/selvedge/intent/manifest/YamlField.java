// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ManifestJson;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.DidYouMean;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.representer.StandardRepresenter;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/**
 * A field of a YAML document, together with its path from the document root. Every error about the
 * field includes the file, the line, the path and a suggested fix.
 *
 * @param used the paths of the document's fields that have been read so far
 */
public record YamlField(String file, String path, Node node, Set<String> used) {
  /** The maximum size of a manifest file, in bytes. */
  public static final int LENGTH_MAX = 4 << 20;

  /** Returns the error for a file that exceeds the size limit. */
  public static ManifestException tooLong(String file) {
    return new ManifestException(
        new SourceLocation(file, 1, 1, "")
            .error(
                "is larger than %d MiB".formatted(LENGTH_MAX >> 20),
                "split it into several files"));
  }

  /** Receives the YAML documents of a file, one at a time. */
  interface DocumentHandler {
    void read(YamlField document) throws ManifestException;
  }

  /**
   * Parses a text and passes each non-empty document to the reader. Documents are parsed one at a
   * time, because together they might not fit in memory. JSON is parsed as a subset of YAML.
   */
  static void forEachDocument(String file, String text, DocumentHandler reader)
      throws ManifestException {
    // Buffer the whole text: the time to parse a long token grows quadratically with the number
    // of buffer refills.
    var settings =
        LoadSettings.builder()
            .setLabel(file)
            .setBufferSize(text.length() + 1)
            .setCodePointLimit(Integer.MAX_VALUE)
            .setMaxAliasesForCollections(Integer.MAX_VALUE)
            .build();
    var parser = new ParserImpl(settings, new StreamReader(settings, text.replace("\uFEFF", "")));
    var composer = new Composer(settings, new BoundedYamlParser(parser));
    try {
      while (composer.hasNext()) {
        var node = composer.next();
        if (!node.getTag().equals(Tag.NULL)) {
          reader.read(new YamlField(file, "", node, new HashSet<>()));
        }
      }
    } catch (BoundedYamlParser.LimitExceededException limit) {
      throw new ManifestException(
          locationOf(file, "", limit.getProblemMark())
              .error(limit.getProblem(), "split it into several flat documents without aliases"));
    } catch (MarkedYamlEngineException syntax) {
      throw notYaml(locationOf(file, "", syntax.getProblemMark()), syntax.getProblem());
    } catch (YamlEngineException other) {
      throw notYaml(new SourceLocation(file, 1, 1, ""), other.getMessage());
    }
  }

  /**
   * Wraps an object that is already structured data, consisting of maps, lists and scalar values.
   */
  static YamlField of(String file, Map<String, ?> object) {
    return new YamlField(file, "", nodeOf(object), new HashSet<>());
  }

  /** Converts the common types itself, which is several times as fast as the library. */
  private static Node nodeOf(@Nullable Object value) {
    return switch (value) {
      case String text -> new ScalarNode(Tag.STR, text, ScalarStyle.PLAIN);
      case Integer number -> new ScalarNode(Tag.INT, number.toString(), ScalarStyle.PLAIN);
      case Boolean flag -> new ScalarNode(Tag.BOOL, flag.toString(), ScalarStyle.PLAIN);
      case List<?> list -> {
        var items = new ArrayList<Node>(list.size());
        list.forEach(item -> items.add(nodeOf(item)));
        yield new SequenceNode(Tag.SEQ, items, FlowStyle.AUTO);
      }
      case Map<?, ?> map -> {
        var fields = new ArrayList<NodeTuple>(map.size());
        map.forEach((key, field) -> fields.add(new NodeTuple(nodeOf(key), nodeOf(field))));
        yield new MappingNode(Tag.MAP, fields, FlowStyle.AUTO);
      }
      case null, default ->
          new StandardRepresenter(DumpSettings.builder().build()).represent(value);
    };
  }

  private YamlField use(String childPath, Node child) {
    used.add(childPath);
    return new YamlField(file, childPath, child, used);
  }

  /** Returns this field for reads whose results the declaration does not depend on. */
  YamlField unrecorded() {
    return new YamlField(file, path, node, new HashSet<>());
  }

  /**
   * Returns the fields of this object that have been read, so it must be the last call of a parser.
   */
  ManifestJson usedManifest() throws ManifestException {
    return ManifestJson.of(usedValue());
  }

  /** Returns the parts of this field that have been read, as sorted maps, lists and scalars. */
  Object usedValue() throws ManifestException {
    if (node instanceof MappingNode mapping) {
      var fields = new TreeMap<String, Object>();
      for (var entry : mapping.getValue()) {
        if (entry.getKeyNode() instanceof ScalarNode key && used.contains(child(key.getValue()))) {
          fields.put(key.getValue(), use(child(key.getValue()), entry.getValueNode()).usedValue());
        }
      }
      return fields;
    }
    if (node instanceof SequenceNode) {
      var values = new ArrayList<Object>();
      for (var item : used.contains(path + "[0]") ? items() : List.<YamlField>of()) {
        values.add(item.usedValue());
      }
      return values;
    }
    if (node.getTag().equals(Tag.INT)) {
      return number();
    }
    return node.getTag().equals(Tag.BOOL) ? (Object) flag() : isText() ? text() : "";
  }

  /** Returns this field as the root of a document in another file. */
  YamlField asDocumentOf(String otherFile) {
    return new YamlField(otherFile, "", node, new HashSet<>());
  }

  /** Returns this mapping with a field set. Any other kind of value is returned unchanged. */
  YamlField with(String name, YamlField value) {
    if (!(node instanceof MappingNode mapping)) {
      return this;
    }
    var fields = new ArrayList<>(mapping.getValue());
    fields.removeIf(
        each -> each.getKeyNode() instanceof ScalarNode key && key.getValue().equals(name));
    fields.add(new NodeTuple(nodeOf(name), value.node()));
    var copy =
        new MappingNode(
            Tag.MAP, true, fields, FlowStyle.AUTO, node.getStartMark(), node.getEndMark());
    return new YamlField(file, path, copy, used);
  }

  public SourceLocation location() {
    return locationOf(node, path);
  }

  public ManifestException fault(String problem, String fix) {
    return new ManifestException(location().error(problem, fix));
  }

  ManifestError warning(String problem, String fix) {
    return location().warning(problem, fix);
  }

  /** Returns the named field of this mapping, or null if the field is absent or null. */
  public @Nullable YamlField find(String name) throws ManifestException {
    var found = values().get(name);
    return found == null || found.getTag().equals(Tag.NULL) ? null : use(child(name), found);
  }

  /**
   * Returns the named field of this mapping, and throws if it is absent or null. The example is
   * shown in the error as the suggested fix.
   */
  public YamlField get(String name, String example) throws ManifestException {
    var found = find(name);
    if (found == null) {
      throw new ManifestException(
          locationOf(node, child(name)).error("is missing", "add it, for example " + example));
    }
    return found;
  }

  /** Returns the named child, or an empty mapping in its place if the child is absent. */
  YamlField section(String name) throws ManifestException {
    var field = find(name);
    return field != null ? field : new YamlField(file, child(name), nodeOf(Map.of()), used);
  }

  /** Returns the fields of this mapping in document order. A duplicate key is an error. */
  SequencedMap<String, YamlField> fields() throws ManifestException {
    var fields = new LinkedHashMap<String, YamlField>();
    values().forEach((name, value) -> fields.put(name, use(child(name), value)));
    return fields;
  }

  private SequencedMap<String, Node> values() throws ManifestException {
    if (!(node instanceof MappingNode mapping)) {
      throw wrongType("a mapping");
    }
    var fields = new LinkedHashMap<String, Node>();
    for (var entry : mapping.getValue()) {
      if (!(entry.getKeyNode() instanceof ScalarNode key)) {
        throw fault("has a key that is not a string", "use a plain string as the key");
      }
      String name = key.getValue();
      if (fields.put(name, entry.getValueNode()) != null) {
        throw new ManifestException(
            locationOf(key, child(name))
                .error("is defined twice", "remove one of the two duplicate fields"));
      }
    }
    return fields;
  }

  /** Checks that this mapping has only the given fields, and throws for the first unknown field. */
  YamlField allowOnly(Set<String> known) throws ManifestException {
    var unknownFields = unknownFields(known);
    if (!unknownFields.isEmpty()) {
      throw unknownFields.getFirst();
    }
    return this;
  }

  /** Returns an error for each field of this mapping that is not among the given fields. */
  public List<ManifestException> unknownFields(Set<String> known) throws ManifestException {
    var unknownFields = new ArrayList<ManifestException>();
    for (var field : unrecorded().fields().entrySet()) {
      if (!known.contains(field.getKey())) {
        unknownFields.add(
            field.getValue().fault("is not a known field", fix(field.getKey(), known)));
      }
    }
    return unknownFields;
  }

  private String fix(String unknown, Set<String> known) throws ManifestException {
    var missing = new TreeSet<>(known);
    missing.removeAll(values().keySet());
    var suggestions = DidYouMean.suggestions(unknown, missing);
    return suggestions.isEmpty()
        ? "remove it; the known fields are: " + String.join(", ", new TreeSet<>(known))
        : DidYouMean.question(suggestions);
  }

  public List<YamlField> items() throws ManifestException {
    if (!(node instanceof SequenceNode sequence)) {
      throw wrongType("a list");
    }
    var items = new ArrayList<YamlField>();
    for (var item : sequence.getValue()) {
      items.add(use(path + "[" + items.size() + "]", item));
    }
    return items;
  }

  /** Returns the items of a list that must not be empty. */
  List<YamlField> nonEmptyItems() throws ManifestException {
    var items = items();
    if (items.isEmpty()) {
      throw fault("is empty", "add at least one item");
    }
    return items;
  }

  public boolean isText() {
    return node instanceof ScalarNode && node.getTag().equals(Tag.STR);
  }

  /** Returns a field with the same location and the given string as its value. */
  YamlField withText(String text) {
    return new YamlField(
        file,
        path,
        new ScalarNode(
            Tag.STR, true, text, ScalarStyle.PLAIN, node.getStartMark(), node.getEndMark()),
        used);
  }

  public String text() throws ManifestException {
    if (node instanceof ScalarNode scalar && scalar.getTag().equals(Tag.STR)) {
      return scalar.getValue();
    }
    throw wrongType("text");
  }

  /** Returns the text of this field, with its location for error messages. */
  ValueWithLocation<String> locatedText() throws ManifestException {
    return new ValueWithLocation<>(text(), location());
  }

  public int number() throws ManifestException {
    if (node instanceof ScalarNode scalar && scalar.getTag().equals(Tag.INT)) {
      try {
        return Integer.parseInt(scalar.getValue());
      } catch (NumberFormatException tooLarge) {
        throw fault("'" + scalar.getValue() + "' is too large", "use a smaller number");
      }
    }
    throw wrongType("a number");
  }

  public boolean flag() throws ManifestException {
    if (node instanceof ScalarNode scalar) {
      if (scalar.getTag().equals(Tag.BOOL)) {
        return Boolean.parseBoolean(scalar.getValue());
      }
      throw fault("'" + scalar.getValue() + "' is not a boolean", "use true or false");
    }
    throw wrongType("true or false");
  }

  /**
   * Returns this field as a map of strings, such as labels. As in Kubernetes, a null value is read
   * as an empty string.
   */
  public Map<String, ValueWithLocation<String>> texts() throws ManifestException {
    var texts = new LinkedHashMap<String, ValueWithLocation<String>>();
    for (var field : fields().entrySet()) {
      var value = field.getValue();
      String text = value.isNull() ? "" : value.text();
      texts.put(field.getKey(), new ValueWithLocation<>(text, value.location()));
    }
    return texts;
  }

  /** Returns the text of the named child, or an empty string if the child is absent. */
  String text(String name) throws ManifestException {
    var field = find(name);
    return field == null ? "" : field.text();
  }

  /** Returns the items of the named child, or an empty list if the child is absent. */
  List<YamlField> items(String name) throws ManifestException {
    var field = find(name);
    return field == null ? List.of() : field.items();
  }

  /** Returns the boolean value of the named child, or {@code absent} if the child is absent. */
  boolean flag(String name, boolean absent) throws ManifestException {
    var field = find(name);
    return field == null ? absent : field.flag();
  }

  /** Returns the string map of the named child, or an empty map if the child is absent. */
  Map<String, ValueWithLocation<String>> texts(String name) throws ManifestException {
    var field = find(name);
    return field == null ? Map.of() : field.texts();
  }

  /** Returns the string map of the named child, for a caller that needs only some entries. */
  ReadTrackingStringMap stringMap(String name) throws ManifestException {
    var field = find(name);
    return new ReadTrackingStringMap(field == null ? Map.of() : field.unrecorded().texts(), used);
  }

  /** Labels or annotations, of which only those that are looked up count as read. */
  record ReadTrackingStringMap(Map<String, ValueWithLocation<String>> all, Set<String> used) {
    @Nullable ValueWithLocation<String> find(String key) {
      var value = all.get(key);
      if (value != null) {
        used.add(value.location().field());
      }
      return value;
    }
  }

  private boolean isNull() {
    return node.getTag().equals(Tag.NULL);
  }

  private ManifestException wrongType(String expected) {
    String found =
        switch (node) {
          case MappingNode _ -> "a mapping";
          case SequenceNode _ -> "a list";
          case ScalarNode scalar when scalar.getTag().equals(Tag.STR) -> "text";
          case ScalarNode scalar when isNull() -> "null";
          case ScalarNode scalar ->
              "'" + scalar.getValue() + (expected.equals("text") ? "', which is not text" : "'");
          default -> "something else";
        };
    String fix = expected.equals("text") ? "put it in quotes" : "write it as " + expected;
    return fault("must be " + expected + " but is " + found, fix);
  }

  private String child(String name) {
    if (name.indexOf('.') >= 0 || name.indexOf('/') >= 0) {
      return path + "[\"" + name + "\"]";
    }
    return path.isEmpty() ? name : path + "." + name;
  }

  private SourceLocation locationOf(Node at, String field) {
    return locationOf(file, field, at.getStartMark());
  }

  private static SourceLocation locationOf(String file, String field, Optional<Mark> mark) {
    int line = mark.map(Mark::getLine).orElse(-1);
    int column = mark.map(Mark::getColumn).orElse(-1);
    return new SourceLocation(file, line + 1, column + 1, field);
  }

  private static ManifestException notYaml(SourceLocation location, @Nullable String problem) {
    var language = location.file().endsWith(".json") ? "JSON" : "YAML";
    return new ManifestException(
        location.error("is not valid %s: %s".formatted(language, problem), "correct the syntax"));
  }

  /** Converts a field to a value. */
  interface Reader<T> {
    T read(YamlField field) throws ManifestException;
  }

  /** Converts each field in order, and stops at the first invalid one. */
  static <T> List<T> readAll(List<YamlField> fields, Reader<T> reader) throws ManifestException {
    var values = new ArrayList<T>();
    for (var field : fields) {
      values.add(reader.read(field));
    }
    return values;
  }

  /** Converts each item of an optional list. */
  <T> List<T> items(String name, Reader<T> reader) throws ManifestException {
    return readAll(items(name), reader);
  }
}
