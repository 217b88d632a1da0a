// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A problem that the console lists, with its remedy.
 *
 * @param command a command that shows more, or null
 * @param since the start of the problem, or null if it is unknown
 * @param observed the time at which the problem was last confirmed
 * @param peer the other node, if the problem concerns a tunnel
 */
record ConsoleProblem(
    String id,
    Severity severity,
    String kind,
    String title,
    String detail,
    String remedy,
    @Nullable String command,
    @Nullable Instant since,
    Instant observed,
    @Nullable String node,
    @Nullable String peer,
    @Nullable String site) {

  /** The severity of a problem, from worst to mildest. */
  enum Severity {
    CRITICAL,
    ERROR,
    WARNING
  }
}
