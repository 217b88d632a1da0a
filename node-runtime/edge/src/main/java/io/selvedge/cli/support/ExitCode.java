// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

/** The exit codes of the CLI, which are also documented in {@code docs/reference/cli.md}. */
public enum ExitCode {
  DONE(0, "The command succeeded."),
  FAILED(1, "The command failed, or a check found a problem."),
  USAGE(2, "An argument or a configuration setting is invalid."),
  UNREACHABLE(3, "A node, the authority or its database is unreachable."),
  REFUSED(4, "The request was rejected, or permission was denied."),
  NOT_FOUND(5, "The object does not exist, or did not exist at the given time."),
  HUNG(70, "The node agent hung and exited so that it can be restarted.");

  private final int code;
  private final String meaning;

  ExitCode(int code, String meaning) {
    this.code = code;
    this.meaning = meaning;
  }

  public int code() {
    return code;
  }

  /** Returns a one-sentence description of the exit code for the help text. */
  public String meaning() {
    return meaning;
  }
}
