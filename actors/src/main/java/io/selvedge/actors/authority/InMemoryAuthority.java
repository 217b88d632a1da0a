// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityDefinition;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.EventSourcedEntity;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Problem;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.report.ReportAck;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs all entities of the authority in one thread, with in-memory journals. Messages are delivered
 * in random order. With fault injection, messages may be duplicated or lost, and an entity may
 * crash after any event. Not thread-safe.
 */
public final class InMemoryAuthority {
  /**
   * The probabilities of injected faults, each from 0 to 1.
   *
   * @param crash the probability that an entity crashes after persisting only some events of a
   *     command
   * @param duplicate the probability that a message is delivered again later
   * @param lost the probability that a message is lost
   */
  public record Faults(double crash, double duplicate, double lost) {
    public static final Faults NONE = new Faults(0, 0, 0);
  }

  /** A journaled event and the entity that it belongs to. */
  public record JournaledEvent(EntityId entity, Object event) {}

  private final String cluster;
  private final EntityFactory factory;
  private final RandomGenerator random;
  private final SortedMap<EntityId, HostedEntity<?, ?, ?>> hosted = new TreeMap<>();
  private final List<JournaledEvent> history = new ArrayList<>();
  private final List<CommandEnvelope> pending = new ArrayList<>();
  private final SortedSet<Problem> problems = new TreeSet<>();
  private Faults faults = Faults.NONE;

  public InMemoryAuthority(String cluster, Signer signer, RandomGenerator random) {
    this.cluster = cluster;
    this.factory = new EntityFactory(cluster, signer);
    this.random = random;
  }

  public void injectFaults(Faults injected) {
    faults = injected;
  }

  public void send(CommandEnvelope envelope) {
    pending.add(envelope);
  }

  /** Returns the complete node directory, or empty if the fabric has not been created. */
  public Optional<FabricInventorySnapshot> directory() {
    if (!hosted.containsKey(fabricEntityId())) {
      return Optional.empty();
    }
    var directory = query(fabricEntityId(), FabricInventorySnapshot.PageQuery.FIRST);
    while (!directory.isComplete()) {
      directory = directory.with(query(fabricEntityId(), directory.next()));
    }
    return Optional.of(directory).filter(read -> !read.intentVersion().equals(IntentVersion.NONE));
  }

  private EntityId fabricEntityId() {
    return new EntityId(EntityKind.FABRIC, cluster);
  }

  public <R extends EntityQueryResult> R query(EntityId id, EntityQuery<R> query) {
    return query.result().cast(host(id).query(query));
  }

  /** Returns the journaled events, in order, of every entity that has been started. */
  public SortedMap<EntityId, List<Object>> journals() {
    var journals = new TreeMap<EntityId, List<Object>>();
    hosted.forEach((id, host) -> journals.put(id, List.copyOf(host.journal())));
    return journals;
  }

  /**
   * Returns the events of all entities in the order in which they were journaled. Any prefix of
   * this list is a valid backup.
   */
  public List<JournaledEvent> history() {
    return List.copyOf(history);
  }

  /** Returns the total number of events that all entities have journaled. */
  public int eventCount() {
    return history.size();
  }

  /** Returns the events of all entities, starting at the given zero-based index in the history. */
  public List<JournaledEvent> since(int number) {
    return List.copyOf(history.subList(number, history.size()));
  }

  public Object state(EntityId id) {
    return host(id).state();
  }

  /**
   * Returns the acknowledgement that the target entity would now send to a node for a command that
   * delivers the node's reports. Returns null for commands that are not acknowledged to a node.
   */
  public @Nullable ReportAck receipt(CommandEnvelope envelope) {
    return host(envelope.to()).receipt(envelope.command());
  }

  /** Returns the record that a journaled event published, if any. */
  public Optional<SignedRecord> published(JournaledEvent journaled) {
    return host(journaled.entity()).published(journaled.event());
  }

  /**
   * Returns and clears the distinct problem messages that entities have reported since the last
   * call.
   */
  public SortedSet<Problem> problems() {
    var drained = ImmutableCopies.sortedSet(problems);
    problems.clear();
    return drained;
  }

  /**
   * Resets every entity to the given event history, as when a backup is restored. Undelivered
   * messages are discarded.
   */
  public void restore(List<JournaledEvent> backup) {
    pending.clear();
    hosted.clear();
    history.clear();
    backup.forEach(each -> host(each.entity()).replay(each.event()));
    history.addAll(backup);
  }

  /**
   * Delivers all pending messages and the messages that they trigger. Returns whether any entity
   * journaled an event.
   */
  public boolean deliver() {
    int before = eventCount();
    while (!pending.isEmpty()) {
      var envelope = pending.remove(random.nextInt(pending.size()));
      if (random.nextDouble() < faults.duplicate()) {
        pending.add(envelope);
      }
      if (random.nextDouble() >= faults.lost()) {
        deliver(envelope);
      }
    }
    return eventCount() > before;
  }

  /**
   * Delivers messages and lets entities resend their unanswered commands until no entity journals a
   * new event.
   */
  public void settle() {
    deliver();
    do {
      for (var host : List.copyOf(hosted.values())) {
        pending.addAll(host.outstanding());
      }
    } while (deliver());
  }

  private void deliver(CommandEnvelope envelope) {
    var host = host(envelope.to());
    if (random.nextDouble() < faults.crash()) {
      addToHistory(envelope.to(), host.crash(envelope.command(), random));
    } else {
      var decision = host.handle(envelope.command());
      addToHistory(envelope.to(), decision.events());
      pending.addAll(decision.outgoing());
      problems.addAll(decision.problems());
    }
  }

  private void addToHistory(EntityId id, List<?> events) {
    events.forEach(event -> history.add(new JournaledEvent(id, event)));
  }

  private HostedEntity<?, ?, ?> host(EntityId id) {
    return hosted.computeIfAbsent(id, this::start);
  }

  private HostedEntity<?, ?, ?> start(EntityId id) {
    return new HostedEntity<>(factory.of(id));
  }

  /** One running entity, with its state and its in-memory journal. */
  private static final class HostedEntity<C extends EntityCommand, E, S> {
    private final EventSourcedEntity<C, E, S> entity;
    private final Class<C> commands;
    private final List<E> journal = new ArrayList<>();
    private S state;

    HostedEntity(EntityDefinition<C, E, S> definition) {
      this.entity = definition.entity();
      this.commands = definition.commands();
      this.state = entity.empty();
    }

    S state() {
      return state;
    }

    List<E> journal() {
      return journal;
    }

    List<CommandEnvelope> outstanding() {
      return entity.outstanding(state);
    }

    @Nullable ReportAck receipt(EntityCommand command) {
      return entity.receipt(state, commands.cast(command));
    }

    EntityQueryResult query(EntityQuery<?> query) {
      return entity.query(state, query);
    }

    @SuppressWarnings("unchecked") // The event was created by this entity.
    Optional<SignedRecord> published(Object event) {
      return entity.published((E) event);
    }

    EntityCommandResult<E> handle(EntityCommand command) {
      var decision = entity.decide(state, commands.cast(command));
      decision.events().forEach(this::persist);
      return decision;
    }

    /**
     * Simulates a crash during a command: persists only the first events of the command, a random
     * number of them, and then recovers the state from the journal. Returns the persisted events.
     */
    List<E> crash(EntityCommand command, RandomGenerator random) {
      var events = entity.decide(state, commands.cast(command)).events();
      var durable = events.subList(0, random.nextInt(events.size() + 1));
      durable.forEach(this::persist);
      var kept = List.copyOf(journal);
      journal.clear();
      state = entity.empty();
      kept.forEach(this::persist);
      return durable;
    }

    @SuppressWarnings("unchecked") // The event comes from this entity's journal.
    void replay(Object event) {
      persist((E) event);
    }

    private void persist(E event) {
      journal.add(event);
      state = entity.evolve(state, event);
    }
  }
}
