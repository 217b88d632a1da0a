// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks the rules for the documentation that CONTRIBUTING.md lists. */
class DocumentationRulesTest {
  private static final int MAX_TOTAL_WORDS = 60_000;
  private static final int MAX_PAGE_WORDS = 1_500;
  private static final Map<String, Integer> LONGER_PAGES =
      Map.of("docs/troubleshooting.md", 3_500, "SECURITY.md", 2_000);
  private static final int MAX_LIMITATIONS = 40;

  private static final String CONTRIBUTOR_PAGE =
      "docs/(adr|contributing)/.*|(ARCHITECTURE|CONTRIBUTING|TESTING)\\.md";

  /** Matches the lengths that Git prints. Code blocks show keys and pod names in the same form. */
  private static final String COMMIT_HASH =
      "(?<![-\\w:])(?=[a-f]*\\d)(?=\\d*[a-f])([0-9a-f]{7,12}|[0-9a-f]{40})(?![-\\w:])";

  private static final String TEST_CLASS =
      "\\b[A-Z]\\w*[a-z0-9](Test|IT|Properties|Simulation|Contract)\\b";

  /** The text of the Markdown files in {@code docs} and in the root directory, by path. */
  private static final Map<String, String> PAGES = new TreeMap<>();

  @BeforeAll
  static void readPages() throws IOException {
    for (var file : SourceTree.files()) {
      var path = SourceTree.ROOT.relativize(file).toString();
      if (path.matches("(docs/.*|[^/]*)\\.md")) {
        PAGES.put(path, Files.readString(file));
      }
    }
    assertThat(PAGES).containsKeys("README.md", "docs/index.md");
  }

  @Test
  void handwrittenPagesAreShort() {
    var excess = new TreeMap<String, Integer>();
    PAGES.forEach((path, text) -> {
      int over = words(text) - LONGER_PAGES.getOrDefault(path, MAX_PAGE_WORDS);
      if (over > 0 && !text.contains(ReferencePagesTest.NOTICE)) {
        excess.put(path, over);
      }
    });

    assertThat(excess).as("words above the limit").isEmpty();
  }

  @Test
  void allPagesFitTheTotalBudget() {
    assertThat(PAGES.values().stream().mapToInt(DocumentationRulesTest::words).sum())
        .isLessThanOrEqualTo(MAX_TOTAL_WORDS);
  }

  @Test
  void limitationsAreFewAndOnOnePage() {
    assertThat(find("(?m)^(\\*|-|\\d+\\.) .*", page("docs/limitations.md")))
        .hasSizeBetween(1, MAX_LIMITATIONS);
    assertThat(userPages())
        .filteredOn(path -> !find("(?m)^##+ Limitations$", page(path)).isEmpty())
        .as("pages with their own section of limitations")
        .isEmpty();
  }

  @Test
  void userPagesNameNoCommitsOrTestClasses() {
    var findings = new ArrayList<String>();
    for (var path : userPages()) {
      var text = page(path).replace(ReferencePagesTest.NOTICE, "");
      var prose = text.replaceAll("(?s)```.*?```", "");
      find(COMMIT_HASH, prose).forEach(hash -> findings.add(path + ": " + hash));
      find(TEST_CLASS, text).forEach(name -> findings.add(path + ": " + name));
    }

    assertThat(findings).isEmpty();
  }

  @Test
  void recognizesCommitsAndTestClasses() {
    assertThat(find(COMMIT_HASH, "At `3f142ed9`, 1000000 pods defaced web-5d4f8c7b9-x2."))
        .containsExactly("3f142ed9");
    assertThat(
            find(TEST_CLASS, "Test with `DemoIT` or TrustedFabricViewTest, under the MIT license."))
        .containsExactly("DemoIT", "TrustedFabricViewTest");
  }

  @Test
  void indexListsEveryPage() {
    var omitted = new TreeSet<>(PAGES.keySet());
    omitted.remove("docs/index.md");
    var lists = String.join("\n", find("(?m)^\\* .*", page("docs/index.md")));
    for (var link : find("(?<=]\\()[^)#]+", lists)) {
      omitted.remove(Path.of("docs", link).normalize().toString());
    }

    assertThat(omitted).as("pages that docs/index.md does not list").isEmpty();
  }

  /** The site's build checks links, but not the paths in messages and comments. */
  @Test
  void citedPagesExist() throws IOException {
    var missing = new ArrayList<String>();
    for (var file : SourceTree.files()) {
      find("(?<![\\w/])docs/[-a-z0-9/]+\\.md", Files.readString(file, ISO_8859_1)).stream()
          .filter(path -> !PAGES.containsKey(path))
          .forEach(path -> missing.add(SourceTree.ROOT.relativize(file) + ": " + path));
    }

    assertThat(missing).isEmpty();
  }

  private static List<String> userPages() {
    return PAGES.keySet().stream().filter(path -> !path.matches(CONTRIBUTOR_PAGE)).toList();
  }

  private static String page(String path) {
    return PAGES.getOrDefault(path, "");
  }

  private static int words(String text) {
    return find("\\S+", text).size();
  }

  private static List<String> find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(MatchResult::group).toList();
  }
}
