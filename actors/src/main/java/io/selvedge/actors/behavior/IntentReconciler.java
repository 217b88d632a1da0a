// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.AckedDesiredStateCache;
import io.selvedge.actors.authority.IntentToCommandsTranslator;
import io.selvedge.actors.authority.IntentTranslationCache;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.entity.PublishedRecords;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.fabric.KeyOwnerIndex;
import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PersistentSortedSet;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Sends the desired state of a fabric to its entities until no entity persists a new event. All
 * commands are idempotent, so they may be repeated at any time, even by two reconcilers
 * concurrently. Methods block until the entities reply. Not thread-safe.
 */
public final class IntentReconciler {
  /** The maximum number of commands that are sent to entities concurrently. */
  private static final int MAX_IN_FLIGHT = 64;

  private static final int MAX_PASSES = 10;

  /** The number of records or objects of the backlog for which a change may have to wait. */
  private static final int SLICE = 256;

  /**
   * The number of removed Services that are pruned together, because the directory is read again.
   */
  private static final int PRUNE_BATCH = 32;

  private final EntityClient entities;
  private final EntityId cluster;
  private final RandomGenerator random;
  private final AckedDesiredStateCache acked = new AckedDesiredStateCache();
  private final IntentTranslationCache cache = new IntentTranslationCache();
  private final PolicyReconciler policies;
  private FabricInventorySnapshot known = FabricInventorySnapshot.EMPTY;

  /** The stored records that their entities must see before any other command. */
  private final Map<EntityId, Set<SignedRecord>> unchecked = new TreeMap<>();

  /** Whether the Fabric entity has accepted the last intent, so that the backlog can be routed. */
  private boolean isAccepted;

  public IntentReconciler(EntityClient entities, String cluster, RandomGenerator random) {
    this.entities = entities;
    this.cluster = new EntityId(EntityKind.FABRIC, cluster);
    this.random = random;
    this.policies = new PolicyReconciler(entities);
  }

  /**
   * The desired state of the fabric: the intent, with the registered and revoked keys of its nodes.
   *
   * @param keys the registered keys of each node, by node name
   * @param revoked the names of the nodes that are removed because their keys were revoked
   * @param localRoutes the prefixes that this host already has routes to; used only when the fabric
   *     is created
   */
  public record DesiredState(
      Intent intent,
      SortedMap<String, NodeKeys> keys,
      SortedSet<String> revoked,
      SortedSet<Cidr> localRoutes) {
    public DesiredState {
      keys = PersistentSortedMap.copyOf(keys);
      revoked = PersistentSortedSet.copyOf(revoked);
      localRoutes = ImmutableCopies.sortedSet(localRoutes);
    }

    /** Creates a desired state in which no node's keys are revoked. */
    public DesiredState(
        Intent intent, SortedMap<String, NodeKeys> keys, SortedSet<Cidr> localRoutes) {
      this(intent, keys, new TreeSet<>(), localRoutes);
    }
  }

  /**
   * Thrown when an entity does not reply or replies with a failure. The operation can safely be
   * retried.
   */
  public static final class NoReplyException extends Exception {
    NoReplyException(Throwable cause) {
      super(String.valueOf(cause.getMessage()), cause);
    }
  }

  /**
   * Lets the entities recover records that they published earlier but that are missing from the
   * journal, for example after a restore from a backup. Call this method before applying a desired
   * state. Otherwise an entity could sign a new record with a version number that it has already
   * used.
   */
  public void recoverRecords(Collection<SignedRecord> stored)
      throws NoReplyException, InterruptedException {
    var records = new ArrayList<>(stored);
    int eventCount = 1;
    for (int pass = 0; !records.isEmpty() && eventCount > 0 && pass < MAX_PASSES; pass++) {
      eventCount =
          sendAll(
              IntentToCommandsTranslator.recoveryCommands(slotOwners(records), records),
              new TreeSet<>(),
              (_, _) -> {});
      if (eventCount > 0) {
        // After a loss, nothing is decided until all entities have recovered their records.
        unchecked.values().forEach(records::addAll);
        unchecked.clear();
        forceResend();
      }
    }
  }

  /**
   * Works like {@link #recoverRecords}, but leaves a large number of records to {@link
   * #recoverSlice}. Until then, an entity gets its records before its first command, and the nodes
   * that may request addresses wait.
   *
   * @param records includes the grants of all nodes whose changes should not wait
   */
  public void startRecovery(Collection<SignedRecord> records)
      throws NoReplyException, InterruptedException {
    if (records.size() <= SLICE) {
      recoverRecords(records);
      return;
    }
    var members = directory().members();
    var owners = slotOwners(records);
    boolean lacksNode = false;
    for (var record : records) {
      unchecked.computeIfAbsent(owners.of(record.slot()), _ -> new LinkedHashSet<>()).add(record);
      if (record.type().equals(RecordType.NODE_GRANT)
          && record.decodePayload() instanceof NodeGrant grant) {
        acked.backlog().addStored(grant);
        var member = members.get(grant.name());
        lacksNode |= member == null || !member.uid().equals(record.subject().uid());
      }
    }
    // The next intent would give a node that the journal has lost another uid.
    var first = new HashSet<>(unchecked.keySet());
    if (!lacksNode) {
      first.removeIf(entity -> entity.kind() != EntityKind.MEMBERSHIP);
      first.add(cluster);
    }
    recoverEntities(first);
  }

  /** Continues the work of {@link #startRecovery}, if any remains. */
  public void recoverSlice() throws NoReplyException, InterruptedException {
    var slice =
        MessageChunks.first(unchecked.entrySet().iterator(), each -> each.getValue().size(), SLICE);
    recoverEntities(slice.stream().map(Map.Entry::getKey).toList());
  }

  private void recoverEntities(Collection<EntityId> ids)
      throws NoReplyException, InterruptedException {
    recoverRecords(
        ids.stream()
            .distinct()
            .flatMap(id -> unchecked.getOrDefault(id, Set.of()).stream())
            .toList());
    ids.forEach(unchecked::remove);
  }

  /** Returns whether {@link #recoverSlice} or {@link #reconcileSlice} must be called again. */
  public boolean hasBacklog() {
    return !unchecked.isEmpty() || (isAccepted && !acked.backlog().isEmpty());
  }

  /**
   * Starts a new epoch if the authority's key was replaced, so that the next reconciliation signs
   * all records again.
   */
  public void adoptKey() throws NoReplyException, InterruptedException {
    await(
        entities.send(
            new CommandEnvelope(cluster, new FabricCommand.RecoverLostRecords(List.of()))));
  }

  /**
   * Makes the next reconciliation resend all commands, including acknowledged commands. Call this
   * method some time after a command has timed out. That command may still arrive late and
   * overwrite newer desired state, which resending restores.
   */
  public void forceResend() {
    policies.forgetWritten();
    acked.clear();
  }

  /**
   * Applies the desired state as far as possible, and returns a message for each remaining problem.
   */
  public SortedSet<Problem> reconcile(DesiredState desired)
      throws NoReplyException, InterruptedException {
    return reconcile(desired, Integer.MAX_VALUE);
  }

  /**
   * Applies the changes of the desired state, and a slice of the objects that have not changed but
   * must be sent again. The problems are incomplete while {@link #hasBacklog} is true.
   */
  public SortedSet<Problem> reconcileSlice(DesiredState desired)
      throws NoReplyException, InterruptedException {
    return reconcile(desired, SLICE);
  }

  private SortedSet<Problem> reconcile(DesiredState desired, int slice)
      throws NoReplyException, InterruptedException {
    acked.backlog().startSlice(slice, !unchecked.isEmpty());
    var router =
        new IntentToCommandsTranslator(desired.intent(), desired.keys(), desired.revoked(), cache);
    var problems = new TreeSet<Problem>();
    int passes = 0;
    int eventCount;
    FabricInventorySnapshot before;
    do {
      problems.clear();
      before = directory(router);
      eventCount = pass(router, before, desired.localRoutes(), problems);
    } while ((eventCount > 0 || !directory(router).sameVersionAs(before)) && ++passes < MAX_PASSES);
    problems.addAll(acked.problems());
    isAccepted = router.isCurrentIn(before);
    // Only a pass without events has routed all changes at the version of that directory.
    if (eventCount == 0 && isAccepted) {
      var removed = acked.takeRemovedServices(PRUNE_BATCH);
      for (var part :
          MessageChunks.of(
              removed, each -> MessageChunks.size(each.id()), MessageChunks.MAX_BYTES)) {
        await(
            entities.send(
                new CommandEnvelope(
                    cluster,
                    new FabricCommand.PruneRemovedServices(
                        before.intentVersion(), new TreeSet<>(part)))));
      }
    }
    return problems;
  }

  /**
   * Publishes the records for the network policies of a desired state. Call this method after
   * {@link #reconcile}, so that the nodes have their grants.
   *
   * @param outdated whether another cloud node may know a newer desired state, because this node's
   *     source is unreadable. Only missing records are then published.
   */
  public PolicyReconciler.Result reconcilePolicies(
      DesiredState desired, boolean outdated, Instant now)
      throws NoReplyException, InterruptedException {
    return reconcilePolicies(desired, outdated, Set.of(), now);
  }

  /**
   * Publishes the records for network policies while changes in the source may await confirmation.
   * A published policy then changes only if its change needs no confirmation.
   *
   * @param unconfirmed the titles of the objects of any kind whose change awaits confirmation
   */
  public PolicyReconciler.Result reconcilePolicies(
      DesiredState desired, boolean outdated, Set<String> unconfirmed, Instant now)
      throws NoReplyException, InterruptedException {
    recoverEntities(
        unchecked.keySet().stream().filter(id -> id.kind() == EntityKind.POLICY).toList());
    // Without its keys, a node that waits for its grant retains its published pods.
    var keys = PersistentSortedMap.copyOf(desired.keys());
    for (var node : acked.backlog().waitingNodes()) {
      keys = keys.with(node, null);
    }
    var granted =
        new DesiredState(desired.intent(), keys, desired.revoked(), desired.localRoutes());
    return policies.reconcile(granted, directory(), outdated, unconfirmed, now);
  }

  /** Returns the current records that {@link #reconcilePolicies} has published. */
  public List<SignedRecord> publishedPolicies() throws NoReplyException, InterruptedException {
    var entityIds = new TreeSet<>(List.of(PolicyEntityIds.SNAPSHOT));
    for (var member : directory().members().values()) {
      entityIds.add(PolicyEntityIds.podsOf(new RecordSubjectId(cluster.id(), member.uid())));
    }
    return published(entities, entityIds);
  }

  /** Returns the current published records of all entities, except for network policies. */
  public List<SignedRecord> published() throws NoReplyException, InterruptedException {
    var entityIds = new TreeSet<>(List.of(cluster));
    var directory = directory();
    entityIds.addAll(directory.resources().values());
    for (var member : directory.members().values()) {
      var node = new RecordSubjectId(directory.cluster(), member.uid());
      entityIds.add(new EntityId(EntityKind.NODE, node.toString()));
    }
    return published(entities, entityIds);
  }

  /** Returns the published records of the membership entities whose IDs match the filter. */
  public List<SignedRecord> publishedMemberships(Predicate<String> filter)
      throws NoReplyException, InterruptedException {
    return published(
        entities,
        directory().resourcesOf(EntityKind.MEMBERSHIP).stream()
            .filter(entity -> filter.test(entity.id()))
            .toList());
  }

  static List<SignedRecord> published(EntityClient entities, Collection<EntityId> entityIds)
      throws NoReplyException, InterruptedException {
    var published = new ArrayList<SignedRecord>();
    for (var entity : entityIds) {
      int size;
      int read = 0;
      do {
        var page = await(entities.ask(entity, new PublishedRecords.PageQuery(read)));
        published.addAll(page.records());
        read += page.records().size();
        size = page.size();
      } while (read < size);
    }
    return published;
  }

  private int pass(
      IntentToCommandsTranslator router,
      FabricInventorySnapshot directory,
      SortedSet<Cidr> localRoutes,
      SortedSet<Problem> problems)
      throws NoReplyException, InterruptedException {
    acked.resume(directory.intentVersion());
    var randomBytes = new byte[32];
    random.nextBytes(randomBytes);
    var fabricRoutes = router.fabricCommands(directory, localRoutes, Bytes.of(randomBytes));
    problems.addAll(fabricRoutes.problems());
    int changes = 0;
    for (var change : fabricRoutes.outgoing()) {
      if (sendAll(List.of(change), problems, (_, _) -> {}) == 0) {
        // No event was persisted, so the change was either rejected or already applied. The
        // next read of the node directory shows which.
        break;
      }
      changes++;
    }
    acked.advance(changes);
    if (changes > 0) {
      return changes;
    }
    var routes = router.route(directory, acked);
    problems.addAll(routes.problems());
    recoverEntities(routes.outgoing().stream().map(CommandEnvelope::to).toList());
    return sendAll(routes.outgoing(), problems, acked::onReply);
  }

  /**
   * Returns the current directory. If the router's intent is the only change since the last read,
   * the changed names are known, and the rest is not read again. It does not matter which cloud
   * node has sent that intent to the Fabric entity.
   */
  private FabricInventorySnapshot directory(IntentToCommandsTranslator router)
      throws NoReplyException, InterruptedException {
    var current = page(FabricInventorySnapshot.PageQuery.VERSION);
    if (current.directlyFollows(known) && router.isCurrentIn(current)) {
      acked.follow(known.intentVersion(), current.intentVersion());
      var commands = router.fabricCommands(known, new TreeSet<>(), Bytes.EMPTY).outgoing();
      if (commands.size() == 1
          && commands.getFirst().command() instanceof FabricCommand.ApplyIntent change) {
        readChanges(change, current);
      }
    }
    return known.sameVersionAs(current) ? known : directory();
  }

  /** Applies a change to the cached directory, unless the entity's directory differs further. */
  private void readChanges(FabricCommand.ApplyIntent change, FabricInventorySnapshot current)
      throws NoReplyException, InterruptedException {
    if (change.resources().stream().anyMatch(each -> each.kind() == EntityKind.MEMBERSHIP)) {
      return; // The digest does not cover them, so another sender may have named others.
    }
    var next = known.advancedTo(current, change.resources());
    var unread = new TreeSet<>(change.addedNodes().keySet());
    unread.addAll(change.removedNodes());
    while (!unread.isEmpty()) {
      var page = page(FabricInventorySnapshot.PageQuery.startingAt(unread.first()));
      if (!page.sameVersionAs(current) || !page.members().containsKey(unread.first())) {
        return;
      }
      next = next.with(page);
      unread.headSet(page.members().lastKey(), true).clear();
    }
    if (next.isComplete()) {
      known = next;
    }
  }

  /**
   * Reads the directory of the fabric's nodes from the Fabric entity, page by page. If its version
   * has not changed, returns the cached copy instead.
   */
  private FabricInventorySnapshot directory() throws NoReplyException, InterruptedException {
    if (known.sameVersionAs(page(FabricInventorySnapshot.PageQuery.VERSION))) {
      return known;
    }
    var read = page(FabricInventorySnapshot.PageQuery.FIRST);
    while (!read.isComplete()) {
      var page = page(read.next());
      read =
          page.sameVersionAs(read)
              ? read.with(page)
              : page(FabricInventorySnapshot.PageQuery.FIRST);
    }
    known = read;
    return read;
  }

  private FabricInventorySnapshot page(FabricInventorySnapshot.PageQuery query)
      throws NoReplyException, InterruptedException {
    return await(entities.ask(cluster, query));
  }

  /**
   * Returns the mapping from the given records to the entities that published them. For key
   * revocations, this queries the Fabric entity for the node that owned each revoked key.
   */
  private RecordOwnerResolver slotOwners(Collection<SignedRecord> records)
      throws NoReplyException, InterruptedException {
    var revoked =
        records.stream().flatMap(record -> RecordOwnerResolver.revoked(record.slot()).stream());
    var holders = new TreeMap<RecordPublicKey, String>();
    for (var keys :
        MessageChunks.of(
            revoked.toList(), key -> MessageChunks.size(key.hex()), MessageChunks.MAX_BYTES)) {
      holders.putAll(
          await(entities.ask(cluster, new KeyOwnerIndex.OwnerQuery(new TreeSet<>(keys)))).uids());
    }
    return new RecordOwnerResolver(
        cluster.id(),
        key ->
            Optional.ofNullable(holders.get(key))
                .map(uid -> new RecordSubjectId(cluster.id(), uid)));
  }

  /**
   * Sends all commands and returns the number of events that they persisted.
   *
   * @param onReply receives each command and the problems that it caused
   */
  private int sendAll(
      List<CommandEnvelope> outgoing,
      SortedSet<Problem> problems,
      BiConsumer<CommandEnvelope, List<Problem>> onReply)
      throws NoReplyException, InterruptedException {
    int eventCount = 0;
    // Commands for one entity, such as a Community's sections, would time out while they wait.
    var seen = new HashSet<EntityId>();
    for (var part :
        MessageChunks.of(
            outgoing, each -> seen.add(each.to()) ? 1 : MAX_IN_FLIGHT, MAX_IN_FLIGHT)) {
      var answers = part.stream().map(this::send).toList();
      for (int i = 0; i < part.size(); i++) {
        var outcome = await(answers.get(i));
        eventCount += outcome.decided();
        problems.addAll(outcome.problems());
        onReply.accept(part.get(i), outcome.problems());
      }
    }
    return eventCount;
  }

  /**
   * Sends a command to an entity. If the command makes a node request addresses and keys, also
   * forwards that request to the Fabric entity. The returned outcome therefore includes the error
   * if the request is rejected.
   */
  private CompletionStage<CommandReply> send(CommandEnvelope envelope) {
    return entities
        .send(envelope)
        .thenCompose(own ->
            own.outgoing().isEmpty()
                ? CompletableFuture.completedFuture(own)
                : entities.send(own.outgoing().getFirst()).thenApply(own::and));
  }

  static <T> T await(CompletionStage<T> reply) throws NoReplyException, InterruptedException {
    try {
      CompletableFuture<T> future = reply.toCompletableFuture();
      return future.get();
    } catch (ExecutionException failed) {
      throw new NoReplyException(failed.getCause() == null ? failed : failed.getCause());
    }
  }

  /**
   * Returns the new edges that do not fit into a fabric of {@code maxNodes} nodes. A node that is
   * already in the fabric always stays, and a cloud node is always admitted.
   */
  public List<String> edgesBeyond(int maxNodes, Intent intent)
      throws NoReplyException, InterruptedException {
    int excess = intent.nodes().size() - maxNodes;
    if (excess <= 0) {
      return List.of();
    }
    var members = directory().members();
    return intent.nodes().values().stream()
        .filter(node -> node.roles().contains(NodeRole.EDGE) && !members.containsKey(node.name()))
        .map(Intent.NodeIntent::name)
        .sorted(Comparator.reverseOrder())
        .limit(excess)
        .toList();
  }
}
