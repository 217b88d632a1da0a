// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import akka.serialization.jackson.JacksonObjectMapperProvider;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.AnnotatedClassResolver;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.ser.BeanSerializer;
import io.selvedge.actors.behavior.EntityMessage;
import io.selvedge.model.Bytes;
import io.selvedge.replication.record.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Lists the fields of all messages, events and snapshots, and the checksums of the files that must
 * not change. The list must contain every line of the released list, {@code fields.txt}.
 */
class FrozenFieldsTest {
  /** The queries between nodes and their replies, which are not public. */
  private static final List<String> DIAGNOSTICS =
      List.of(
          "PeerDiagnosticsRequest",
          "DnsResolveReply",
          "PingService$EchoReply",
          "NodeObservation",
          "NodeStatistics$Measurements",
          "PathExplanation",
          "PolicyCheckResult",
          "PingService$PortTestReply",
          "ServiceEndpointsReply",
          "SupportBundleTransfer$Part");

  private static final Pattern PROTO_MESSAGE_OR_FIELD =
      Pattern.compile("(?m)^message (\\w+)|^ +((?:\\w+ )?\\w+ \\w+ = \\d+);");

  private final SortedSet<String> lines = new TreeSet<>();
  private final Set<Class<?>> listed = new HashSet<>();

  @Test
  void keepsEveryReleasedField() throws IOException, ClassNotFoundException {
    listProtobufFields();
    listJsonFields();
    listChecksums("cluster-core/src/test/resources", "wire");
    listChecksums("actors/src/main/resources/io/selvedge/actors/persistence", "h2");
    listChecksums("actors/src/main/resources/io/selvedge/actors/persistence", "postgresql");
    Files.write(Files.createDirectories(Path.of("target")).resolve("fields.txt"), lines);

    assertThat(Files.readAllLines(FrozenFiles.DIRECTORY.resolve("fields.txt")))
        .isNotEmpty()
        .filteredOn(line -> !lines.contains(line))
        .as(FrozenFiles.RULES)
        .isEmpty();
  }

  private void listProtobufFields() throws IOException {
    for (var file : files(FrozenFiles.CHECKOUT.resolve("cluster-core/src/main/protobuf"))) {
      var message = "";
      for (var match : PROTO_MESSAGE_OR_FIELD.matcher(Files.readString(file)).results().toList()) {
        if (match.group(1) != null) {
          message = match.group(1);
        } else {
          lines.add("protobuf %s: %s".formatted(message, match.group(2)));
        }
      }
    }
  }

  private void listChecksums(String parent, String directory) throws IOException {
    var root = FrozenFiles.CHECKOUT.resolve(parent);
    for (var file : files(root.resolve(directory))) {
      var checksum = Sha256.of(Bytes.of(Files.readAllBytes(file))).hex();
      lines.add("file %s: %.16s".formatted(root.relativize(file), checksum));
    }
  }

  private void listJsonFields() throws IOException, ClassNotFoundException {
    var system = FrozenFiles.actorSystem();
    try {
      var json =
          JacksonObjectMapperProvider.get(system).getOrCreate("jackson-json", Optional.empty());
      var roots =
          new ArrayList<Class<?>>(
              List.of(
                  EntityMessage.CommandRequest.class,
                  EntityMessage.CommandReply.class,
                  EntityMessage.QueryRequest.class,
                  EntityMessage.QueryReply.class));
      var bindings = system.settings().config().getObject("akka.actor.serialization-bindings");
      for (var name : bindings.keySet()) {
        if (name.startsWith("io.selvedge.actors.")) {
          roots.add(Class.forName(name));
        }
      }
      for (var name : DIAGNOSTICS) {
        roots.add(Class.forName("io.selvedge.node.diagnostics." + name));
      }
      for (var root : roots) {
        listNamedType(json, root);
      }
    } finally {
      system.terminate();
    }
  }

  /** Lists a record, or all records that implement an interface, under its class name. */
  private void listNamedType(ObjectMapper json, Class<?> type) throws IOException {
    if (!listed.add(type)) {
      return;
    }
    if (!type.isInterface()) {
      list(json, name(type), json.constructType(type));
      return;
    }
    for (var subtype : subtypes(json, type)) {
      listNamedType(json, subtype);
    }
  }

  /** Lists a value by its path, because JSON does not contain the names of nested records. */
  private void list(ObjectMapper json, String path, JavaType type) throws IOException {
    var raw = type.getRawClass();
    var description = name(raw);
    if (type.isMapLikeType()) {
      description = "map";
      list(json, path + "{key}", type.getKeyType());
      list(json, path + "{}", type.getContentType());
    } else if (type.isContainerType()) {
      description = "list";
      list(json, path + "[]", type.getContentType());
    } else if (raw.isEnum()) {
      description = "enum";
      for (var constant : raw.getEnumConstants()) {
        lines.add("json %s = %s".formatted(path, ((Enum<?>) constant).name()));
      }
    } else if (raw.isInterface() && raw.getName().startsWith("io.selvedge.")) {
      listNamedType(json, raw);
    } else if (raw.isRecord()
        && json.getSerializerProviderInstance().findValueSerializer(type)
            instanceof BeanSerializer) {
      description = "object";
      for (var field : raw.getRecordComponents()) {
        list(json, path + "." + field.getName(), json.constructType(field.getGenericType()));
      }
    }
    lines.add("json %s: %s".formatted(path, description));
  }

  private static List<Class<?>> subtypes(ObjectMapper json, Class<?> type) {
    if (type.isSealed()) {
      return List.of(type.getPermittedSubclasses());
    }
    var config = json.getDeserializationConfig();
    var base = AnnotatedClassResolver.resolveWithoutSuperTypes(config, type);
    return json.getSubtypeResolver().collectAndResolveSubtypesByTypeId(config, base).stream()
        .<Class<?>>map(NamedType::getType)
        .toList();
  }

  private static String name(Class<?> type) {
    return type.getName().replaceFirst(".*\\.", "").replace('$', '.');
  }

  private static List<Path> files(Path directory) throws IOException {
    try (var files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).toList();
    }
  }
}
