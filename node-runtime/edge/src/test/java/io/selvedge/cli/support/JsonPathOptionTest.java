// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.json.Json;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the templates of {@code -o jsonpath}. */
class JsonPathOptionTest {
  private static final String DOCUMENT =
      """
      {"items": [{"name": "a", "up": true, "labels": {"x.io/site": "s"}, "ports": [1, 2]}, {"name": "b", "up": false, "ports": null}]}
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{.items[*].name}|a b",
        "{$.items[-1].name}|b",
        "{..name}|a b",
        "n={.items[7].name}{.none}|n=",
        "{.items[0].ports}|[1,2]",
        "{.items[0].labels.x\\.io/site}{.items[0].labels['x.io/site']}|ss",
        "{.items[?(@.name==\"b\")].up}|false",
        "{.items[?(@.up != true)].name}|b",
        "{.items[?(@.ports)].name}|a",
        "{range .items[*]}{.name}{\"\\t}\"}{range .ports[*]}{@};{end}{end}.|`a\t}1;2;b\t}.`"
      })
  void printsLikeKubectl(String template, String expected) {
    assertThat(JsonPathOption.format(template, Json.parse(DOCUMENT))).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "{.items", "{.items[}", "{end}", "{.items[0:1]}", "{range .none}{.a b}{end}"})
  void rejectsInvalidTemplate(String template) {
    assertThatThrownBy(() -> JsonPathOption.format(template, Json.parse(DOCUMENT)))
        .isInstanceOf(CommandException.class);
  }
}
