// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Runs nft(8). No other class starts that program. Thread-safe.
 *
 * <p>Selvedge's own tables are managed through {@link Nftables}. The listings are for diagnostics,
 * which show the rules of other programs.
 */
public record NftCommand(CommandRunner commands) {
  /** The name of the program. */
  public static final String PROGRAM = "nft";

  /** Signals that nft(8) or the kernel rejected a script, so that nothing was changed. */
  public static final class RejectedScriptException extends IOException {
    private RejectedScriptException(IOException failure) {
      super(failure.getMessage());
    }
  }

  /** Runs a script as one transaction. */
  void load(String script) throws IOException {
    var command = List.of(PROGRAM, "-f", "-");
    var output = commands.attempt(script, command);
    if (output.exit() != 0) {
      var failure = commands.failed(command, output);
      // After a signal or a lack of memory, the same script may succeed.
      boolean rejected =
          output.exit() == 1
              && !output.stderr().matches("(?s).*(No buffer space|allocate memory).*");
      throw rejected ? new RejectedScriptException(failure) : failure;
    }
  }

  /** Lists objects that always exist, such as {@code ruleset} or {@code chains}. */
  public String list(String objects) throws IOException {
    return commands.run("", PROGRAM, "list " + objects);
  }

  /** Lists an object such as {@code table ip nat}, or returns an empty string if that fails. */
  public String listIfPresent(String object) throws IOException {
    return commands.attempt(PROGRAM, "list " + object).stdout();
  }

  /** Returns the lines that {@code nft monitor trace} prints during the given time. */
  List<String> monitorTrace(Duration time) throws IOException {
    var command =
        List.of("timeout", Double.toString(time.toMillis() / 1e3), PROGRAM, "monitor", "trace");
    return new CommandRunner(commands.prefix(), commands.timeout().plus(time))
        .attempt("", command)
        .stdout()
        .lines()
        .toList();
  }
}
