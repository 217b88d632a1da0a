// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.sharding.HmacAuthenticatedMessage;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Problem;
import io.selvedge.report.ReportAck;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The message protocol of an entity's actor. */
public sealed interface EntityMessage {
  /**
   * A command for an entity. If {@code replyTo} is set, the entity replies after all resulting
   * events are persisted.
   */
  record CommandRequest(EntityCommand command, @Nullable ActorRef<CommandReply> replyTo)
      implements EntityMessage, HmacAuthenticatedMessage {}

  /** A read-only query for an entity. */
  record QueryRequest(EntityQuery<?> query, ActorRef<QueryReply> replyTo)
      implements EntityMessage, HmacAuthenticatedMessage {
    public QueryRequest {
      Objects.requireNonNull(query, "query");
    }
  }

  /** An internal signal to process the next message in the {@link EntityCommandQueue}. */
  record ProcessNext() implements EntityMessage {}

  /** A timer signal to resend the entity's unanswered commands. */
  record ResendCommands() implements EntityMessage {}

  /**
   * An entity's reply to a command.
   *
   * @param decided the number of events that the command persisted
   * @param problems the errors that the command caused
   * @param outgoing the commands that the caller must forward to other entities. A sharded entity
   *     sends its commands itself, except for a declared node's pending request for addresses. By
   *     forwarding that request, the caller learns whether it is rejected.
   * @param receipt the acknowledgement for the node that sent reports, or null if the command did
   *     not come from a node
   */
  record CommandReply(
      int decided,
      List<Problem> problems,
      List<CommandEnvelope> outgoing,
      @Nullable ReportAck receipt)
      implements HmacAuthenticatedMessage {
    public CommandReply {
      problems = List.copyOf(problems);
      outgoing = List.copyOf(outgoing);
    }

    /** Combines this outcome with the outcome of a command that it triggered. */
    CommandReply and(CommandReply next) {
      return new CommandReply(
          decided + next.decided,
          ImmutableCopies.concat(problems, next.problems),
          next.outgoing,
          receipt);
    }
  }

  /** An entity's reply to a query. */
  record QueryReply(EntityQueryResult result) implements HmacAuthenticatedMessage {
    public QueryReply {
      Objects.requireNonNull(result, "result");
    }
  }
}
