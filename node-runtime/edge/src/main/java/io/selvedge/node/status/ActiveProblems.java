// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.failure.ProblemSummary;
import io.selvedge.model.Problem;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current problems of a node, with at most one for each code. An error is called a fault, and
 * makes the node unhealthy. A component keeps retrying while it has a problem, and clears the
 * problem when it recovers. Thread-safe.
 */
public final class ActiveProblems {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveProblems.class);

  private final ConcurrentSkipListMap<String, Problem> active = new ConcurrentSkipListMap<>();
  private volatile FaultListener listener = (_, _) -> {};

  /** A listener that is called when a fault is raised, changed or cleared. Must not block. */
  @FunctionalInterface
  public interface FaultListener {
    void changed(Problem fault, boolean cleared);
  }

  /** Sets the listener, replacing any previous listener. */
  public void setListener(FaultListener newListener) {
    listener = newListener;
  }

  /**
   * Stores the summary of a problem, or clears the code if the problem is null. Logs only changes.
   */
  public void set(String code, @Nullable Problem problem) {
    var after = problem == null ? null : ProblemSummary.of(problem.withCode(code));
    var before = after == null ? active.remove(code) : active.put(code, after);
    if (Objects.equals(before, after)) {
      return;
    }
    (after == null ? LOG.atInfo() : LOG.atWarn())
        .addKeyValue("part", code)
        .log("{}", after == null ? "fault cleared" : after.toFullText());
    if (after != null && after.isError()) {
      listener.changed(after, false);
    } else if (before != null && before.isError()) {
      listener.changed(before, true);
    }
  }

  public void clear(String code) {
    set(code, null);
  }

  public @Nullable Problem get(String code) {
    return active.get(code);
  }

  /** Returns the faults and the warnings, sorted by code. */
  public List<Problem> all() {
    return List.copyOf(active.values());
  }

  /** Returns the message and fix of each fault, by code. */
  public SortedMap<String, String> faults() {
    var faults = new TreeMap<String, String>();
    active.values().stream()
        .filter(Problem::isError)
        .forEach(each -> faults.put(each.code(), each.toString()));
    return faults;
  }
}
