// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Joins a new lab host to the fabric with the regular invitation procedure. It runs {@code selvedge
 * invite} on the cloud node and passes the printed invitation to {@code selvedge join} on the host,
 * which generates its own keys.
 */
record LabHostJoiner(LabPaths paths, String authority, String name) {
  private static final String MAIN = "io.selvedge.cli.Selvedge";
  private static final String JOIN_PREFIX = "selvedge join ";
  private static final String UNREACHABLE = "cannot reach a cloud node";
  private static final int ATTEMPTS = 10;

  /**
   * Invites and joins the host, and returns the first line of the output of {@code selvedge join}.
   */
  String join() {
    var directory = paths.enrollment(name).toString();
    return join(selvedge(paths.netns(name), List.of("join", "-", "--folder", directory)));
  }

  /** Invites the host, and passes the invitation to the standard input of a join command. */
  String join(List<String> joinCommand) {
    var settings = paths.config(authority).toString();
    var command = selvedge(paths.netns(authority), List.of("invite", name, "--config", settings));
    try {
      var invite = new ProcessBuilder(command).redirectErrorStream(true).start();
      try (var output = invite.inputReader(StandardCharsets.UTF_8)) {
        var joined = runJoin(joinCommand, invitation(output));
        // Wait until the invite command reports that the node has joined. The command would
        // keep running for other nodes, so it is stopped below.
        var _ = output.lines().anyMatch(line -> line.startsWith(name + " joined"));
        return joined;
      } finally {
        invite.destroy();
      }
    } catch (IOException failed) {
      throw new LabException("failed to invite %s: %s".formatted(name, failed), failed);
    }
  }

  private String invitation(BufferedReader invite) throws IOException {
    var output = new ArrayList<String>();
    for (var line = invite.readLine(); line != null; line = invite.readLine()) {
      if (line.strip().startsWith(JOIN_PREFIX)) {
        return line.strip().substring(JOIN_PREFIX.length());
      }
      output.add(line);
    }
    throw new LabException(
        "'selvedge invite' printed no invitation for %s: %s"
            .formatted(name, String.join("\n", output)));
  }

  private String runJoin(List<String> command, String invitation) {
    var joined = ProcessRunner.run(command, invitation);
    // The cloud node and the host's network may still be starting. The command resumes the join.
    for (int attempt = 1; attempt < ATTEMPTS && joined.err().contains(UNREACHABLE); attempt++) {
      Await.sleep(Duration.ofSeconds(2));
      joined = ProcessRunner.run(command, invitation);
    }
    if (joined.code() != 0) {
      throw new LabException(
          "%s failed to join: %s".formatted(name, (joined.err() + joined.out()).strip()));
    }
    return joined.out().lines().findFirst().orElse("");
  }

  /**
   * Returns the command line that runs {@code selvedge} in a network namespace of the lab, the same
   * way as the launcher script.
   */
  static List<String> selvedge(Netns netns, List<String> arguments) {
    return netns.enter(JvmCommand.of(MAIN, arguments));
  }
}
