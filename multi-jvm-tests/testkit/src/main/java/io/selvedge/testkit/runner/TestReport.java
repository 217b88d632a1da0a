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
    private static final int MESSAGE_LINES = 24;
    private static final int MAX_LINE_LENGTH = 200;
    private static final int SLOWEST_CLASSES = 5;

    private final Map<String, Duration> started = new LinkedHashMap<>();
    private final Map<String, Duration> durations = new TreeMap<>();
    private final Map<String, List<TestEvent>> failures = new LinkedHashMap<>();
    private final Map<String, Set<String>> skippedByReason = new TreeMap<>();
    private int passed;
    private int failed;
    private int skipped;

    /** Records an event that happened at the given time since the start of the run. */
    synchronized void add(TestEvent event, Duration now) {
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
        var failing = failures.isEmpty() ? "" : " (" + String.join(", ", failures.keySet()) + ")";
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
        failures.forEach((name, events) -> {
            var more = events.size() == 1 ? "" : " and %d more".formatted(events.size() - 1);
            lines.add("FAILED " + events.getFirst().name() + more);
            events.getFirst()
                    .detail()
                    .lines()
                    .filter(line -> !line.isBlank())
                    .limit(Math.clamp(MESSAGE_LINES / failures.size(), 2, 12))
                    .forEach(line -> lines.add("    " + shorten(line, MAX_LINE_LENGTH)));
            lines.add("  Replay: %s %s".formatted(replay, name));
        });
        if (!failures.isEmpty()) {
            lines.add("The output and the stack traces of each class are in target/test-logs.");
        }
        skippedByReason.forEach((reason, names) ->
                lines.add("Skipped %s: %s".formatted(String.join(", ", names), reason)));
        if (durations.size() > 1) {
            lines.add(
                    durations.entrySet().stream()
                            .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                            .limit(SLOWEST_CLASSES)
                            .map(entry ->
                                    "%s %d s"
                                            .formatted(
                                                    entry.getKey(), entry.getValue().toSeconds()))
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

    static String shorten(String line, int length) {
        return line.length() <= length ? line : line.substring(0, length - 3) + "...";
    }
}
