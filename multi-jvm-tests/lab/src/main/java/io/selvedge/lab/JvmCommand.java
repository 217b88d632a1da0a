// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds command lines that start another JVM from the current build, with the same options as the
 * launcher script.
 */
public final class JvmCommand {
  private JvmCommand() {}

  /** Returns the command line that runs a main class with the given arguments. */
  public static List<String> of(String main, List<String> arguments) {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "--sun-misc-unsafe-memory-access=allow"));
    var dist = LabNodeProcess.dist();
    if (dist != null && Files.exists(dist.resolve("selvedge.jar"))) {
      if (Files.exists(dist.resolve("cli.jsa"))) {
        command.add("-XX:SharedArchiveFile=" + dist + "/cli.jsa");
      }
      command.addAll(
          List.of(
              "-XX:+UseCompactObjectHeaders",
              "-Xlog:disable",
              "-Dselvedge.dist=" + dist,
              "-cp",
              "%1$s/edge.jar:%1$s/selvedge.jar:%1$s/dev/devtools.jar".formatted(dist)));
    } else {
      command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    }
    command.add(main);
    command.addAll(arguments);
    return command;
  }
}
