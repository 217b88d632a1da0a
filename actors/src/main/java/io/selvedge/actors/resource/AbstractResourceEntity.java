// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EventSourcedEntity;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.publication.PostRestoreRecordRecovery;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.actors.publication.RecordBatchBuilder;
import io.selvedge.actors.resource.ResourceState.Active;
import io.selvedge.actors.resource.ResourceState.Removed;
import io.selvedge.actors.resource.ResourceState.Unknown;
import io.selvedge.model.Payload;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.List;
import java.util.Optional;

/**
 * The logic that the entities of Communities, Services and cluster memberships share. The entity
 * publishes a record whenever the declaration of its resource changes.
 */
public abstract sealed class AbstractResourceEntity
    implements EventSourcedEntity<ResourceCommand, ResourceEvent, ResourceState>
    permits CommunityEntity, ServiceEntity, ClusterSetRecordEntity {
  private final EntityKind kind;
  final String cluster;
  final String name;
  final Signer signer;

  AbstractResourceEntity(EntityKind kind, String cluster, String name, Signer signer) {
    this.kind = kind;
    this.cluster = cluster;
    this.name = name;
    this.signer = signer;
  }

  /** Signs the records that the state requires and that are not published yet. */
  abstract RecordBatchBuilder publication(ResourceState state);

  /** Returns whether this entity may have signed a record that nodes store under its subject. */
  boolean isOwn(SignedRecord record) {
    return true;
  }

  /** Returns whether a declaration is older than the current one, and must be ignored. */
  boolean isStale(Payload desired, Payload current) {
    return false;
  }

  /** Returns the resource's kind and name for use in messages. */
  abstract String title();

  @Override
  public ResourceState empty() {
    return new Unknown(PublishedRecordVersions.EMPTY);
  }

  @Override
  public EntityCommandResult<ResourceEvent> decide(ResourceState state, ResourceCommand command) {
    if (command.kind() != kind) {
      throw new IllegalArgumentException(
          "entity %s %s received a command for another kind of entity: %s"
              .formatted(kind, name, command));
    }
    var builder = new EntityCommandResultBuilder<ResourceEvent, ResourceState>(state, this::evolve);
    switch (command) {
      case ResourceCommand.SetDesiredState(var version, var desired) -> {
        boolean stale = state instanceof Active(_, var current, _) && isStale(desired, current);
        if (!stale && isCurrent(state, version) && !isUnchanged(state, version, desired)) {
          builder.emit(new ResourceEvent.Declared(version, desired));
        }
      }
      case ResourceCommand.SetMembers section -> {
        var version = section.intentVersion();
        if (isCurrent(state, version)) {
          var change = CommunityEntity.changeOf(section, state);
          if (!isUnchanged(state, version, CommunityEntity.after(change, state))) {
            builder.emit(change);
          }
        }
      }
      case ResourceCommand.Remove(_, var version) -> {
        if (isCurrent(state, version) && needsRemoval(state, version)) {
          builder.emit(new ResourceEvent.Removed(version));
        }
      }
      case ResourceCommand.RecoverLostRecords(_, var records) ->
          PostRestoreRecordRecovery.missingRecords(
                  signer.key(), state.published(), records.stream().filter(this::isOwn).toList())
              .forEach(record -> builder.emit(new ResourceEvent.Recovered(record)));
    }
    publish(builder);
    outstanding(builder.state()).forEach(builder::send);
    return builder.build();
  }

  @Override
  public ResourceState evolve(ResourceState state, ResourceEvent event) {
    var published = state.published();
    return switch (event) {
      case ResourceEvent.Declared(var version, var desired) ->
          new Active(version, desired, published.inEpoch(version.epoch()));
      case ResourceEvent.MembersChanged change ->
          evolve(
              state,
              new ResourceEvent.Declared(
                  change.intentVersion(), CommunityEntity.after(change, state)));
      case ResourceEvent.Removed(var version) ->
          new Removed(version, published.inEpoch(version.epoch()));
      case ResourceEvent.Recovered(var record) -> state.with(published.recovered(record));
      case ResourceEvent.Published(var record) -> state.with(published.with(record));
    };
  }

  /**
   * Returns the command to resend after a journal restore, which notifies the Fabric entity that
   * this entity's journal lost records. The list is empty if nothing was lost or the notification
   * has taken effect.
   */
  @Override
  public List<CommandEnvelope> outstanding(ResourceState state) {
    return PostRestoreRecordRecovery.recoveryCommand(
            cluster, new EntityId(kind, name), state.published())
        .stream()
        .toList();
  }

  @Override
  public List<SignedRecord> currentRecords(ResourceState state) {
    return List.copyOf(state.published().all());
  }

  @Override
  public Optional<SignedRecord> published(ResourceEvent event) {
    return event instanceof ResourceEvent.Published(var record)
        ? Optional.of(record)
        : Optional.empty();
  }

  private static boolean isCurrent(ResourceState state, IntentVersion version) {
    return state.published().accepts(version) && !version.isBefore(state.intentVersion());
  }

  private static boolean isUnchanged(ResourceState state, IntentVersion version, Payload desired) {
    return state instanceof Active(var since, var current, _)
        && current.equals(desired)
        && since.epoch() == version.epoch();
  }

  /**
   * Returns whether a removal must be journaled. A resource that was never declared needs no
   * removal, unless records of it were recovered from the fabric.
   */
  private static boolean needsRemoval(ResourceState state, IntentVersion version) {
    return switch (state) {
      case Unknown(var published) -> !published.records().isEmpty();
      case Active _ -> true;
      case Removed removed -> removed.intentVersion().epoch() < version.epoch();
    };
  }

  private void publish(EntityCommandResultBuilder<ResourceEvent, ResourceState> builder) {
    if (builder.state() instanceof Unknown) {
      return;
    }
    var publication = publication(builder.state());
    publication.records().forEach(record -> builder.emit(new ResourceEvent.Published(record)));
    publication
        .problems()
        .forEach(problem ->
            builder.warn(
                problem
                    .withPrefix(title() + " was not updated: ")
                    .withSubject(new EntityId(kind, name).problemSubject())));
  }
}
