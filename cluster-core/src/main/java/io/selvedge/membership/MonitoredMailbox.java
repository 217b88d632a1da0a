// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Terminated;
import akka.cluster.ClusterEvent.MemberEvent;
import akka.cluster.typed.ClusterCommand;
import akka.cluster.typed.ClusterStateSubscription;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedMessageQueueSemantics;
import com.typesafe.config.Config;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * A bounded Akka mailbox type that reports queued and dropped messages to {@link MailboxLimiter}.
 * Akka's own bounded mailboxes have no counters.
 */
public final class MonitoredMailbox
    implements MailboxType, ProducesMessageQueue<MonitoredMailbox.CountedQueue> {
  private final MailboxLimiter monitor;

  public MonitoredMailbox(ActorSystem.Settings settings, Config unused) {
    monitor = settings.setup().get(MailboxLimiter.class).orElseThrow();
  }

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    return new CountedQueue(monitor);
  }

  /**
   * The bounded message queue of one actor. It is marked as unbounded because Akka's guardian
   * actors require that marker, and it never blocks a sender.
   */
  static final class CountedQueue implements MessageQueue, UnboundedMessageQueueSemantics {
    private final Queue<Envelope> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger size = new AtomicInteger();
    private final AtomicBoolean overflowed = new AtomicBoolean();
    private final MailboxLimiter monitor;

    CountedQueue(MailboxLimiter monitor) {
      this.monitor = monitor;
    }

    @Override
    public void enqueue(ActorRef receiver, Envelope message) {
      if (monitor.isRateLimited(message)) {
        return;
      }
      if (!accepts(receiver, message.message())) {
        return;
      }
      if (size.get() >= MailboxLimiter.CAPACITY) {
        monitor.recordDrop(receiver.path().toStringWithoutAddress(), !overflowed.getAndSet(true));
        return;
      }
      size.incrementAndGet();
      monitor.count(1);
      queue.add(message);
    }

    /**
     * Returns false for a message of an unexpected type to one of the two actors of Akka's typed
     * cluster API. These actors log a stack trace for each such message, so any node could
     * otherwise flood the log.
     */
    private static boolean accepts(ActorRef receiver, Object message) {
      return switch (receiver.path().name()) {
        case "clusterCommandManager" -> message instanceof ClusterCommand;
        case "clusterStateSubscriptions" ->
            message instanceof ClusterStateSubscription
                || message instanceof MemberEvent
                || message instanceof Terminated;
        default -> true;
      };
    }

    @Override
    public @Nullable Envelope dequeue() {
      var message = queue.poll();
      if (message != null) {
        size.decrementAndGet();
        monitor.count(-1);
      }
      return message;
    }

    @Override
    public int numberOfMessages() {
      return size.get();
    }

    @Override
    public boolean hasMessages() {
      return !queue.isEmpty();
    }

    @Override
    public void cleanUp(ActorRef owner, MessageQueue deadLetters) {
      for (var remaining = dequeue(); remaining != null; remaining = dequeue()) {
        deadLetters.enqueue(owner, remaining);
      }
    }
  }
}
