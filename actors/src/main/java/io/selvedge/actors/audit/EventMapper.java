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
 * What an event of an entity says: to people, and of how things stand since.
 *
 * @param account null for what the authority decided
 */
record EventMapper(
        String says,
        @Nullable Cause cause,
        @Nullable Told account,
        List<FactChange> standings,
        @Nullable String name) {
    /** Who told it, and when it was. */
    record Told(String reporter, Instant nodeTime, Hlc happened, Instant receivedAt) {}

    /**
     * Reads any event of an entity.
     *
     * @param writtenAt when it was journaled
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
        return said("published " + name(record)).because(of(record, "published"));
    }

    static EventMapper recovered(SignedRecord record) {
        return said("the fabric gave back " + name(record)).because(of(record, "recovered"));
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

    /** By the intent. */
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

    /** {@code NodeAdmitted} is {@code node-admitted}. */
    private static String word(Object event) {
        return event.getClass()
                .getSimpleName()
                .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
                .toLowerCase(Locale.ROOT);
    }
}
