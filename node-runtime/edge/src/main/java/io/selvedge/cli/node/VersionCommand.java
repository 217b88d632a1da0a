// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.node.status.BuildVersion;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code selvedge version}, which prints the Selvedge and Java versions. */
@Command(
    name = "version",
    description = "Show the Selvedge and Java versions.",
    footer = "  selvedge version -o json")
public final class VersionCommand extends CliCommand {
  /** The versions of Selvedge and of Java, from {@code selvedge version}. */
  record Output(String version, String java) {}

  @Mixin private OutputOption output;

  @Override
  public Integer call() throws IOException {
    var facts = new Output(BuildVersion.CURRENT, Runtime.version().toString());
    var line = line();
    output.print(out(), () -> line, () -> facts);
    return ExitCode.DONE.code();
  }

  /** Returns the version line, which every command's {@code --version} option also prints. */
  static String line() throws IOException {
    return "selvedge %s (Java %s)%n".formatted(BuildVersion.CURRENT, Runtime.version());
  }
}
