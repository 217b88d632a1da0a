// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.parser.Parser;

/**
 * A YAML parser that limits the nesting depth and the expanded size of a document. Malicious input
 * therefore cannot overflow the stack, or use aliases to consume excessive time and memory.
 */
final class BoundedYamlParser implements Parser {
  static final int DEPTH_MAX = 64;

  /**
   * The maximum number of values in a document, including those repeated by aliases. This
   * corresponds to about 100 MB of memory.
   */
  static final int NODES_MAX = 200_000;

  private final Parser parser;
  private final Deque<UnfinishedCollection> open = new ArrayDeque<>();
  private final Map<Anchor, Long> sizes = new HashMap<>();
  private long nodes;

  BoundedYamlParser(Parser parser) {
    this.parser = parser;
  }

  /** Thrown when a YAML document exceeds a limit. */
  static final class LimitExceededException extends MarkedYamlEngineException {
    private static final long serialVersionUID = 1L;

    private LimitExceededException(String problem, Event at) {
      super(null, Optional.empty(), problem, at.getStartMark());
    }
  }

  /**
   * A mapping or sequence that is still being parsed, and the number of YAML nodes that preceded
   * it.
   */
  private record UnfinishedCollection(Optional<Anchor> anchor, long before) {}

  @Override
  public boolean hasNext() {
    return parser.hasNext();
  }

  @Override
  public boolean checkEvent(Event.ID id) {
    return parser.checkEvent(id);
  }

  @Override
  public Event peekEvent() {
    return parser.peekEvent();
  }

  @Override
  public Event next() {
    var event = parser.next();
    switch (event.getEventId()) {
      case SequenceStart, MappingStart -> {
        open.push(new UnfinishedCollection(((NodeEvent) event).getAnchor(), nodes));
        add(1, event);
        if (open.size() > DEPTH_MAX) {
          throw new LimitExceededException(
              "is nested more than " + DEPTH_MAX + " levels deep", event);
        }
      }
      case SequenceEnd, MappingEnd -> {
        var ended = open.pop();
        ended.anchor().ifPresent(anchor -> sizes.put(anchor, nodes - ended.before()));
      }
      case Scalar -> {
        add(1, event);
        ((NodeEvent) event).getAnchor().ifPresent(anchor -> sizes.put(anchor, 1L));
      }
      case Alias -> expandAlias((AliasEvent) event);
      case DocumentStart -> {
        sizes.clear();
        nodes = 0;
      }
      default -> {}
    }
    return event;
  }

  private void expandAlias(AliasEvent alias) {
    if (open.stream().anyMatch(each -> each.anchor().equals(Optional.of(alias.getAlias())))) {
      throw new LimitExceededException(
          "contains itself through the alias *" + alias.getAlias(), alias);
    }
    add(sizes.getOrDefault(alias.getAlias(), 1L), alias);
  }

  private void add(long more, Event event) {
    nodes += more;
    if (nodes > NODES_MAX) {
      throw new LimitExceededException("has more than %d values".formatted(NODES_MAX), event);
    }
  }
}
