// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.behavior.EntityMessage.Outcome;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.Query;
import io.selvedge.actors.entity.QueryResult;
import java.util.concurrent.CompletionStage;

/** The way to the entities of one fabric, wherever they live. Thread-safe; calls do not block. */
public interface Entities {
    /**
     * Says something to an entity.
     *
     * @return completed once what it led to there is durable; when it fails, nobody knows, and
     *     saying it again is safe
     */
    CompletionStage<Outcome> send(CommandEnvelope envelope);

    /** Asks an entity what decides nothing. */
    <R extends QueryResult> CompletionStage<R> ask(EntityId entity, Query<R> query);
}
