// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * An in-memory implementation of the fabric's entities that replies synchronously and can simulate
 * journal failures. Not thread-safe.
 */
public final class InMemoryEntityClient implements EntityClient {
  private static final Faults FAILING = new Faults(1, 0, 0);

  private final InMemoryAuthority authority;
  private final Consumer<InMemoryAuthority> delivery;
  private int failures;

  public InMemoryEntityClient(InMemoryAuthority authority) {
    this(authority, InMemoryAuthority::settle);
  }

  /** Creates entities that run {@code delivery} after each command to deliver the messages. */
  public InMemoryEntityClient(InMemoryAuthority authority, Consumer<InMemoryAuthority> delivery) {
    this.authority = authority;
    this.delivery = delivery;
  }

  /**
   * Makes the given number of subsequent commands fail after persisting only some of their events.
   */
  public void failNext(int times) {
    failures = times;
  }

  @Override
  public CompletionStage<CommandReply> send(CommandEnvelope envelope) {
    int before = authority.eventCount();
    authority.send(envelope);
    if (failures > 0) {
      failures--;
      authority.injectFaults(FAILING);
      authority.deliver();
      authority.injectFaults(Faults.NONE);
      return CompletableFuture.failedFuture(new IOException("simulated journal failure"));
    }
    delivery.accept(authority);
    var problems = List.copyOf(authority.problems());
    int eventCount = authority.eventCount() - before;
    return CompletableFuture.completedFuture(
        new CommandReply(eventCount, problems, List.of(), authority.receipt(envelope)));
  }

  @Override
  public <R extends EntityQueryResult> CompletionStage<R> ask(
      EntityId entity, EntityQuery<R> query) {
    return CompletableFuture.completedFuture(authority.query(entity, query));
  }
}
