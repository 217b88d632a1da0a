// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A shell in a network namespace that has Debian's ufw and firewalld, with private configuration
 * files and a private D-Bus. Closing it ends its daemons, but leaves their rules. Requires root.
 */
public final class FirewallTestHost implements AutoCloseable {
  private final Process process;

  public FirewallTestHost(Path namespace) throws IOException {
    process =
        new ProcessBuilder("../../multi-jvm-tests/firewall-host.sh", namespace.toString())
            .redirectErrorStream(true)
            .start();
    var output = new StringBuilder();
    var reader = process.inputReader();
    for (var line = reader.readLine(); !"ready".equals(line); line = reader.readLine()) {
      if (line == null) {
        throw new IOException("firewall-host.sh failed: " + output);
      }
      output.append(line).append('\n');
    }
  }

  /** Runs a line in a POSIX shell, and throws an exception if it fails. */
  public void run(String line) throws IOException, InterruptedException {
    var target = "--target=" + process.children().findFirst().orElseThrow().pid();
    var shell =
        new ProcessBuilder("nsenter", target, "--mount", "--net", "--pid", "sh", "-c", line)
            .redirectErrorStream(true)
            .start();
    var output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (shell.waitFor() != 0) {
      throw new IOException("'%s' failed: %s".formatted(line, output));
    }
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    process.onExit().join();
  }
}
