// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import io.selvedge.model.Problem;
import java.util.List;

/**
 * The result of an entity's handling of a command: events to persist, commands to send and problems
 * to report.
 *
 * @param events the events, in the order in which they must be persisted
 * @param outgoing the commands to send to other entities after all events are persisted
 * @param problems messages that each describe an error and its fix
 */
public record EntityCommandResult<E>(
    List<E> events, List<CommandEnvelope> outgoing, List<Problem> problems) {
  public EntityCommandResult {
    events = List.copyOf(events);
    outgoing = List.copyOf(outgoing);
    problems = List.copyOf(problems);
  }

  public static <E> EntityCommandResult<E> nothing() {
    return new EntityCommandResult<>(List.of(), List.of(), List.of());
  }

  public static <E> EntityCommandResult<E> rejected(Problem problem) {
    return new EntityCommandResult<>(List.of(), List.of(), List.of(problem));
  }
}
