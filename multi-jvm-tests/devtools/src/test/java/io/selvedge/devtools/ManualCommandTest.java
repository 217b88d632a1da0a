// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Checks that every command has a man page. */
@ExtendWith(DevToolsExtension.class)
class ManualCommandTest {

  @Test
  void generatesManPagesWithOptionsAndExamples(@TempDir Path directory) throws IOException {
    assertThat(
            Selvedge.commandLine()
                .setOut(new PrintWriter(new StringWriter()))
                .execute("man", "--to", directory.toString()))
        .isZero();
    assertThat(directory.resolve("selvedge.1"))
        .content()
        .contains("selvedge\\-install(1)", ".SH EXIT STATUS");
    assertThat(directory.resolve("selvedge-node-uninstall.1"))
        .content()
        .contains("\\-\\-purge", "default: /etc/selvedge/node.conf", "systemctl stop selvedge");
    try (var pages = Files.list(directory)) {
      assertThat(pages)
          .hasSizeGreaterThan(60)
          .allSatisfy(page ->
              assertThat(Files.readAllLines(page))
                  .allMatch(line -> line.matches("\\.(TH|SH|TP|nf|fi).*|[\\\\s].*")));
    }
  }
}
