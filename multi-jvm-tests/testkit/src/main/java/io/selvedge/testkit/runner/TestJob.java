// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit.runner;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Test classes that run one after the other in one JVM: a single class, or all classes of a module
 * that share a fixture.
 *
 * @param module the module's directory
 * @param selectors qualified class names, each with an optional {@code #method}
 * @param tags the JUnit tags of the classes
 * @param locks the resource locks of the classes
 * @param seconds the expected duration
 */
record TestJob(
    Path module, List<String> selectors, Set<String> tags, Set<String> locks, int seconds) {
  private static final Set<String> MULTI_NODE_GROUPS =
      Set.of("smoke", "demo", "lab", "kubernetes", "cluster");

  /**
   * Reads the annotations in source files and groups the classes into jobs.
   *
   * @param sources paths of the form {@code MODULE/src/test/java/CLASS.java[#method]}
   * @param durations seconds by simple class name; a missing class counts as one second
   */
  static List<TestJob> read(List<String> sources, Map<String, Integer> durations)
      throws IOException {
    var jobs = new TreeMap<String, TestJob>();
    for (var source : sources.stream().distinct().sorted().toList()) {
      var parts = source.split("/src/test/java/", 2);
      var selector = parts[1].replaceFirst("\\.java", "").replace('/', '.');
      var text = Files.readString(Path.of(source.replaceFirst("#.*", "")));
      var job =
          new TestJob(
              Path.of(parts[0]),
              List.of(selector),
              annotations(text, "Tag"),
              annotations(text, "ResourceLock"),
              durations.getOrDefault(simpleName(selector), 1));
      var key = annotations(text, "SharesFixture").stream().findAny().orElse(simpleName(selector));
      jobs.merge(parts[0] + " " + key, job, TestJob::plus);
    }
    return List.copyOf(jobs.values());
  }

  /**
   * Divides jobs into parts of similar duration, and returns one part. The same jobs are always
   * divided in the same way.
   *
   * @param number from 1 to {@code count}
   */
  static List<TestJob> part(List<TestJob> jobs, int number, int count) {
    var seconds = new ArrayList<>(Collections.nCopies(count, 0));
    var part = new ArrayList<TestJob>();
    for (var job : jobs.stream().sorted(Comparator.comparingInt(each -> -each.seconds)).toList()) {
      int shortest = seconds.indexOf(Collections.min(seconds));
      seconds.set(shortest, seconds.get(shortest) + job.seconds);
      if (shortest == number - 1) {
        part.add(job);
      }
    }
    return part;
  }

  /** Returns the simple name of a selector's top-level class. */
  static String simpleName(String selector) {
    return selector.replaceFirst("[#$].*", "").replaceFirst(".*\\.", "");
  }

  /** Returns the simple name of the first class. */
  String name() {
    return simpleName(selectors.getFirst());
  }

  /** Returns whether the job starts several nodes, as a lab does. */
  boolean isMultiNode() {
    return !Collections.disjoint(tags, MULTI_NODE_GROUPS);
  }

  /** Returns whether the job needs the whole host. */
  boolean isAlone() {
    return tags.contains("alone");
  }

  private TestJob plus(TestJob next) {
    return new TestJob(
        module,
        Stream.concat(selectors.stream(), next.selectors.stream()).toList(),
        Stream.concat(tags.stream(), next.tags.stream()).collect(Collectors.toSet()),
        Stream.concat(locks.stream(), next.locks.stream()).collect(Collectors.toSet()),
        seconds + next.seconds);
  }

  private static Set<String> annotations(String source, String name) {
    return Pattern.compile("(?m)^@" + name + "\\(\"(.*)\"\\)")
        .matcher(source)
        .results()
        .map(match -> match.group(1))
        .collect(Collectors.toSet());
  }
}
