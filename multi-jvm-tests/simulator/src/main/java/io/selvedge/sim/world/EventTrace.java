// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A bounded log of the most recent events and messages in a simulation, with one readable line for
 * each.
 */
public final class EventTrace {
  private static final int MAX_MESSAGES = 40;

  private final ArrayDeque<String> lines = new ArrayDeque<>();
  private final ArrayDeque<String> messages = new ArrayDeque<>();
  private final int maxLines;

  /**
   * Creates an empty event trace.
   *
   * @param maxLines the number of lines to retain; zero disables tracing, so that no text is
   *     formatted
   */
  public EventTrace(int maxLines) {
    this.maxLines = maxLines;
  }

  public void add(long millis, int node, Supplier<String> text) {
    if (maxLines > 0) {
      lines.add("%10.3f n%d %s".formatted(millis / 1_000.0, node, text.get()));
      if (lines.size() > maxLines) {
        lines.remove();
      }
    }
  }

  /** Adds a delivered gossip message to the sequence diagram. */
  public void message(int from, int to, Supplier<String> text) {
    if (maxLines > 0 && from >= 0) {
      messages.add("    n%d->>n%d: %s".formatted(from, to, text.get()));
      if (messages.size() > MAX_MESSAGES) {
        messages.remove();
      }
    }
  }

  /** Returns the most recent messages as a Mermaid sequence diagram. */
  public List<String> diagram() {
    var diagram = new ArrayList<>(List.of("```mermaid", "sequenceDiagram"));
    diagram.addAll(messages);
    diagram.add("```");
    return diagram;
  }

  public List<String> lines() {
    return List.copyOf(lines);
  }
}
