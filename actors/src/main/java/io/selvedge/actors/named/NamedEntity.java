// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.named;

import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.Decision;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.entity.Entity;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.named.NamedState.Removed;
import io.selvedge.actors.named.NamedState.Unknown;
import io.selvedge.actors.named.NamedState.Wanted;
import io.selvedge.actors.publication.Publication;
import io.selvedge.actors.publication.PublicationState;
import io.selvedge.actors.publication.Recovery;
import io.selvedge.model.Payload;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.List;
import java.util.Optional;

/**
 * A record that people name, from its declaration until it is removed: it is published as often as
 * it changes, and once more, empty, when it goes.
 */
public final class NamedEntity implements Entity<NamedCommand, NamedEvent, NamedState> {
    private final NamedKind kind;
    private final String cluster;
    private final String name;
    private final Signer signer;

    public NamedEntity(NamedKind kind, String cluster, String name, Signer signer) {
        this.kind = kind;
        this.cluster = cluster;
        this.name = name;
        this.signer = signer;
    }

    @Override
    public NamedState empty() {
        return new Unknown(PublicationState.EMPTY);
    }

    @Override
    public Decision<NamedEvent> decide(NamedState state, NamedCommand command) {
        if (command.kind() != kind.entity()) {
            throw new IllegalArgumentException(
                    "told to the %s %s: %s".formatted(kind.entity(), name, command));
        }
        var step = new DecisionBuilder<NamedEvent, NamedState>(state, this::evolve);
        switch (command) {
            case NamedCommand.Declare(var mandate, var wanted) -> {
                if (isNew(state, mandate) && !isStanding(state, mandate, wanted)) {
                    step.happen(new NamedEvent.Declared(mandate, wanted));
                }
            }
            case NamedCommand.Remove(_, var mandate) -> {
                if (isNew(state, mandate) && isToBeRemoved(state, mandate)) {
                    step.happen(new NamedEvent.Removed(mandate));
                }
            }
            case NamedCommand.Found(_, var records) ->
                    Recovery.lacking(signer.key(), state.published(), records)
                            .forEach(record -> step.happen(new NamedEvent.Recovered(record)));
        }
        publish(step);
        outstanding(step.state()).forEach(step::send);
        return step.decision();
    }

    @Override
    public NamedState evolve(NamedState state, NamedEvent event) {
        var published = state.published();
        return switch (event) {
            case NamedEvent.Declared(var mandate, var wanted) ->
                    new Wanted(mandate, wanted, published.inEpoch(mandate.epoch()));
            case NamedEvent.Removed(var mandate) ->
                    new Removed(mandate, published.inEpoch(mandate.epoch()));
            case NamedEvent.Recovered(var record) -> state.with(published.recovered(record));
            case NamedEvent.Published(var record) -> state.with(published.with(record));
        };
    }

    /** A loss, until the authority has another epoch for it. */
    @Override
    public List<CommandEnvelope> outstanding(NamedState state) {
        return Recovery.behind(cluster, new EntityId(kind.entity(), name), state.published())
                .stream()
                .toList();
    }

    @Override
    public List<SignedRecord> standing(NamedState state) {
        return List.copyOf(state.published().all());
    }

    @Override
    public Optional<SignedRecord> published(NamedEvent event) {
        return event instanceof NamedEvent.Published(var record)
                ? Optional.of(record)
                : Optional.empty();
    }

    private static boolean isNew(NamedState state, IntentVersion mandate) {
        return state.published().heeds(mandate) && !mandate.isBefore(state.mandate());
    }

    private static boolean isStanding(NamedState state, IntentVersion mandate, Payload wanted) {
        return state instanceof Wanted(var since, var is, _)
                && is.equals(wanted)
                && since.epoch() == mandate.epoch();
    }

    /** One that never was needs no removal, but one that was found does. */
    private static boolean isToBeRemoved(NamedState state, IntentVersion mandate) {
        return switch (state) {
            case Unknown(var published) -> !published.records().isEmpty();
            case Wanted _ -> true;
            case Removed removed -> removed.mandate().epoch() < mandate.epoch();
        };
    }

    private void publish(DecisionBuilder<NamedEvent, NamedState> step) {
        var published = step.state().published();
        var scope = kind.own(name);
        var edition = new Publication(published, signer, cluster, scope);
        var subject = new Subject(cluster, scope.toString());
        switch (step.state()) {
            case Unknown _ -> {
                return;
            }
            case Wanted wanted -> edition.publish(kind.scope(name), subject, wanted.wanted());
            case Removed _ -> {
                var last = kind.emptied(published.payload(kind.type(), subject));
                if (last != null) {
                    edition.bury(kind.scope(name), subject, last);
                }
            }
        }
        edition.records().forEach(record -> step.happen(new NamedEvent.Published(record)));
        edition.problems().forEach(step::warn);
    }
}
