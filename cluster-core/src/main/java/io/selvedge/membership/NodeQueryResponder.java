// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.model.IpAddress;
import java.util.concurrent.Semaphore;

/**
 * Answers the one-line text queries that other nodes send with {@link AkkaClusterManager#query}.
 */
public final class NodeQueryResponder implements AkkaClusterComponent {
  static final String ACTOR_NAME = "answers";
  static final int MAX_CONCURRENT = 8;

  private final Handler handler;

  public NodeQueryResponder(Handler handler) {
    this.handler = handler;
  }

  /**
   * Handles remote queries. A limited number of queries run concurrently, each on its own thread,
   * and queries above that limit get no reply.
   */
  @FunctionalInterface
  public interface Handler {
    /**
     * Returns the reply to a query.
     *
     * @param requester the fabric address to which the reply is sent; no other node can read the
     *     reply
     * @return a reply of less than 64 kB, or an empty string if the requester is not authorized
     */
    String answer(IpAddress requester, String line);
  }

  /**
   * A text query from another node. Only {@code line} is transmitted, because a reply address
   * inside the message could be forged. The other fields come from the sender in Artery's envelope,
   * which {@link AkkaArteryTlsProvider} checks against the peer's certificate.
   */
  record Query(IpAddress requester, String line, ActorRef<String> replyTo) {}

  @Override
  public void spawn(ActorContext<?> guardian) {
    guardian.spawn(
        Behaviors.supervise(Behaviors.setup(this::fromRemoteNodes))
            .onFailure(SupervisorStrategy.restart()),
        ACTOR_NAME);
  }

  /** Converts each line from a remote sender to a {@link Query}, and drops all other messages. */
  private Behavior<Object> fromRemoteNodes(ActorContext<Object> context) {
    var envelope = Adapter.toClassic(context);
    return Behaviors.transformMessages(
        Object.class,
        behavior(),
        messages ->
            messages.match(
                String.class,
                _ -> envelope.sender().path().address().hasGlobalScope(),
                line -> query(line, Adapter.toTyped(envelope.sender()))));
  }

  private static Query query(String line, ActorRef<String> sender) {
    var host = sender.path().address().getHost().orElseThrow();
    return new Query(AkkaAddressConverter.parse(host), line, sender);
  }

  /** Answers each query on a virtual thread, and drops the queries that exceed the limit. */
  Behavior<Query> behavior() {
    var permits = new Semaphore(MAX_CONCURRENT);
    return Behaviors.receiveMessage(query -> {
      if (permits.tryAcquire()) {
        Thread.ofVirtual().name("answer").start(() -> answer(query, permits));
      }
      return Behaviors.same();
    });
  }

  private void answer(Query query, Semaphore permits) {
    try {
      var text = handler.answer(query.requester(), query.line());
      if (!text.isEmpty()) {
        query.replyTo().tell(text);
      }
    } finally {
      permits.release();
    }
  }
}
