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

    /** Returns the scope in which the record of the named resource is published. */
    abstract Scope recordScope(String name);

    /**
     * Returns the scope that only the entity of the named resource writes to, or wrote to in an
     * earlier version. The name of this scope is the subject of the record.
     */
    abstract Scope exclusiveScope(String name);

    /**
     * Returns the empty payload that replaces the last payload after a removal, for nodes that do
     * not read rosters. Returns null if nothing was published.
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
                    "told to the %s %s: %s".formatted(kind, name, command));
        }
        var step = new DecisionBuilder<ResourceEvent, ResourceState>(state, this::evolve);
        switch (command) {
            case ResourceCommand.Declare(var mandate, var wanted) -> {
                if (isNew(state, mandate) && !isStanding(state, mandate, wanted)) {
                    step.emit(new ResourceEvent.Declared(mandate, wanted));
                }
            }
            case ResourceCommand.Remove(_, var mandate) -> {
                if (isNew(state, mandate) && isToBeRemoved(state, mandate)) {
                    step.emit(new ResourceEvent.Removed(mandate));
                }
            }
            case ResourceCommand.Found(_, var records) ->
                    RecordRecovery.missingRecords(signer.key(), state.published(), records)
                            .forEach(record -> step.emit(new ResourceEvent.Recovered(record)));
        }
        publish(step);
        outstanding(step.state()).forEach(step::send);
        return step.build();
    }

    @Override
    public ResourceState evolve(ResourceState state, ResourceEvent event) {
        var published = state.published();
        return switch (event) {
            case ResourceEvent.Declared(var mandate, var wanted) ->
                    new Wanted(mandate, wanted, published.inEpoch(mandate.epoch()));
            case ResourceEvent.Removed(var mandate) ->
                    new Removed(mandate, published.inEpoch(mandate.epoch()));
            case ResourceEvent.Recovered(var record) -> state.with(published.recovered(record));
            case ResourceEvent.Published(var record) -> state.with(published.with(record));
        };
    }

    /**
     * Returns the notification to the Fabric entity that the journal lost records, until the
     * authority has started a higher epoch.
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

    private static boolean isNew(ResourceState state, IntentVersion mandate) {
        return state.published().accepts(mandate) && !mandate.isBefore(state.mandate());
    }

    private static boolean isStanding(ResourceState state, IntentVersion mandate, Payload wanted) {
        return state instanceof Wanted(var since, var is, _)
                && is.equals(wanted)
                && since.epoch() == mandate.epoch();
    }

    /**
     * Returns whether a removal must be journaled. A resource that was never declared needs no
     * removal, unless records of it were recovered from the fabric.
     */
    private static boolean isToBeRemoved(ResourceState state, IntentVersion mandate) {
        return switch (state) {
            case Unknown(var published) -> !published.records().isEmpty();
            case Wanted _ -> true;
            case Removed removed -> removed.mandate().epoch() < mandate.epoch();
        };
    }

    private void publish(DecisionBuilder<ResourceEvent, ResourceState> step) {
        var published = step.state().published();
        var scope = exclusiveScope(name);
        var edition = new PublicationBuilder(published, signer, cluster, scope);
        var subject = new Subject(cluster, scope.toString());
        switch (step.state()) {
            case Unknown _ -> {
                return;
            }
            case Wanted wanted -> edition.publish(recordScope(name), subject, wanted.wanted());
            case Removed _ -> {
                var last = tombstone(published.payload(type, subject));
                if (last != null) {
                    edition.publishUnlisted(recordScope(name), subject, last);
                }
            }
        }
        edition.records().forEach(record -> step.emit(new ResourceEvent.Published(record)));
        edition.problems().forEach(step::warn);
    }
}
