// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import java.util.concurrent.CompletionStage;

/**
 * Sends commands and queries to the entities of one fabric, regardless of where they run.
 * Implementations are thread-safe and do not block.
 */
public interface EntityClient {
  /**
   * Sends a command to an entity.
   *
   * @return a stage that completes when the entity has persisted the resulting events; if the stage
   *     fails, the outcome is unknown and the command can safely be sent again
   */
  CompletionStage<CommandReply> send(CommandEnvelope envelope);

  /** Sends a read-only query to an entity. */
  <R extends EntityQueryResult> CompletionStage<R> ask(EntityId entity, EntityQuery<R> query);
}
