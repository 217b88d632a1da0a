// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Collects the events, violations and measurements of a soak. It also appends them to {@code
 * events.log} and {@code samples.tsv}, which can be read during the run. Thread-safe.
 */
final class SoakLog {
  private static final int MAX_PRINTED_VIOLATIONS = 100;

  /**
   * A measurement.
   *
   * @param at the milliseconds since the start of the soak
   * @param process the ID of the measured process, or 0
   */
  record Sample(long at, SoakMetric metric, String series, long process, double value) {}

  private final Path directory;
  private final ProgressPrinter progress;
  private final long start = System.nanoTime();
  private final List<Sample> samples = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final SortedMap<String, Integer> events = new TreeMap<>();

  SoakLog(Path directory, ProgressPrinter progress) throws IOException {
    this.directory = directory;
    this.progress = progress;
    Files.writeString(directory.resolve("events.log"), "");
    Files.writeString(directory.resolve("evidence.log"), "");
    Files.writeString(
        directory.resolve("samples.tsv"), "seconds\tmetric\tseries\tprocess\tvalue\n");
  }

  /** Returns the milliseconds since the start of the soak. */
  long now() {
    return (System.nanoTime() - start) / 1_000_000;
  }

  /** Logs and counts a change or a fault. */
  synchronized void event(String kind, Object subject) {
    events.merge(kind, 1, Integer::sum);
    detail(kind + ": " + subject);
  }

  synchronized void detail(String text) {
    append("events.log", "%s %s\n".formatted(Instant.now(), text));
  }

  synchronized void violation(String text) {
    violations.add("minute %.1f: %s".formatted(now() / 60_000.0, text));
    detail("VIOLATION: " + text);
    if (violations.size() <= MAX_PRINTED_VIOLATIONS) {
      progress.print("VIOLATION: " + text);
    }
  }

  /** Appends the state of a node at the time of a violation to {@code evidence.log}. */
  synchronized void evidence(String violation, String state) {
    append("evidence.log", "# %s\n%s\n".formatted(violation, state));
  }

  synchronized void add(Sample sample) {
    samples.add(sample);
    append(
        "samples.tsv",
        String.format(
            Locale.ROOT,
            "%d\t%s\t%s\t%d\t%.2f\n",
            sample.at() / 1_000,
            sample.metric(),
            sample.series(),
            sample.process(),
            sample.value()));
  }

  synchronized List<Sample> samples() {
    return List.copyOf(samples);
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  /** Returns the number of events of each kind. */
  synchronized SortedMap<String, Integer> events() {
    return new TreeMap<>(events);
  }

  private void append(String file, String line) {
    try {
      Files.writeString(directory.resolve(file), line, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
