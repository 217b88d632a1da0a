// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.Query;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.actors.sharding.HmacMessage;
import io.selvedge.report.Receipt;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the actor of an entity hears. */
public sealed interface EntityMessage {
    /** A command; who gives a {@code replyTo} hears once all that it led to is durable. */
    record Order(EntityCommand command, @Nullable ActorRef<Outcome> replyTo)
            implements EntityMessage, HmacMessage {}

    /** What an older version sends so has no query, and is refused. */
    record Look(Query<?> query, ActorRef<Sight> replyTo) implements EntityMessage, HmacMessage {
        public Look {
            Objects.requireNonNull(query, "query");
        }
    }

    /** The next of those that wait, see {@link CommandQueue}. */
    record Next() implements EntityMessage {}

    /** Something is open still. */
    record Repeat() implements EntityMessage {}

    /**
     * What a command led to.
     *
     * @param decided how many events, now durable
     * @param problems sentences that name what is wrong and what to do
     * @param outgoing what others must hear of it from whoever asked; from an entity that tells
     *     them by itself only a claim that is open, as whoever wanted it is to hear of a refusal
     * @param receipt for the node that reported; null when none did
     */
    record Outcome(
            int decided,
            List<String> problems,
            @JsonProperty("tells") List<CommandEnvelope> outgoing,
            @Nullable Receipt receipt)
            implements HmacMessage {
        public Outcome {
            problems = List.copyOf(problems);
            outgoing = List.copyOf(outgoing);
        }

        /** With that of what it led to. */
        Outcome and(Outcome next) {
            return new Outcome(
                    decided + next.decided,
                    Stream.concat(problems.stream(), next.problems.stream()).toList(),
                    next.outgoing,
                    receipt);
        }
    }

    /** What an entity answers. */
    record Sight(QueryResult result) implements HmacMessage {
        public Sight {
            Objects.requireNonNull(result, "result");
        }
    }
}
