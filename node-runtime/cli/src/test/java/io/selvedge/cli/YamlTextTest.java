// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.support.YamlText;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Checks the YAML output with a YAML parser, which only cloud nodes have. */
class YamlTextTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "edge1",
        "true",
        "No",
        "null",
        "12",
        "1e3",
        "a: b",
        "- a",
        "#a",
        " a ",
        "a\nb",
        "\"a\\",
        "\033[2J",
        "\u0085",
        "{a}",
        "*a",
        "10.0.0.0/8",
        "é😀"
      })
  void parserReadsTheSameDocument(String text) {
    var document =
        Map.of(
            text,
            Arrays.asList(text, null, 1, 1.5, true, List.of(), List.of(List.of(1, 2))),
            "nested",
            Map.of("rows", List.of(Map.of("a", List.of(text), "b", Map.of()))));

    assertThat(new Load(LoadSettings.builder().build()).loadFromString(YamlText.of(document)))
        .isEqualTo(document);
  }
}
