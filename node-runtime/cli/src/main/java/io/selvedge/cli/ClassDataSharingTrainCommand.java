// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements the hidden command from which the build records the CLI's class data sharing (CDS)
 * archive. It runs common commands against a fake node.
 */
@Command(
    name = "cds-train",
    hidden = true,
    description =
        "Load the classes for the JVM's class data sharing (CDS) archive. Used by the build.",
    footer = "  selvedge cds-train --folder train")
final class ClassDataSharingTrainCommand implements Callable<Integer> {
  private static final String RESPONSE =
      """
      {"status":200,"body":{"at":"2026-12-31T00:00:00Z","from":"a","to":"b",\
      "subjects":["x/a","x/b"],"nodes":[{"node":"a","name":"a","health":"healthy"}]}}\
      """;

  @Option(
      names = "--folder",
      required = true,
      paramLabel = "DIR",
      description = "Directory for temporary files.")
  private Path directory = Path.of("");

  @Override
  public Integer call() throws IOException {
    run("help");
    run("version", "-o", "json");
    var socket = directory.resolve("node.sock");
    try (var _ = LineProtocolServer.open(socket, LineProtocolServer.Handler.of(_ -> RESPONSE))) {
      run("status", "--socket=" + socket);
      run("doctor", "--socket=" + socket);
      run("why-not", "a", "b", "--socket=" + socket);
    }
    return ExitCode.DONE.code();
  }

  private static void run(String... arguments) {
    var _ =
        Selvedge.commandLine(arguments)
            .setOut(new PrintWriter(Writer.nullWriter()))
            .execute(arguments);
  }
}
