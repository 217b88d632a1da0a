// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.policy;

import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.EventSourcedEntity;
import io.selvedge.actors.policy.PolicyEntityEvent.PolicyAdded;
import io.selvedge.actors.policy.PolicyEntityEvent.PolicyChanged;
import io.selvedge.actors.policy.PolicyEntityEvent.PolicyDeleted;
import io.selvedge.actors.policy.PolicyEntityEvent.Published;
import io.selvedge.actors.policy.PolicyEntityEvent.Recovered;
import io.selvedge.actors.policy.PolicyEntityEvent.Staged;
import io.selvedge.actors.policy.PolicyEntityEvent.Withdrawn;
import io.selvedge.actors.publication.PostRestoreRecordRecovery;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.model.Bytes;
import io.selvedge.model.NodePods;
import io.selvedge.model.Payload;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An entity for network policies. Depending on its {@link io.selvedge.actors.entity.PolicyEntityIds
 * ID}, it publishes the policy snapshot, publishes the pods of a group of nodes, or journals the
 * changes of policies for the audit log.
 *
 * <p>A change of the records is published in one journal write, and only if the sender computed it
 * from the entity's current revision. Concurrent senders therefore cannot mix their snapshots.
 *
 * <p>The Fabric entity does not list these entities, and no other entity journals anything about
 * them.
 */
public final class PolicyEntity
    implements EventSourcedEntity<PolicyCommand, PolicyEntityEvent, PolicyEntityState> {
  /** The title under which the switch is audited, like a policy that exists while it is on. */
  public static final String ENFORCEMENT = "enforcement";

  private final String cluster;
  private final EntityId id;
  private final Signer signer;

  public PolicyEntity(String cluster, EntityId id, Signer signer) {
    this.cluster = cluster;
    this.id = id;
    this.signer = signer;
  }

  @Override
  public PolicyEntityState empty() {
    return PolicyEntityState.EMPTY;
  }

  @Override
  public EntityCommandResult<PolicyEntityEvent> decide(
      PolicyEntityState state, PolicyCommand command) {
    var builder =
        new EntityCommandResultBuilder<PolicyEntityEvent, PolicyEntityState>(state, this::evolve);
    switch (command) {
      case PolicyCommand.StageRecords(var revision, var records) -> {
        var missing =
            records.stream()
                .filter(record -> !state.staged().containsKey(record.digest().hex()))
                .toList();
        if (revision == state.revision() && !missing.isEmpty()) {
          builder.emit(new Staged(missing));
        }
      }
      case PolicyCommand.Commit commit -> commit(builder, commit);
      case PolicyCommand.JournalPolicyChanges(var entries) ->
          entries.forEach(entry -> audit(builder, entry.title(), entry.digest()));
      case PolicyCommand.DetectLostRecords(var records) ->
          PostRestoreRecordRecovery.missingRecords(signer.key(), state.published(), records)
              .stream()
              .filter(record -> isLost(state.published(), record))
              .forEach(record -> builder.emit(new Recovered(record)));
    }
    outstanding(builder.state()).forEach(builder::send);
    return builder.build();
  }

  /** Distinguishes a record that the journal has lost from a withdrawn record. */
  private static boolean isLost(PublishedRecordVersions published, SignedRecord record) {
    var latest = new RecordVersion(published.epoch(), published.sequence());
    return record.version().compareTo(latest) > 0;
  }

  private void commit(
      EntityCommandResultBuilder<PolicyEntityEvent, PolicyEntityState> builder,
      PolicyCommand.Commit commit) {
    var state = builder.state();
    var published = state.published();
    if (commit.revision() != state.revision()
        || commit.epoch() <= published.recoveredEpoch()
        || commit.epoch() < published.epoch()) {
      return;
    }
    var records = new ArrayList<UnsignedRecord>();
    for (var digest : commit.staged()) {
      var staged = state.staged().get(digest.hex());
      if (staged == null) {
        return;
      }
      records.add(staged);
    }
    records.addAll(commit.records());
    for (var key : commit.withdrawn()) {
      Optional.ofNullable(published.records().get(key))
          .flatMap(PolicyEntity::emptied)
          .ifPresent(records::add);
    }
    var events = new ArrayList<PolicyEntityEvent>();
    for (var record : records) {
      var type = new RecordType(record.type());
      var version = new RecordVersion(commit.epoch(), published.sequence() + events.size() + 1);
      var header = new RecordHeader(type, record.subject(), signer.key(), record.scope(), version);
      try {
        events.add(new Published(signer.sign(header, record.payload()), record.digest()));
      } catch (IllegalArgumentException invalid) {
        builder.warn(
            Problem.error(
                "network policies were not updated: failed to publish record %s: %s"
                    .formatted(record.key(), invalid.getMessage())));
        return;
      }
    }
    events.forEach(builder::emit);
    if (!commit.withdrawn().isEmpty()) {
      builder.emit(new Withdrawn(commit.withdrawn()));
    }
  }

  /** Returns the last version of a withdrawn record, which frees its storage on the nodes. */
  private static Optional<UnsignedRecord> emptied(SignedRecord record) {
    return record
        .decode()
        .<Payload>map(decoded ->
            switch (decoded.payload()) {
              case PolicySnapshotBucket bucket -> bucket.emptied();
              case PolicySnapshotIndex index -> index.emptied();
              case NodePods pods -> pods.emptied();
              default -> decoded.payload();
            })
        .map(empty -> UnsignedRecord.of(record.scope(), record.slot().subject(), empty));
  }

  private static void audit(
      EntityCommandResultBuilder<PolicyEntityEvent, PolicyEntityState> builder,
      String title,
      Bytes digest) {
    var known = builder.state().digests().getOrDefault(title, Bytes.EMPTY);
    if (known.equals(digest)) {
      return;
    }
    if (known.size() == 0) {
      builder.emit(new PolicyAdded(title, digest));
    } else if (digest.size() == 0) {
      builder.emit(new PolicyDeleted(title));
    } else {
      builder.emit(new PolicyChanged(title, digest));
    }
  }

  @Override
  public PolicyEntityState evolve(PolicyEntityState state, PolicyEntityEvent event) {
    var published = state.published();
    var digests = state.digests();
    return switch (event) {
      case Staged(var records) -> {
        var staged = state.staged();
        for (var record : records) {
          staged = staged.plus(record.digest().hex(), record);
        }
        yield new PolicyEntityState(state.revision(), published, digests, staged);
      }
      case Published(var record, var digest) ->
          state.next(
              published.inEpoch(record.version().epoch()).with(record),
              digests.plus(PublishedRecordVersions.key(record), digest));
      case Recovered(var record) ->
          state.next(
              published.recovered(record),
              digests.plus(PublishedRecordVersions.key(record), Bytes.EMPTY));
      case Withdrawn(var keys) -> state.next(published.without(keys), digests.minusAll(keys));
      case PolicyAdded(var title, var digest) -> state.next(published, digests.plus(title, digest));
      case PolicyChanged(var title, var digest) ->
          state.next(published, digests.plus(title, digest));
      case PolicyDeleted(var title) -> state.next(published, digests.minus(title));
    };
  }

  @Override
  public List<CommandEnvelope> outstanding(PolicyEntityState state) {
    return PostRestoreRecordRecovery.recoveryCommand(cluster, id, state.published()).stream()
        .toList();
  }

  @Override
  public List<SignedRecord> currentRecords(PolicyEntityState state) {
    return List.copyOf(state.published().all());
  }

  @Override
  public EntityQueryResult query(PolicyEntityState state, EntityQuery<?> query) {
    return query instanceof PolicyDigests.PageQuery page
        ? page.of(state)
        : EventSourcedEntity.super.query(state, query);
  }

  @Override
  public Optional<SignedRecord> published(PolicyEntityEvent event) {
    return event instanceof Published(var record, _) ? Optional.of(record) : Optional.empty();
  }
}
