// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManPageSourcesTest {
  @Test
  void writesAPageWithOptionsAndExamplesForEachCommand(@TempDir Path directory) throws IOException {
    ManPageSources.main(new String[] {directory.toString()});

    assertThat(directory.resolve("selvedge.adoc"))
        .content()
        .contains("selvedge-install.adoc", "Exit codes");
    assertThat(directory.resolve("selvedge-node-uninstall.adoc"))
        .content()
        .contains("--purge", "default: /etc/selvedge/node.conf", "systemctl stop selvedge");
    assertThat(directory.toFile().list()).hasSizeGreaterThan(55);
  }
}
