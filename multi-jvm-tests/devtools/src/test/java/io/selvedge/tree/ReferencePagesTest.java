// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import io.selvedge.driver.testing.Golden;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Checks that the generated reference pages are up to date, or rewrites them. */
class ReferencePagesTest {
  static final String NOTICE =
      "<!-- Generated: ./selvedge test --only ReferencePagesTest -Dgolden.write=true -->";

  @Test
  void cliPageIsUpToDate() {
    check("cli.md", CliPage.render());
  }

  @Test
  void helmValuesPageIsUpToDate() throws IOException {
    check("helm-values.md", HelmValuesPage.render());
  }

  @Test
  void settingsPageIsUpToDate() throws IOException {
    check("settings.md", SettingsPage.render());
  }

  @Test
  void metricsPageIsUpToDate() throws IOException {
    check("metrics.md", MetricsPage.render());
  }

  private static void check(String name, String text) {
    Golden.assertEquals(
        SourceTree.ROOT.resolve("docs/reference").resolve(name),
        text.strip() + "\n\n" + NOTICE + "\n");
  }
}
