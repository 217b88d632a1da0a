// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.failure.FailureReporter;
import io.selvedge.file.BoundedFileReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Truncates and reads the log of an IKE daemon. The log grows without limit, because the daemon
 * logs every exchange and every datagram from an unknown sender.
 */
record CharonLog(CharonSettings settings) {
  private static final FailureReporter FAILURE =
      new FailureReporter("ike-log", "check that the disk is writable and has free space");

  /**
   * The size in bytes above which the IKE daemon's log is truncated to its last {@link
   * #RETAINED_BYTES} bytes.
   */
  static final int MAX_LOG_BYTES = 8 << 20;

  static final int RETAINED_BYTES = 1 << 20;

  /** The number of bytes to read from the end of a log to find its last lines. */
  private static final int TAIL_BYTES = 64 * 1024;

  /**
   * Truncates an oversized log in place, retaining its most recent part. A line that the daemon
   * appends at the same moment may be lost.
   */
  void trim() {
    var log = settings.log();
    try {
      if (Files.exists(log) && Files.size(log) > MAX_LOG_BYTES) {
        var ending = BoundedFileReader.tail(log, RETAINED_BYTES);
        Files.writeString(
            log, ending.substring(ending.indexOf('\n') + 1), StandardOpenOption.TRUNCATE_EXISTING);
      }
    } catch (IOException failed) {
      FAILURE.occurred("failed to truncate " + log, failed);
    }
  }

  /** Returns the reason why the daemon has just exited with the ESP plugin. */
  String pluginFailure() throws IOException {
    var lines = lastLines();
    var own = Pattern.compile(CharonSettings.ESP_PLUGIN + "'?: ([^|]+)").matcher(lines);
    return own.find() ? own.group(1) : lines;
  }

  /**
   * Returns the last lines of the daemon's output and log, to explain why it exited or does not
   * respond.
   */
  String lastLines() throws IOException {
    var tail = new ArrayList<String>();
    for (Path file : List.of(settings.output(), settings.log())) {
      if (Files.exists(file)) {
        var lines = BoundedFileReader.tail(file, TAIL_BYTES).lines().toList();
        tail.addAll(lines.subList(Math.max(0, lines.size() - 5), lines.size()));
      }
    }
    String text = String.join(" | ", tail);
    return text.contains("HASH_SHA1") || text.contains("'openssl'")
        ? text + " (install the package libstrongswan-standard-plugins)"
        : text;
  }
}
