// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.tunnel.TunnelEvent;
import io.selvedge.model.Cause;
import io.selvedge.model.Hlc;
import io.selvedge.model.Version;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Converts a journaled entity event to an audit event. An instance collects the event's human-readable summary, its cause and its changes to the entity's facts.
 *
 * @param account the reporting node and the report's timestamps, or null for a decision of the authority
 */
record EventMapper(
        String says,
        @Nullable Cause cause,
        @Nullable Told account,
        List<FactChange> standings,
        @Nullable String name) {
    /**
     * The node that reported an event, and the times at which the event happened and was received.
     */
    record Told(String reporter, Instant nodeTime, Hlc happened, Instant receivedAt) {}

    /**
     * Converts an event of any entity kind to an audit event.
     *
     * @param writtenAt the time at which the event was journaled
     * @param details the event as JSON
     */
    static AuditEvent read(
            EntityId entity, long sequence, Object event, Instant writtenAt, String details) {
        var read = read(entity, event);
        var told = read.account;
        var entry =
                new HistoryEntry(
                        entity,
                        sequence,
                        word(event),
                        read.says,
                        told == null
                                ? new Hlc(Math.max(0, writtenAt.toEpochMilli()), 0)
                                : told.happened(),
                        told == null ? null : told.nodeTime(),
                        told == null ? writtenAt : told.receivedAt(),
                        told == null ? null : told.reporter(),
                        read.cause,
                        details);
        return new AuditEvent(entry, read.standings, read.name);
    }

    private static EventMapper read(EntityId entity, Object event) {
        return switch (event) {
            case FabricEvent of -> FabricEventMapper.read(of);
            case NodeEvent of -> NodeEventMapper.read(entity, of);
            case TunnelEvent of -> TunnelEventMapper.read(entity, of);
            case ResourceEvent of -> ResourceEventMapper.read(of);
            default -> said(event.toString());
        };
    }

    static EventMapper said(String says) {
        return new EventMapper(TextSanitizer.of(says), null, null, List.of(), null);
    }

    static EventMapper published(SignedRecord record) {
        return said("published record " + name(record)).because(of(record, "published"));
    }

    static EventMapper recovered(SignedRecord record) {
        return said("recovered record " + name(record) + " from the fabric").because(of(record, "recovered"));
    }

    EventMapper because(@Nullable Cause why) {
        var shown =
                why == null
                        ? null
                        : Cause.of(
                                TextSanitizer.of(why.rule()),
                                why.records().stream().map(TextSanitizer::of).toList());
        return new EventMapper(says, shown, account, standings, name);
    }

    /**
     * Sets the event's cause to the given rule and intent version.
     */
    EventMapper wanted(IntentVersion mandate, String rule) {
        var version = new Version(mandate.epoch(), mandate.revision());
        return because(Cause.of(rule, List.of("intent@" + version)));
    }

    EventMapper told(Told by) {
        return new EventMapper(says, cause, by, standings, name);
    }

    EventMapper standing(FactChange... since) {
        return new EventMapper(says, cause, account, List.of(since), name);
    }

    EventMapper named(String now) {
        return new EventMapper(says, cause, account, standings, now);
    }

    private static Cause of(SignedRecord record, String rule) {
        return Cause.of(rule, List.of(name(record) + "@" + record.header().version()));
    }

    private static String name(SignedRecord record) {
        return record.header().type() + " " + record.header().subject();
    }

    /**
     * Returns the event's class name in kebab case, for example {@code node-admitted} for {@code NodeAdmitted}.
     */
    private static String word(Object event) {
        return event.getClass()
                .getSimpleName()
                .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
                .toLowerCase(Locale.ROOT);
    }
}
