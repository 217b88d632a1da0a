// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.NodeAddressAllocationTable;
import io.selvedge.actors.allocation.RecoveredNodeAllocation;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.FabricCommand.Allocate;
import io.selvedge.actors.command.FabricCommand.ApplyIntent;
import io.selvedge.actors.command.FabricCommand.RecoverLostRecords;
import io.selvedge.actors.command.FabricCommand.ReportLostRecords;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.EventSourcedEntity;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.fabric.FabricEvent.AddressAllocated;
import io.selvedge.actors.fabric.FabricEvent.Created;
import io.selvedge.actors.fabric.FabricEvent.EpochStarted;
import io.selvedge.actors.fabric.FabricEvent.IntentAccepted;
import io.selvedge.actors.fabric.FabricEvent.IntentPartAccepted;
import io.selvedge.actors.fabric.FabricEvent.KeyBlocked;
import io.selvedge.actors.fabric.FabricEvent.KeysRegistered;
import io.selvedge.actors.fabric.FabricEvent.NodeAdded;
import io.selvedge.actors.fabric.FabricEvent.NodeRemoved;
import io.selvedge.actors.fabric.FabricEvent.PodCidrAllocated;
import io.selvedge.actors.fabric.FabricEvent.PodCidrsClaimed;
import io.selvedge.actors.fabric.FabricEvent.Published;
import io.selvedge.actors.fabric.FabricEvent.Recovered;
import io.selvedge.actors.fabric.FabricEvent.ResourceAdded;
import io.selvedge.actors.fabric.FabricState.Initialized;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.actors.fabric.FabricState.Uninitialized;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Problem;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.pcollections.PSortedMap;

/**
 * The event-sourced entity that manages the fabric's membership and allocates addresses, pod CIDRs
 * and keys to nodes. It is the only allocator and runs as a single sharded instance, so two nodes
 * never receive the same resource, even if they request it concurrently.
 */
public final class FabricEntity
    implements EventSourcedEntity<FabricCommand, FabricEvent, FabricState> {
  private final Signer signer;

  public FabricEntity(Signer signer) {
    this.signer = signer;
  }

  @Override
  public FabricState empty() {
    return new Uninitialized();
  }

  @Override
  public EntityCommandResult<FabricEvent> decide(FabricState state, FabricCommand command) {
    return switch (command) {
      case ApplyIntent applyIntent -> new IntentApplier(signer, applyIntent).decide(state);
      case Allocate allocate ->
          state instanceof Initialized initialized
              ? new NodeAddressAllocator(initialized, allocate).decide()
              : EntityCommandResult.rejected(
                  Problem.error(
                      "cannot allocate addresses for uid %s: the fabric has not been created yet"
                          .formatted(allocate.uid())));
      case FabricCommand.PruneRemovedServices prune -> prune(state, prune);
      case FabricCommand.RecordRollout(var stage, var summary) ->
          new EntityCommandResult<>(
              state instanceof Initialized
                  ? List.of(new FabricEvent.RolloutChanged(stage, summary))
                  : List.of(),
              List.of(),
              List.of());
      case RecoverLostRecords recovered -> recoverRecords(state, recovered);
      case ReportLostRecords stale -> recoverEntity(state, stale);
    };
  }

  @Override
  public FabricState evolve(FabricState state, FabricEvent event) {
    return switch (state) {
      case Uninitialized _ when event instanceof Created(var cluster, var epoch, var prefix) ->
          new Initialized(
              cluster,
              new NodeAddressAllocationTable(prefix),
              PublishedRecordVersions.EMPTY.inEpoch(epoch));
      case Uninitialized _ ->
          throw new IllegalArgumentException(
              "corrupt journal: event precedes the creation of the fabric: " + event);
      case Initialized initialized -> evolve(initialized, event);
    };
  }

  @Override
  public List<SignedRecord> currentRecords(FabricState state) {
    return state instanceof Initialized initialized
        ? List.copyOf(initialized.published().all())
        : List.of();
  }

  @Override
  public Optional<SignedRecord> published(FabricEvent event) {
    return event instanceof FabricEvent.Published(var record)
        ? Optional.of(record)
        : Optional.empty();
  }

  @Override
  public EntityQueryResult query(FabricState state, EntityQuery<?> query) {
    return switch (query) {
      case FabricInventorySnapshot.PageQuery page ->
          state instanceof Initialized initialized
              ? page.of(initialized, MessageChunks.MAX_BYTES)
              : FabricInventorySnapshot.EMPTY;
      case KeyOwnerIndex.OwnerQuery of ->
          state instanceof Initialized initialized
              ? of.in(initialized)
              : new KeyOwnerIndex(new TreeMap<>());
      default -> EventSourcedEntity.super.query(state, query);
    };
  }

  private static Initialized evolve(Initialized state, FabricEvent event) {
    var allocations = state.allocations();
    return switch (event) {
      case Created _ ->
          throw new IllegalArgumentException(
              "corrupt journal: the fabric is created twice: " + event);
      case IntentAccepted(var revision, var digest, var fabric) ->
          state.withIntent(revision, digest, fabric);
      case IntentPartAccepted(var revision) -> state.withIntent(revision, "", state.intent());
      case NodeAdded(var name, var uid, var revision) ->
          state.with(name, new Member(uid, true, revision));
      case NodeRemoved(var name) -> withNodeRemoved(state, name);
      case ResourceAdded(var entity) -> state.with(entity);
      case FabricEvent.ResourcesPruned(var entities) -> state.without(entities);
      case AddressAllocated(var uid, var address) ->
          state.with(allocations.withAddress(uid, address));
      case PodCidrAllocated(var uid, var pods) ->
          state.with(allocations.withPods(uid, List.of(pods), true));
      case PodCidrsClaimed(var uid, var version, var pods) ->
          state.with(allocations.withClaims(uid, version, pods));
      case KeysRegistered(var uid, var keys) -> state.with(allocations.withKeys(uid, keys));
      case KeyBlocked(var key) -> state.with(allocations.withRevokedKey(key));
      case EpochStarted(var epoch) -> state.with(state.published().inEpoch(epoch));
      case FabricEvent.RolloutChanged _ -> state;
      case Recovered(var record) -> state.with(state.published().recovered(record));
      case Published(var record) -> state.with(state.published().with(record));
    };
  }

  private static Initialized withNodeRemoved(Initialized state, String name) {
    var member = state.members().get(name);
    if (member == null) {
      throw new IllegalArgumentException(
          "corrupt journal: removal of a node that was never added: " + name);
    }
    return state
        .with(name, new Member(member.uid(), false, member.revision()))
        .with(state.allocations().withoutClaims(member.uid()));
  }

  /**
   * Recovers the Fabric entity's records that were found in the fabric. If the journal was lost,
   * the fabric is recreated from its published settings. If the journal was restored from a backup,
   * only the missing records are added.
   */
  private EntityCommandResult<FabricEvent> recoverRecords(
      FabricState state, RecoverLostRecords command) {
    var builder = new EntityCommandResultBuilder<FabricEvent, FabricState>(state, this::evolve);
    for (var record : command.records()) {
      record
          .decode()
          .filter(_ -> record.writer().equals(signer.key()))
          .ifPresent(decoded -> recover(builder, record, decoded));
    }
    if (builder.state() instanceof Initialized initialized && initialized.published().isStale()) {
      builder.emit(new EpochStarted(initialized.published().recoveredEpoch() + 1));
    }
    if (builder.state() instanceof Initialized initialized
        && hasReplacedKey(initialized.published())) {
      builder.emit(new EpochStarted(initialized.published().epoch() + 1));
    }
    return FabricRecordPublisher.republishSettings(signer, builder).build();
  }

  /** Returns whether another key has signed in this epoch, so that all records are outdated. */
  private boolean hasReplacedKey(PublishedRecordVersions published) {
    return published.all().stream()
        .anyMatch(record ->
            record.version().epoch() == published.epoch() && !record.writer().equals(signer.key()));
  }

  private static void recover(
      EntityCommandResultBuilder<FabricEvent, FabricState> builder,
      SignedRecord record,
      DecodedRecord decoded) {
    if (builder.state() instanceof Uninitialized
        && decoded.payload() instanceof FabricSettings lost) {
      long epoch = record.version().epoch() + 1;
      builder.emit(new Created(lost.cluster(), epoch, lost.fabricCidr()));
    }
    if (!(builder.state() instanceof Initialized initialized)) {
      return;
    }
    if (decoded.payload() instanceof Revocation(var key, _, var holder)) {
      if (!initialized.allocations().recordKeys().containsKey(key)) {
        builder.emit(new KeyBlocked(key));
      }
      if (holder != null) {
        restoreAllocation(
            builder, initialized.allocations(), holder.node().uid(), holder.fabricAddress());
      }
    } else if (initialized.published().lacks(record)) {
      builder.emit(new Recovered(record));
    }
  }

  private EntityCommandResult<FabricEvent> prune(
      FabricState state, FabricCommand.PruneRemovedServices command) {
    var builder = new EntityCommandResultBuilder<FabricEvent, FabricState>(state, this::evolve);
    if (state instanceof Initialized initialized
        && command
            .version()
            .equals(new IntentVersion(initialized.published().epoch(), initialized.revision()))) {
      var listed =
          command.entities().stream()
              .filter(each -> initialized.resources().containsKey(each.toString()))
              .toList();
      if (!listed.isEmpty()) {
        builder.emit(new FabricEvent.ResourcesPruned(listed));
      }
    }
    return builder.build();
  }

  private EntityCommandResult<FabricEvent> recoverEntity(
      FabricState state, ReportLostRecords command) {
    var builder = new EntityCommandResultBuilder<FabricEvent, FabricState>(state, this::evolve);
    if (!(state instanceof Initialized initialized)) {
      return EntityCommandResult.rejected(
          Problem.error(
              ("cannot recover the records of %s yet: the fabric's own records"
                      + " have not been recovered")
                  .formatted(command.entity())));
    }
    var entity = command.entity();
    boolean hasResource =
        entity.kind() == EntityKind.COMMUNITY
            || entity.kind() == EntityKind.SERVICE
            || entity.kind() == EntityKind.MEMBERSHIP;
    if (hasResource && !initialized.resources().containsKey(entity.toString())) {
      builder.emit(new ResourceAdded(entity));
    }
    if (command.lost() != null) {
      restoreAllocation(builder, initialized, command.lost());
    }
    if (command.version().epoch() >= initialized.published().epoch()) {
      builder.emit(new EpochStarted(command.version().epoch() + 1));
    }
    return FabricRecordPublisher.republishSettings(signer, builder).build();
  }

  /**
   * Restores a node's membership, addresses and keys from its recovered grant, except for any part
   * that conflicts with the current state.
   */
  private static void restoreAllocation(
      EntityCommandResultBuilder<FabricEvent, FabricState> builder,
      Initialized initialized,
      RecoveredNodeAllocation lost) {
    var allocations = initialized.allocations();
    String uid = lost.uid();
    if (!initialized.members().containsKey(lost.name()) && !hasUid(initialized.members(), uid)) {
      builder.emit(new NodeAdded(lost.name(), uid, initialized.revision()));
    }
    restoreAllocation(builder, allocations, uid, lost.allocation().fabricAddress());
    for (var pods : Cidr.widest(lost.allocation().podCidrs())) {
      if (allocations.overlappingPods(pods).isEmpty() && isInPool(initialized, pods)) {
        builder.emit(new PodCidrAllocated(uid, pods));
      }
    }
    if (!allocations.recordKeys().containsKey(lost.keys().recordKey())
        && !allocations.ikeKeys().containsKey(lost.keys().ikeKey())) {
      builder.emit(new KeysRegistered(uid, lost.keys()));
    }
  }

  private static void restoreAllocation(
      EntityCommandResultBuilder<FabricEvent, FabricState> builder,
      NodeAddressAllocationTable allocations,
      String uid,
      IpAddress address) {
    if (!allocations.addresses().containsKey(uid)
        && !allocations.addressOwners().containsKey(address)
        && allocations.fabricCidr().contains(address)) {
      builder.emit(new AddressAllocated(uid, address));
    }
  }

  static boolean hasUid(PSortedMap<String, Member> members, String uid) {
    return members.values().stream().anyMatch(member -> member.uid().equals(uid));
  }

  /**
   * Returns whether a pod CIDR is within a pod pool. If the pools are unknown because the journal
   * was lost, every CIDR is assumed to be from a pool.
   */
  private static boolean isInPool(Initialized initialized, Cidr pods) {
    var intent = initialized.intent();
    return intent == null
        || intent.podPools().stream().anyMatch(pool -> pool.cidr().contains(pods));
  }
}
