// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import java.util.Optional;

/**
 * A report from a test JVM. It is sent as one line of the JVM's standard output, so that it stays
 * in order with the output of the tests.
 *
 * @param testClass the simple name of the top-level class
 * @param test the method, or an empty string if the event concerns the whole class
 * @param detail the message of a failure, or the reason for skipping
 */
record TestProgressEvent(Kind kind, String testClass, String test, String detail) {
  private static final String MARKER = "\0test-event\t";

  /** Keeps a line below PIPE_BUF, so that other processes cannot write into the middle of it. */
  private static final int MAX_DETAIL_LENGTH = 1_000;

  enum Kind {
    CLASS_STARTED,
    PASSED,
    FAILED,
    SKIPPED,
    CLASS_FINISHED,
    JOB_FINISHED
  }

  String encode() {
    int half = MAX_DETAIL_LENGTH / 2;
    var text =
        detail.length() <= MAX_DETAIL_LENGTH
            ? detail
            : detail.substring(0, half) + " ... " + detail.substring(detail.length() - half);
    return MARKER + String.join("\t", kind.name(), testClass, test, text).replaceAll("\\R", "\1");
  }

  /** Returns the event at the end of a line, which may start with other output. */
  static Optional<TestProgressEvent> decode(String line) {
    int start = line.indexOf(MARKER);
    if (start < 0) {
      return Optional.empty();
    }
    var fields = line.substring(start + MARKER.length()).replace('\1', '\n').split("\t", 4);
    return Optional.of(
        new TestProgressEvent(Kind.valueOf(fields[0]), fields[1], fields[2], fields[3]));
  }

  /** Returns a line of output without its event. */
  static String outputOf(String line) {
    return line.contains(MARKER) ? line.substring(0, line.indexOf(MARKER)) : line;
  }

  /** Returns {@code Class} or {@code Class#method}. */
  String name() {
    return test.isEmpty() ? testClass : testClass + "#" + test;
  }
}
