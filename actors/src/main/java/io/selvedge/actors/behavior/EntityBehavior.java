// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.SnapshotCompleted;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EffectBuilder;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;
import akka.persistence.typed.javadsl.SignalHandler;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.behavior.EntityMessage.QueryReply;
import io.selvedge.actors.behavior.EntityMessage.QueryRequest;
import io.selvedge.actors.behavior.EntityMessage.ResendCommands;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityDefinition;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EventSourcedEntity;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.model.Problem;
import io.selvedge.replication.record.SignedRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The event-sourced Akka actor that runs one entity. For each command, the actor persists the
 * resulting events, and then publishes records, sends commands to other entities and replies.
 *
 * <p>Unanswered commands are resent after recovery and every 10 seconds. The actor stops if the
 * journal fails, and its parent starts it again.
 */
public final class EntityBehavior<C extends EntityCommand, E, S>
    extends EventSourcedBehavior<EntityMessage, E, S> {
  private static final Duration RESEND_INTERVAL = Duration.ofSeconds(10);

  /**
   * The maximum size of a batch of commands whose events are persisted in one journal write. No
   * further command is added once the batch has this many commands or this many events. The limit
   * is lower than the number of events between two snapshots.
   */
  private static final int MAX_BATCH_SIZE = 64;

  /**
   * The callbacks through which an entity's actor publishes records and sends commands.
   *
   * @param recordSink receives all current records after recovery, and then each new record; called
   *     on the actor's thread and must not block
   * @param commandSink sends commands to other entities; if null, the commands are returned in the
   *     reply for the caller to forward
   */
  public record Callbacks(
      Consumer<List<SignedRecord>> recordSink, @Nullable Consumer<CommandEnvelope> commandSink) {}

  private final EntityId id;
  private final Class<C> commands;
  private final EventSourcedEntity<C, E, S> entity;
  private final Callbacks callbacks;
  private final ActorContext<EntityMessage> context;
  private final TimerScheduler<EntityMessage> timers;
  private final EntityCommandQueue messages;

  private EntityBehavior(
      EntityId id,
      EntityDefinition<C, E, S> definition,
      Callbacks callbacks,
      ActorContext<EntityMessage> context,
      TimerScheduler<EntityMessage> timers,
      EntityCommandQueue messages) {
    super(PersistenceIds.of(id));
    this.id = id;
    this.commands = definition.commands();
    this.entity = definition.entity();
    this.callbacks = callbacks;
    this.context = context;
    this.timers = timers;
    this.messages = messages;
  }

  public static <C extends EntityCommand, E, S> Behavior<EntityMessage> create(
      EntityId id, EntityDefinition<C, E, S> definition, Callbacks callbacks) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          var messages = new EntityCommandQueue(context.getSelf());
          return Behaviors.intercept(
              () -> messages,
              new EntityBehavior<>(id, definition, callbacks, context, timers, messages));
        }));
  }

  @Override
  public S emptyState() {
    return entity.empty();
  }

  @Override
  public CommandHandler<EntityMessage, E, S> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(CommandRequest.class, this::order)
        .onCommand(QueryRequest.class, this::onQuery)
        .onCommand(ResendCommands.class, (_, _) -> then(Effect().none(), this::resend))
        .build();
  }

  @Override
  public EventHandler<S, E> eventHandler() {
    return entity::evolve;
  }

  @Override
  public SignalHandler<S> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(
            RecoveryCompleted.class,
            (state, _) -> {
              publish(entity.currentRecords(state));
              resend(state);
            })
        .onSignal(
            SnapshotCompleted.class,
            (state, stored) ->
                EntitySnapshotSchedule.deleteObsolete(
                    context.getSystem(), state, stored.metadata()))
        .build();
  }

  @Override
  public Set<String> tagsFor(E event) {
    return PersistenceIds.tags(id);
  }

  @Override
  public boolean shouldSnapshot(S state, E event, long sequence) {
    return sequence % EntitySnapshotSchedule.interval(state) == 0;
  }

  /** Lets Akka delete the events of an entity that is not audited, after each snapshot. */
  @Override
  public RetentionCriteria retentionCriteria() {
    return PolicyEntityIds.isUnaudited(id)
        ? RetentionCriteria.snapshotEvery(
                EntitySnapshotSchedule.MIN_INTERVAL, EntitySnapshotSchedule.RETAINED)
            .withDeleteEventsOnSnapshot()
        : RetentionCriteria.disabled();
  }

  /**
   * Handles a command in one batch with the commands queued after it. Each command sees the state
   * that the previous commands produce. All events are persisted in one write, and no reply is sent
   * before that write completes.
   */
  private Effect<E, S> order(S state, CommandRequest first) {
    var events = new ArrayList<E>();
    var answers = new ArrayList<Runnable>();
    var current = state;
    for (var order = first; order != null; order = nextInBatch(events, answers)) {
      var command = commands.cast(order.command());
      var decision = entity.decide(current, command);
      for (var event : decision.events()) {
        current = entity.evolve(current, event);
      }
      events.addAll(decision.events());
      var after = current;
      var replyTo = order.replyTo();
      answers.add(() -> answer(after, command, decision, replyTo));
    }
    return then(
        events.isEmpty() ? Effect().none() : Effect().persist(events),
        _ -> answers.forEach(Runnable::run));
  }

  private @Nullable CommandRequest nextInBatch(List<E> events, List<Runnable> answers) {
    return Math.max(events.size(), answers.size()) < MAX_BATCH_SIZE ? messages.pollCommand() : null;
  }

  private Effect<E, S> onQuery(S state, QueryRequest message) {
    var reply = new QueryReply(entity.query(state, message.query()));
    return then(Effect().none(), _ -> message.replyTo().tell(reply));
  }

  /**
   * Runs an action after the effect completes, and then releases the next queued message. Every
   * message handler must finish with this method.
   */
  private Effect<E, S> then(EffectBuilder<E, S> effect, Consumer<S> act) {
    return effect.thenRun((S after) -> {
      act.accept(after);
      messages.done();
    });
  }

  private void answer(
      S after,
      C command,
      EntityCommandResult<E> decision,
      @Nullable ActorRef<CommandReply> replyTo) {
    publish(decision.events().stream().flatMap(event -> entity.published(event).stream()).toList());
    var toForward = new ArrayList<CommandEnvelope>();
    if (callbacks.commandSink() == null) {
      toForward.addAll(decision.outgoing());
      toForward.addAll(entity.outstanding(after));
    } else {
      if (command instanceof NodeCommand.SetDesiredState && replyTo != null) {
        // The caller sends the request, in order to learn whether it is rejected.
        entity.outstanding(after).stream()
            .filter(pending -> pending.command() instanceof FabricCommand.Allocate)
            .forEach(toForward::add);
      }
      decision.outgoing().stream()
          .filter(envelope -> !toForward.contains(envelope))
          .forEach(callbacks.commandSink());
      scheduleResend(after);
    }
    int eventCount = decision.events().size();
    if (replyTo != null) {
      replyTo.tell(
          new CommandReply(
              eventCount,
              truncate(decision.problems()),
              toForward,
              entity.receipt(after, command)));
    } else if (eventCount > 0) {
      decision.problems().forEach(problem -> context.getLog().debug("{}", problem));
    }
  }

  private void publish(List<SignedRecord> records) {
    if (!records.isEmpty()) {
      callbacks.recordSink().accept(records);
    }
  }

  private void resend(S state) {
    if (callbacks.commandSink() != null) {
      entity.outstanding(state).forEach(callbacks.commandSink());
      scheduleResend(state);
    }
  }

  private void scheduleResend(S state) {
    if (!timers.isTimerActive(ResendCommands.class) && !entity.outstanding(state).isEmpty()) {
      timers.startSingleTimer(ResendCommands.class, new ResendCommands(), RESEND_INTERVAL);
    }
  }

  /**
   * Truncates a list of problems to fit in one message, and appends the number of omitted problems.
   */
  static List<Problem> truncate(List<Problem> problems) {
    var first =
        MessageChunks.first(
            problems.iterator(),
            each -> MessageChunks.size(each.toString(), each.subject(), each.code()),
            MessageChunks.MAX_BYTES);
    int more = problems.size() - first.size();
    if (more > 0) {
      first.add(
          Problem.error(
              "%d more problems are not shown".formatted(more),
              "fix the problems above to see them"));
    }
    return first;
  }
}
