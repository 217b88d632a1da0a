// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Checks that the chart's CRDs accept and keep every object that the released CRDs accepted. */
class FrozenCrdsTest {
  private static final List<String> IDENTITY =
      List.of("/metadata/name", "/spec/names/kind", "/spec/scope");

  @Test
  void chartIsCompatibleWithReleasedCrds() throws IOException {
    try (var files = Files.list(FrozenFiles.DIRECTORY.resolve("crds"))) {
      assertThat(files.toList()).isNotEmpty().allSatisfy(FrozenCrdsTest::assertCompatible);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {properties: {a: {type: string}}} | {properties: {b: {type: string}}} | [.a was removed]
          {items: {type: string}}           | {items: {type: integer}}          | [.items changes type]
          {required: [a]}                   | {required: [a, b]}                | [ requires b]
          {enum: [a, b]}                    | {enum: [a, c]}                    | [ rejects b]
          {type: string}                    | {type: string, maxLength: 9}      | [ changes maxLength]
          {required: [a], enum: [a]}        | {enum: [a, b], description: new}  | []
          {maximum: 1, type: object}        | {type: object, properties: {a: {}}} | []
          """)
  void findsOnlyIncompatibleChanges(String released, String current, String expected) {
    assertThat(incompatibilities("", yaml(released), yaml(current))).hasToString(expected);
  }

  private static void assertCompatible(Path file) throws IOException {
    var released = yaml(Files.readString(file));
    var chart = FrozenFiles.CHECKOUT.resolve("deploy/chart/crds");
    var current = yaml(Files.readString(chart.resolve(file.getFileName())));
    IDENTITY.forEach(field -> assertThat(current.at(field)).isEqualTo(released.at(field)));
    for (var version : released.at("/spec/versions")) {
      assertThat(current.at("/spec/versions"))
          .filteredOn(each -> each.path("name").equals(version.path("name")))
          .singleElement()
          .satisfies(same -> {
            assertThat(same.path("served")).isEqualTo(version.path("served"));
            assertThat(same.path("subresources")).containsAll(version.path("subresources"));
            var schema = "/schema/openAPIV3Schema";
            assertThat(incompatibilities("", version.at(schema), same.at(schema)))
                .as("%s: %s", file.getFileName(), FrozenFiles.RULES)
                .isEmpty();
          });
    }
  }

  /** Compares two OpenAPI schemas. A constraint may be removed, but not added or changed. */
  private static List<String> incompatibilities(String path, JsonNode released, JsonNode current) {
    if (current.isMissingNode()) {
      return List.of(path + " was removed");
    }
    var found = new ArrayList<String>();
    var keywords = new TreeSet<String>();
    released.fieldNames().forEachRemaining(keywords::add);
    current.fieldNames().forEachRemaining(keywords::add);
    for (var keyword : keywords) {
      var before = released.path(keyword);
      var now = current.path(keyword);
      if (keyword.equals("properties")) {
        before
            .properties()
            .forEach(field ->
                found.addAll(
                    incompatibilities(
                        path + "." + field.getKey(), field.getValue(), now.path(field.getKey()))));
      } else if (keyword.matches("items|additionalProperties") && before.isObject()) {
        found.addAll(incompatibilities(path + "." + keyword, before, now));
      } else if (keyword.equals("required")) {
        difference(now, before).forEach(field -> found.add(path + " requires " + field));
      } else if (keyword.equals("enum") && before.isArray() && now.isArray()) {
        difference(before, now).forEach(value -> found.add(path + " rejects " + value));
      } else if (!keyword.equals("description")
          && !now.equals(before)
          && !(now.isMissingNode() && isConstraint(keyword))) {
        found.add(path + " changes " + keyword);
      }
    }
    return found;
  }

  private static boolean isConstraint(String keyword) {
    return keyword.matches("min.*|max.*|pattern|enum|x-kubernetes-validations");
  }

  private static Set<String> difference(JsonNode values, JsonNode without) {
    var difference = new TreeSet<String>();
    values.forEach(value -> difference.add(value.asText()));
    without.forEach(value -> difference.remove(value.asText()));
    return difference;
  }

  private static JsonNode yaml(String text) {
    return new ObjectMapper()
        .valueToTree(new Load(LoadSettings.builder().build()).loadFromString(text));
  }
}
