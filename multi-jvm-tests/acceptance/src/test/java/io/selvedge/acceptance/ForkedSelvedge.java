// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.devtools.DevTools;
import io.selvedge.lab.JvmCommand;
import io.selvedge.lab.ProcessRunner;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A {@code selvedge} command that runs in a separate process, started in the same way as by the
 * launcher script.
 */
record ForkedSelvedge(Process process, Path output) {

  static ForkedSelvedge start(Path output, String... arguments) throws IOException {
    return start(List.of(), output, arguments);
  }

  /**
   * Starts the command under a wrapper command, for example in another network namespace.
   *
   * @param wrapper a command prefix that runs its remaining arguments, such as {@code ip netns exec
   *     NAME}
   */
  static ForkedSelvedge start(List<String> wrapper, Path output, String... arguments)
      throws IOException {
    var command = new ArrayList<>(wrapper);
    // A process that is started in the background ignores SIGINT, and its children would
    // inherit that.
    command.addAll(List.of("env", "--default-signal=INT"));
    command.addAll(JvmCommand.of(DevTools.class.getName(), List.of(arguments)));
    var process =
        new ProcessBuilder(command)
            .directory(LabUnderTest.checkout().toFile())
            .redirectErrorStream(true)
            .redirectInput(new File("/dev/null"))
            .redirectOutput(output.toFile())
            .start();
    return new ForkedSelvedge(process, output);
  }

  /** Sends SIGINT to the process, as Ctrl-C does. */
  void interrupt() {
    ProcessRunner.run(List.of("kill", "-INT", Long.toString(process.pid())), "");
  }

  String readOutput() {
    try {
      return Files.readString(output);
    } catch (IOException notYet) {
      return "";
    }
  }
}
