// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.victools.jsonschema.generator.CustomDefinition;
import com.github.victools.jsonschema.generator.FieldScope;
import com.github.victools.jsonschema.generator.Option;
import com.github.victools.jsonschema.generator.OptionPreset;
import com.github.victools.jsonschema.generator.SchemaGenerator;
import com.github.victools.jsonschema.generator.SchemaGeneratorConfigBuilder;
import com.github.victools.jsonschema.generator.SchemaVersion;
import com.github.victools.jsonschema.generator.TypeScope;
import com.github.victools.jsonschema.generator.impl.module.EnumModule;
import io.selvedge.api.HistoryReply;
import io.selvedge.api.StatusReply;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply;
import io.selvedge.node.diagnostics.DnsResolveReply;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.PingReply;
import io.selvedge.node.diagnostics.ServiceEndpointsReply;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that the JSON schemas match the records of the replies, whose Javadoc provides the
 * descriptions. With {@code -Dselvedge.schemas.write=true}, the test rewrites the files.
 */
class GeneratedSchemasTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final List<String> MODULES =
      List.of(
          ".",
          "../edge",
          "../cloud",
          "../drivers",
          "../../actors",
          "../../cluster-core",
          "../../dns");

  @ParameterizedTest
  @CsvSource({
    "edge, certificates, cli.node.CertCommand$Output",
    "edge, checks, node.diagnostics.FabricHealth",
    "edge, explain, node.diagnostics.ConnectivityExplanationReply",
    "edge, ping, node.diagnostics.PingReply",
    "edge, queries, node.diagnostics.DnsLogReply$Entry",
    "edge, resolve, node.diagnostics.DnsResolveReply",
    "edge, service, node.diagnostics.ServiceEndpointsReply",
    "edge, status, node.diagnostics.NodeStatus",
    "edge, version, cli.node.VersionCommand$Output",
    "cli, cluster-membership, cli.ClusterSetSubcommand$Output",
    "cli, cluster-token, cli.ClusterSetInviteCommand$Output",
    "cli, connectivity, cli.connectivity.ConnectivityReportFormatter$Output",
    "cli, console, console.ConsoleLoginLink",
    "cli, describe, cli.DescribeCommand$Output",
    "cli, get, cli.GetCommand$Output",
    "cli, diff, cli.DiffOutput",
    "cli, clusters, cli.ClusterSetListCommand$Output"
  })
  void schemaMatchesRecord(String module, String name, String record) throws Exception {
    var file = name + ".schema.json";
    var schema =
        JSON.createObjectNode().put("$schema", SchemaVersion.DRAFT_2020_12.getIdentifier());
    schema.put("$id", "https://selvedge.io/schema/" + file);
    schema.setAll(generator().generateSchema(Class.forName("io.selvedge." + record)));

    check(Path.of("..", module, "src/main/resources/io/selvedge/schema", file), schema);
  }

  /**
   * The paths of the OpenAPI document are written by hand, and name the records of their replies.
   */
  @Test
  void openApiSchemasMatchRecords() throws IOException {
    var file = Path.of("../cloud/src/main/resources/io/selvedge/api/openapi.json");
    var document = JSON.readTree(file.toFile());
    var builder =
        generator(Option.DEFINITIONS_FOR_ALL_OBJECTS, Option.DEFINITION_FOR_MAIN_SCHEMA)
            .buildMultipleSchemaDefinitions();
    List.of(
            ApiResponse.Failure.class,
            ConnectivityExplanationReply.class,
            FabricHealth.class,
            HistoryReply.class,
            PingReply.class,
            DnsResolveReply.class,
            ServiceEndpointsReply.class,
            StatusReply.class)
        .forEach(builder::createSchemaReference);
    var schemas = builder.collectDefinitions("components/schemas");

    ((ObjectNode) document.get("components")).set("schemas", schemas);

    check(file, document);
  }

  private static void check(Path file, JsonNode expected) throws IOException {
    var separators =
        Separators.createDefaultInstance().withObjectFieldValueSpacing(Separators.Spacing.AFTER);
    var printer =
        new DefaultPrettyPrinter(separators).withObjectIndenter(new DefaultIndenter("  ", "\n"));
    var text = JSON.writer(printer).writeValueAsString(expected) + "\n";
    if (Boolean.getBoolean("selvedge.schemas.write")) {
      Files.writeString(file, text);
    }
    assertThat(file)
        .as("to update the file, run this test with -Dselvedge.schemas.write=true")
        .hasContent(text);
  }

  /** Returns a generator that follows the rules of {@link io.selvedge.json.Json}. */
  private static SchemaGenerator generator(Option... options) {
    var config =
        new SchemaGeneratorConfigBuilder(JSON, SchemaVersion.DRAFT_2020_12, OptionPreset.PLAIN_JSON)
            .with(Option.MAP_VALUES_AS_ADDITIONAL_PROPERTIES, options)
            .without(Option.FLATTENED_ENUMS)
            .with(new EnumModule(EnumNames::kebab));
    config
        .forFields()
        .withRequiredCheck(_ -> true)
        .withNullableCheck(field ->
            !field.isFakeContainerItemScope()
                && field.getRawMember().getAnnotatedType().isAnnotationPresent(Nullable.class))
        .withNumberInclusiveMinimumResolver(
            field -> isNumber(field) && !field.isFakeContainerItemScope() ? BigDecimal.ZERO : null)
        .withDescriptionResolver(field ->
            field.isFakeContainerItemScope()
                ? null
                : javadoc(
                    field.getRawMember().getDeclaringClass(), "@param " + field.getName() + " "));
    config
        .forTypesInGeneral()
        .withNumberInclusiveMinimumResolver(
            scope -> scope instanceof FieldScope ? null : isNumber(scope) ? BigDecimal.ZERO : null)
        .withPropertySorter((_, _) -> 0)
        .withDefinitionNamingStrategy((key, _) ->
            key.getType().getErasedType().getName().replaceFirst(".*\\.", "").replace('$', '.'))
        .withDescriptionResolver(scope -> {
          var type = scope.getType().getErasedType();
          return type.isRecord() && !isText(type) ? javadoc(type, "^") : null;
        })
        .withCustomDefinitionProvider((type, _) ->
            isText(type.getErasedType())
                ? new CustomDefinition(JSON.createObjectNode().put("type", "string"), true)
                : null);
    return new SchemaGenerator(config.build());
  }

  private static boolean isText(Class<?> type) {
    return type == IpAddress.class || type == Cidr.class;
  }

  private static boolean isNumber(TypeScope field) {
    var type = field.getType().getErasedType();
    return Number.class.isAssignableFrom(type)
        || Set.of(int.class, long.class, double.class).contains(type);
  }

  /** Returns the part of a record's Javadoc that follows a pattern, as plain text. */
  private static @Nullable String javadoc(Class<?> record, String start) {
    var declaration = "\\*/\\s*(?:public |private )?record " + record.getSimpleName() + "\\(";
    var source = source(record);
    var end = Pattern.compile(declaration).matcher(source);
    if (!end.find()) {
      return null;
    }
    var text =
        source
            .substring(source.lastIndexOf("/**", end.start()) + 3, end.start())
            .replaceAll("\\n *\\*?|<p>", " ")
            .replaceAll("\\{@\\w+\\s+#?([^}]*)}", "$1")
            .replaceAll(" +", " ");
    var part = Pattern.compile(start + "(.*?)(?:@param|$)").matcher(text);
    return part.find() ? part.group(1).strip() : null;
  }

  private static String source(Class<?> type) {
    var name = "src/main/java/" + type.getNestHost().getName().replace('.', '/') + ".java";
    var file =
        MODULES.stream().map(module -> Path.of(module, name)).filter(Files::exists).findFirst();
    try {
      return Files.readString(file.orElseThrow());
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
