// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.fabric.FabricCidrCandidates;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PersistentSortedSet;
import io.selvedge.model.Problem;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Translates an intent (the desired state of the fabric) into commands for the authority's
 * entities.
 *
 * <p>{@link #fabricCommands} creates the commands for the Fabric entity, which must be sent first.
 * After the Fabric entity has accepted the intent, its directory provides the uid of each node, and
 * {@link #route} creates the commands for all other entities. Commands may be repeated in any
 * order. The caller repeats them until no entity persists a new event.
 */
public final class IntentToCommandsTranslator {
  /** The code of the problem that a Community is in effect without one of its members. */
  public static final String IGNORED_MEMBER = "ignored-member";

  /** The code of the warning that an object is in effect, but near one of its limits. */
  public static final String NEAR_LIMIT = "near-limit";

  private final Intent intent;
  private final IntentSnapshot snapshot;
  private final SortedSet<String> revoked;
  private final IntentDigest digest;
  private final int chunkSize;
  private final IntentTranslationCache cache;

  /**
   * Creates a router that reuses the digest and service specs that were computed for the previous
   * desired state (intent).
   *
   * @param revoked the names of the nodes that are removed because their keys were revoked
   * @param cache the cache that the caller reuses for successive intents
   */
  public IntentToCommandsTranslator(
      Intent intent,
      SortedMap<String, NodeKeys> keys,
      SortedSet<String> revoked,
      IntentTranslationCache cache) {
    this(intent, keys, revoked, cache, MessageChunks.MAX_BYTES);
  }

  /**
   * Creates a router with a custom chunk size.
   *
   * @param chunkSize the approximate maximum size of the changes in one command to the Fabric
   *     entity, in bytes
   */
  IntentToCommandsTranslator(
      Intent intent, SortedMap<String, NodeKeys> keys, SortedSet<String> revoked, int chunkSize) {
    this(intent, keys, revoked, new IntentTranslationCache(), chunkSize);
  }

  private IntentToCommandsTranslator(
      Intent intent,
      SortedMap<String, NodeKeys> keys,
      SortedSet<String> revoked,
      IntentTranslationCache cache,
      int chunkSize) {
    this.intent = intent;
    this.snapshot =
        new IntentSnapshot(
            PersistentSortedMap.copyOf(intent.nodes()),
            PersistentSortedMap.copyOf(keys),
            PersistentSortedMap.copyOf(intent.communities()),
            cache.split(intent));
    this.revoked = PersistentSortedSet.copyOf(revoked);
    this.digest = cache.digest(intent.fabric(), snapshot);
    this.chunkSize = chunkSize;
    this.cache = cache;
  }

  /**
   * The commands to send to entities, and the problems to report to the operator.
   *
   * @param problems messages that each describe an error and its fix
   */
  public record RoutedCommands(List<CommandEnvelope> outgoing, List<Problem> problems) {
    public RoutedCommands {
      outgoing = List.copyOf(outgoing);
      problems = List.copyOf(problems);
    }
  }

  /**
   * Returns the commands that apply the desired state (intent) to the Fabric entity. They must be
   * sent in order.
   *
   * <p>A large change is split into several commands, which do not yet make the intent current. In
   * that case, send them, read the node directory again and call this method again to get the final
   * command.
   *
   * @param known the current directory of the fabric's nodes
   * @param localRoutes the prefixes that the authority's host already has routes to
   * @param randomBytes 32 random bytes
   */
  public RoutedCommands fabricCommands(
      FabricInventorySnapshot known, SortedSet<Cidr> localRoutes, Bytes randomBytes) {
    var fabric = intent.fabric();
    if (MessageChunks.size(fabric.toString()) > MessageChunks.MAX_BYTES) {
      return new RoutedCommands(List.of(), List.of(tooLarge("Fabric", fabric.cluster())));
    }
    boolean isNew = known.intentVersion().equals(IntentVersion.NONE);
    var taken = isNew ? FabricCidrCandidates.taken(localRoutes) : new TreeSet<Cidr>();
    var chunks =
        MessageChunks.of(
            cache.inventory.changes(known, snapshot, intent.clusterSet().records().keySet()),
            FabricInventoryChange::size,
            chunkSize);
    boolean complete = chunks.size() <= 1;
    long baseRevision = known.intentVersion().revision();
    var outgoing = new ArrayList<CommandEnvelope>();
    for (var changes : chunks.isEmpty() ? List.of(List.<FabricInventoryChange>of()) : chunks) {
      var admitted = new TreeMap<String, String>();
      var dismissed = new TreeSet<String>();
      var named = new TreeSet<EntityId>();
      for (var change : changes) {
        switch (change) {
          case FabricInventoryChange.NodeAdded(var node, var uid) -> admitted.put(node, uid);
          case FabricInventoryChange.NodeRemoved(var node) -> dismissed.add(node);
          case FabricInventoryChange.ResourceAdded(var entity) -> named.add(entity);
        }
      }
      outgoing.add(
          new CommandEnvelope(
              fabric.cluster(),
              new FabricCommand.ApplyIntent(
                  digest.text(),
                  baseRevision++,
                  complete,
                  fabric,
                  admitted,
                  dismissed,
                  named,
                  taken,
                  randomBytes)));
    }
    return new RoutedCommands(outgoing, List.of());
  }

  /**
   * Returns the commands for the node, Community and service entities, except for commands that
   * they have already acknowledged.
   */
  public RoutedCommands route(FabricInventorySnapshot directory, AckedDesiredStateCache acked) {
    var pools = intent.fabric().podPools().stream().map(Intent.PodPool::cidr).toList();
    return isCurrentIn(directory)
        ? new IntentTranslationRun(snapshot, pools, revoked, directory, cache, acked)
            .routes(intent.clusterSet().records())
        : new RoutedCommands(List.of(), List.of());
  }

  /** Returns whether a page of the directory shows that this intent is the current one. */
  public boolean isCurrentIn(FabricInventorySnapshot directory) {
    return digest.text().equals(directory.digest());
  }

  static Problem tooLarge(String kind, String name) {
    return Problem.error(
        "%s %s exceeds the maximum size of a message between cloud nodes".formatted(kind, name),
        "split it into several smaller objects");
  }

  /**
   * Returns the commands that let entities recover the records that their journals have lost. Each
   * of the given records, which were collected from nodes, is addressed to the entity that
   * published it. Send these commands at startup, before any desired state, and repeat them until
   * no entity persists a new event.
   *
   * @param owners maps each record to the entity that published it
   */
  public static List<CommandEnvelope> recoveryCommands(
      RecordOwnerResolver owners, Collection<SignedRecord> records) {
    var byEntity = new TreeMap<EntityId, List<SignedRecord>>();
    for (var record : records) {
      byEntity.computeIfAbsent(owners.of(record.slot()), _ -> new ArrayList<>()).add(record);
    }
    var outgoing = new ArrayList<CommandEnvelope>();
    byEntity.forEach((entity, all) -> {
      for (var own : MessageChunks.of(all, SignedRecord::size, MessageChunks.MAX_BYTES)) {
        outgoing.add(new CommandEnvelope(entity, recoveryCommands(entity.kind(), own)));
      }
    });
    return outgoing;
  }

  private static EntityCommand recoveryCommands(EntityKind kind, List<SignedRecord> records) {
    return switch (kind) {
      case FABRIC -> new FabricCommand.RecoverLostRecords(records);
      case NODE -> new NodeCommand.RecoverLostRecords(records);
      case COMMUNITY, SERVICE, MEMBERSHIP -> new ResourceCommand.RecoverLostRecords(kind, records);
      case POLICY -> new PolicyCommand.DetectLostRecords(records);
      case TUNNEL, SITE -> throw new IllegalArgumentException(kind + " publishes no records");
    };
  }
}
