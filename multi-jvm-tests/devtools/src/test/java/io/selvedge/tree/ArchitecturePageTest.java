// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the types, packages and files referenced by the developer documentation exist. */
class ArchitecturePageTest {
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");
  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)#]+)");
  private static final Pattern TYPE = Pattern.compile("[A-Z][a-z]\\w*(\\.[A-Z]\\w*)*");
  private static final Pattern PACKAGE = Pattern.compile("(io\\.selvedge)?(\\.[a-z]\\w*)+");

  private static final Set<String> NAMES = new HashSet<>();
  private static final List<String> PACKAGES = new ArrayList<>();

  @BeforeAll
  static void scanSourceTree() throws IOException {
    var nested = Pattern.compile("\\b(?:class|interface|record|enum) ([A-Z]\\w*)");
    for (var type : SourceTree.types()) {
      nested.matcher(Files.readString(type)).results().forEach(each -> NAMES.add(each.group(1)));
      var path = type.toString().replaceFirst(".*/java/", "");
      PACKAGES.add(path.substring(0, path.lastIndexOf('/')).replace('/', '.'));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ARCHITECTURE.md",
        "SECURITY.md",
        "TESTING.md",
        "CONTRIBUTING.md",
        "docs/contributing/akka.md",
        "docs/contributing/invariants.md",
        "docs/contributing/rate-limits.md",
        "docs/contributing/simulator.md"
      })
  void referencedTypesPackagesAndFilesExist(String page) throws IOException {
    var file = SourceTree.ROOT.resolve(page);
    var text = Files.readString(file).replaceAll("(?s)```.*?```", "");
    var missing = new ArrayList<String>();
    CODE.matcher(text)
        .results()
        .map(code -> code.group(1))
        .filter(code -> !exists(code))
        .forEach(missing::add);
    LINK.matcher(text)
        .results()
        .map(link -> link.group(1))
        .filter(link -> Files.notExists(parent(file).resolve(link)))
        .forEach(missing::add);
    assertThat(missing).as("referenced in %s but missing from the source tree", page).isEmpty();
  }

  private static boolean exists(String code) {
    if (TYPE.matcher(code).matches()) {
      return List.of(code.split("\\.")).stream().allMatch(NAMES::contains);
    }
    if (PACKAGE.matcher(code).matches()) {
      return PACKAGES.stream().anyMatch(name -> (name + ".").contains(code + "."));
    }
    return true;
  }

  private static Path parent(Path file) {
    return file.toAbsolutePath().resolveSibling("");
  }
}
