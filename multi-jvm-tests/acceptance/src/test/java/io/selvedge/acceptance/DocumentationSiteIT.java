// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds the documentation site with {@code docs/build}, which fails on a broken relative link or
 * anchor. The site includes the Markdown files outside {@code docs/}, so the build checks them too.
 * Requires Python with venv and npm, and fails without them.
 */
@Tag("slow")
class DocumentationSiteIT {
  private static final Path CHECKOUT = LabUnderTest.checkout();
  private static final Path SITE = CHECKOUT.resolve("target/site");
  private static final String BUILD = CHECKOUT.resolve("docs/build").toString();

  @BeforeAll
  static void buildSite() {
    ProcessRunner.runOrThrow(List.of(BUILD), "");
  }

  @Test
  void includesMarkdownFilesOutsideDocs() {
    for (var page : List.of("index.html", "SECURITY.html", "node-runtime/edge/index.html")) {
      assertThat(SITE.resolve("repository").resolve(page)).isNotEmptyFile();
    }
  }

  @Test
  void indexesPagesForSearch() {
    assertThat(SITE.resolve("search/search_index.json"))
        .content()
        .contains("getting-started/explore-a-lab.html", "repository/SECURITY.html");
  }

  @Test
  void loadsNothingFromOtherHosts() throws IOException {
    try (var files = Files.walk(SITE)) {
      for (var page : files.filter(file -> file.toString().endsWith(".html")).toList()) {
        assertThat(page)
            .content()
            .doesNotContainPattern("<(script|link|img)[^>]* (src|href)=\"(https?:)?//");
      }
    }
    assertThat(SITE.resolve("getting-started/run-the-demo.html"))
        .content()
        .contains("class=\"mermaid\"", "src=\"../assets/mermaid/mermaid.min.js\"");
    assertThat(SITE.resolve("assets/mermaid/mermaid.min.js")).isNotEmptyFile();
  }

  @Test
  void rejectsBrokenLinksInsideAndOutsideDocs(@TempDir Path project) throws IOException {
    Files.writeString(
        Files.createDirectory(project.resolve("docs")).resolve("index.md"),
        "# Home\n[a](../Missing.java) [b](../NOTES.md#no-section) [c](../NOTES.md#notes)");
    Files.writeString(
        project.resolve("NOTES.md"),
        "# Notes\n[d](missing.md) [e](docs/index.md#no-heading) [f](mkdocs.yml)");

    assertThat(outputOfFailedBuild(project))
        .contains("Missing.java", "#no-section", "missing.md", "#no-heading")
        .contains("Aborted with 4 warnings");
  }

  @Test
  void derivesNavigationFromIndex() {
    assertThat(SITE.resolve("limitations.html"))
        .content()
        .contains("Get started", "href=\"how-to/connect-clusters.html\" class=\"md-nav__link")
        .contains("href=\"repository/TESTING.html\" class=\"md-nav__link")
        .contains("href=\"adr/0001-a-path-is-a-route.html\" class=\"md-nav__link");
  }

  @Test
  void rejectsPageThatIndexOmits(@TempDir Path project) throws IOException {
    var docs = Files.createDirectory(project.resolve("docs"));
    Files.writeString(docs.resolve("index.md"), "# Home\n## Guides\n* [A](listed.md): a");
    Files.writeString(docs.resolve("listed.md"), "# A");
    Files.writeString(docs.resolve("omitted.md"), "# B");

    assertThat(outputOfFailedBuild(project)).contains("omitted.md").doesNotContain("listed.md");
  }

  private static String outputOfFailedBuild(Path project) throws IOException {
    Files.writeString(
        project.resolve("mkdocs.yml"),
        """
        INHERIT: %s/mkdocs.yml
        hooks: [%s/docs/hooks.py]
        """
            .formatted(CHECKOUT, CHECKOUT));
    var result = ProcessRunner.run(List.of(BUILD, "--config-file", project + "/mkdocs.yml"), "");
    assertThat(result.code()).isNotZero();
    return result.out() + result.err();
  }
}
