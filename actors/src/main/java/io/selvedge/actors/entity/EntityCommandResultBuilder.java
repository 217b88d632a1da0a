// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import io.selvedge.model.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;

/**
 * Collects the events, outgoing commands and problems of an entity's decision, and tracks the state
 * that results from the events.
 */
public final class EntityCommandResultBuilder<E, S> {
  private final BiFunction<S, E, S> evolve;
  private final List<E> events = new ArrayList<>();
  private final List<CommandEnvelope> outgoing = new ArrayList<>();
  private final List<Problem> problems = new ArrayList<>();
  private S state;

  public EntityCommandResultBuilder(S state, BiFunction<S, E, S> evolve) {
    this.state = state;
    this.evolve = evolve;
  }

  public S state() {
    return state;
  }

  /** Adds an event to the decision and applies it to the tracked state. */
  public void emit(E event) {
    events.add(event);
    state = evolve.apply(state, event);
  }

  public void send(CommandEnvelope envelope) {
    outgoing.add(envelope);
  }

  public void warn(Problem problem) {
    problems.add(problem);
  }

  public EntityCommandResult<E> build() {
    return new EntityCommandResult<>(events, outgoing, problems);
  }
}
