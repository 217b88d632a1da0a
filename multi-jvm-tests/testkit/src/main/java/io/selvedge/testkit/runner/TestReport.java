// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import static java.util.stream.Collectors.joining;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Collects the events of a run, and formats its progress and its summary. Thread-safe. */
final class TestReport {
  private static final int MESSAGE_LINES = 25;
  private static final int DETAILED_FAILURES = 5;
  private static final int MAX_LINE_LENGTH = 200;
  private static final int SLOWEST_CLASSES = 5;

  private final Map<String, Duration> started = new LinkedHashMap<>();
  private final Map<String, Duration> durations = new TreeMap<>();
  private final Map<String, List<TestProgressEvent>> failures = new LinkedHashMap<>();
  private final Map<String, Set<String>> skippedByReason = new TreeMap<>();
  private int passed;
  private int failed;
  private int skipped;

  /** Records an event that happened at the given time since the start of the run. */
  synchronized void add(TestProgressEvent event, Duration now) {
    var name = event.testClass();
    switch (event.kind()) {
      case CLASS_STARTED -> started.put(name, now);
      case CLASS_FINISHED, JOB_FINISHED -> {
        var start = started.remove(name);
        if (start != null) {
          durations.merge(name, now.minus(start), Duration::plus);
        }
      }
      case PASSED -> passed++;
      case FAILED -> {
        failed++;
        failures.computeIfAbsent(name, _ -> new ArrayList<>()).add(event);
      }
      case SKIPPED -> {
        skipped++;
        skippedByReason.computeIfAbsent(event.detail(), _ -> new TreeSet<>()).add(name);
      }
    }
  }

  /** Returns whether a test ran and none failed. */
  synchronized boolean isSuccess() {
    return failed == 0 && passed > 0;
  }

  synchronized String progress() {
    var failing =
        failures.isEmpty() ? "" : " (" + shorten(String.join(", ", failures.keySet()), 60) + ")";
    var running = started.isEmpty() ? "" : "; running " + String.join(", ", started.keySet());
    return "%d passed, %d failed%s%s".formatted(passed, failed, failing, running);
  }

  /** Returns the classes that took two seconds or more, as lines of {@code CLASS=SECONDS}. */
  synchronized List<String> durations() {
    return durations.entrySet().stream()
        .filter(entry -> entry.getValue().toSeconds() >= 2)
        .map(entry -> entry.getKey() + "=" + entry.getValue().toSeconds())
        .toList();
  }

  /**
   * Returns the summary. The more classes have failed, the shorter their messages are.
   *
   * @param replay the command that runs the classes whose names are appended to it
   */
  synchronized List<String> summary(String replay, Duration elapsed) {
    var lines = new ArrayList<String>();
    var names = List.copyOf(failures.keySet());
    int detailed = Math.min(names.size(), DETAILED_FAILURES);
    for (var events : failures.values().stream().limit(detailed).toList()) {
      var first = events.getFirst();
      var more = events.size() == 1 ? "" : " and %d more".formatted(events.size() - 1);
      lines.add("FAILED " + first.name() + more);
      excerpt(first.detail(), Math.min(12, MESSAGE_LINES / detailed))
          .forEach(line -> lines.add("    " + shorten(line, MAX_LINE_LENGTH)));
      lines.add("  Replay: %s %s".formatted(replay, first.testClass()));
    }
    if (detailed < names.size()) {
      var others = names.subList(detailed, names.size());
      lines.add("FAILED %d more classes".formatted(others.size()));
      lines.add("  Replay: %s %s".formatted(replay, String.join(",", others)));
    }
    if (!failures.isEmpty()) {
      lines.add("The output and the stack traces of each class are in target/test-logs.");
    }
    skippedByReason.forEach((reason, classes) ->
        lines.add("Skipped %s: %s".formatted(String.join(", ", classes), reason)));
    if (durations.size() > 1) {
      lines.add(
          durations.entrySet().stream()
              .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
              .limit(SLOWEST_CLASSES)
              .map(entry -> "%s %d s".formatted(entry.getKey(), entry.getValue().toSeconds()))
              .collect(joining(", ", "Slowest: ", "")));
    }
    lines.add(
        passed + failed == 0
            ? "No test ran."
            : "Total: %d %s in %d min %02d s"
                .formatted(
                    durations.size(),
                    durations.size() == 1 ? "class" : "classes",
                    elapsed.toMinutes(),
                    elapsed.toSecondsPart()));
    lines.add("%d passed, %d failed, %d skipped".formatted(passed, failed, skipped));
    return lines;
  }

  /** Returns the first and the last lines. AssertJ states the difference at the end. */
  private static List<String> excerpt(String message, int length) {
    var lines = new ArrayList<>(message.lines().filter(line -> !line.isBlank()).toList());
    if (lines.size() > length) {
      lines.subList(length / 2, lines.size() - (length - 1) / 2).clear();
      lines.add(length / 2, "...");
    }
    return lines;
  }

  static String shorten(String line, int length) {
    return line.length() <= length ? line : line.substring(0, length - 3) + "...";
  }
}
