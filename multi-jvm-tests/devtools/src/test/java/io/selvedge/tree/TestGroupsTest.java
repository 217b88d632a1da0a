// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the groups of {@code ./selvedge test} consistent with the tags and the documentation. */
class TestGroupsTest {
  /** An integration test without a group would run at the fast level by accident. */
  @Test
  void everyIntegrationTestIsInExactlyOneGroup() throws IOException {
    var groups = groups();
    var used = new TreeSet<>(List.of("unit"));
    for (var type : SourceTree.types()) {
      var name = SourceTree.nameOf(type);
      var tags = matches(type, "(?m)^@Tag\\(\"(?!alone\")(.*)\"\\)$").toList();
      assertThat(tags).as("groups of %s", name).hasSizeBetween(name.endsWith("IT") ? 1 : 0, 1);
      assertThat(matches(type, "(?m)^ +@Tag\\((.*)"))
          .as("tags on methods of %s: tag the class instead", name)
          .isEmpty();
      used.addAll(tags);
    }
    assertThat(used).containsExactlyInAnyOrderElementsOf(groups);
  }

  @Test
  void everyGroupIsDocumented() throws IOException {
    assertThat(matches(SourceTree.ROOT.resolve("TESTING.md"), "(?m)^\\| `([a-z]+)` \\|"))
        .containsExactlyElementsOf(groups());
    assertThat(Path.of("src/main/help/test.txt")).content().contains(groups());
  }

  private static List<String> groups() throws IOException {
    var script = SourceTree.ROOT.resolve("multi-jvm-tests/launcher/test");
    return matches(script, "(?m)^\\w+_groups=\"([a-z ]*)\"$")
        .flatMap(names -> Stream.of(names.split(" ")))
        .toList();
  }

  private static Stream<String> matches(Path file, String pattern) throws IOException {
    var matcher = Pattern.compile(pattern).matcher(Files.readString(file));
    return matcher.results().map(match -> match.group(1));
  }
}
