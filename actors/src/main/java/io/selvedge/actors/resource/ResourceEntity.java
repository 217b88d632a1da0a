// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.entity.Entity;
import io.selvedge.actors.entity.EntityDecision;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.publication.PublicationBuilder;
import io.selvedge.actors.publication.PublicationState;
import io.selvedge.actors.publication.RecordRecovery;
import io.selvedge.actors.resource.ResourceState.Removed;
import io.selvedge.actors.resource.ResourceState.Unknown;
import io.selvedge.actors.resource.ResourceState.Wanted;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The logic that {@link ServiceEntity} and {@link CommunityEntity} share. The entity publishes a
 * record whenever the declaration of its resource changes, and a final, empty record when the
 * resource is removed.
 */
public abstract sealed class ResourceEntity
        implements Entity<ResourceCommand, ResourceEvent, ResourceState>
        permits ServiceEntity, CommunityEntity {
    private final EntityKind kind;
    private final RecordType type;
    private final String cluster;
    private final String name;
    private final Signer signer;

    ResourceEntity(EntityKind kind, RecordType type, String cluster, String name, Signer signer) {
        this.kind = kind;
        this.type = type;
        this.cluster = cluster;
        this.name = name;
        this.signer = signer;
    }

    /**
     * Returns the replication scope, which determines the nodes that store the record of the named
     * Community or Service.
     */
    abstract Scope recordScope(String name);

    /**
     * Returns the replication scope that belongs only to the named Community or Service. The
     * scope's name is also used as the subject of the resource's record. Services published in this
     * scope only in earlier releases, and now use a shared scope.
     */
    abstract Scope exclusiveScope(String name);

    /**
     * Returns the empty payload to publish when the resource is removed, or null if nothing was
     * ever published. It signals the removal to nodes that do not detect deletions from the list of
     * live records (the roster).
     */
    abstract @Nullable Payload tombstone(@Nullable Payload last);

    @Override
    public ResourceState empty() {
        return new Unknown(PublicationState.EMPTY);
    }

    @Override
    public EntityDecision<ResourceEvent> decide(ResourceState state, ResourceCommand command) {
        if (command.kind() != kind) {
            throw new IllegalArgumentException(
                    "entity %s %s received a command for another kind of entity: %s"
                            .formatted(kind, name, command));
        }
        var builder = new DecisionBuilder<ResourceEvent, ResourceState>(state, this::evolve);
        switch (command) {
            case ResourceCommand.Declare(var version, var desired) -> {
                if (isCurrent(state, version) && !isUnchanged(state, version, desired)) {
                    builder.emit(new ResourceEvent.Declared(version, desired));
                }
            }
            case ResourceCommand.Remove(_, var version) -> {
                if (isCurrent(state, version) && needsRemoval(state, version)) {
                    builder.emit(new ResourceEvent.Removed(version));
                }
            }
            case ResourceCommand.Found(_, var records) ->
                    RecordRecovery.missingRecords(signer.key(), state.published(), records)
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
                    new Wanted(version, desired, published.inEpoch(version.epoch()));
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
        return RecordRecovery.recoveryCommand(cluster, new EntityId(kind, name), state.published())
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
        return state.published().accepts(version) && !version.isBefore(state.mandate());
    }

    private static boolean isUnchanged(
            ResourceState state, IntentVersion version, Payload desired) {
        return state instanceof Wanted(var since, var current, _)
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
            case Wanted _ -> true;
            case Removed removed -> removed.mandate().epoch() < version.epoch();
        };
    }

    private void publish(DecisionBuilder<ResourceEvent, ResourceState> builder) {
        var published = builder.state().published();
        var scope = exclusiveScope(name);
        var publication = new PublicationBuilder(published, signer, cluster, scope);
        var subject = new Subject(cluster, scope.toString());
        switch (builder.state()) {
            case Unknown _ -> {
                return;
            }
            case Wanted desired ->
                    publication.publish(recordScope(name), subject, desired.wanted());
            case Removed _ -> {
                var last = tombstone(published.payload(type, subject));
                if (last != null) {
                    publication.publishUnlisted(recordScope(name), subject, last);
                }
            }
        }
        publication.records().forEach(record -> builder.emit(new ResourceEvent.Published(record)));
        publication
                .problems()
                .forEach(problem -> builder.warn(title() + " was not updated: " + problem));
    }

    private String title() {
        return kind == EntityKind.SERVICE
                ? "Service " + ServiceRecordSplitter.serviceOf(name)
                : "Community " + name;
    }
}
