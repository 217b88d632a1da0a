// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventMapper.summarize;
import static io.selvedge.actors.audit.FabricEventMapper.texts;

import io.selvedge.actors.audit.AuditEventMapper.Origin;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.model.HealthChange;
import io.selvedge.model.Report;
import io.selvedge.model.ReportCause;
import io.selvedge.model.Subject;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Converts the events of a Node entity, including the node's own reports, to audit events. */
final class NodeEventMapper {
    static final String DECLARATION_PART = "wanted";
    private static final String ALLOCATION_PART = "allotted";
    private static final String PROBLEM_PART = "problem";
    private static final int MAX_LISTED_COMMUNITIES = 5;

    private NodeEventMapper() {}

    static AuditEventMapper read(EntityId node, NodeEvent event) {
        return switch (event) {
            case NodeEvent.Declared(var version, var spec) ->
                    summarize(
                                    "node %s declared %s, in %s"
                                            .formatted(
                                                    spec.node().name(),
                                                    rolesAndSite(spec),
                                                    communities(spec)))
                            .causedByIntent(version, "declared in a manifest")
                            .withChanges(new AuditFactChange(DECLARATION_PART, fact(spec)))
                            .withName(spec.node().name());
            case NodeEvent.Removed(var version, var why) ->
                    summarize("node removed from the fabric")
                            .causedByIntent(version, describe(why))
                            .withChanges(
                                    new AuditFactChange(DECLARATION_PART, null),
                                    new AuditFactChange(ALLOCATION_PART, null),
                                    new AuditFactChange(PROBLEM_PART, null));
            case NodeEvent.Granted(_, var allocation) -> {
                var pods = texts(allocation.podCidrs());
                yield summarize(
                                "allocated fabric address %s and pod CIDRs %s"
                                        .formatted(allocation.fabricAddress(), pods))
                        .withChanges(
                                new AuditFactChange(
                                        ALLOCATION_PART,
                                        new AuditFact.NodeAllocation(
                                                allocation.fabricAddress().toString(), pods),
                                        true),
                                new AuditFactChange(PROBLEM_PART, null));
            }
            case NodeEvent.Refused(_, var problem) ->
                    summarize(problem)
                            .withChanges(
                                    new AuditFactChange(
                                            PROBLEM_PART, new AuditFact.Problem(problem)));
            case NodeEvent.Recovered(var record) -> AuditEventMapper.recovered(record);
            case NodeEvent.Published(var record) -> AuditEventMapper.published(record);
            case NodeEvent.EpochOpened(var epoch, _, _) ->
                    summarize("report numbering restarted in epoch %d".formatted(epoch));
            case NodeEvent.Missed(var first, var last, var at, var hlc, var receivedAt) ->
                    summarize(
                                    "reports %d to %d of the node were lost"
                                            .formatted(first.number(), last))
                            .reportedBy(new Origin(node.id(), at, hlc, receivedAt));
            case NodeEvent.Reported it ->
                    read(
                            it.decodedReport(),
                            new Origin(
                                    node.id(), it.what().at(), it.what().hlc(), it.receivedAt()));
            case NodeEvent.Told(var peer, var upTo) ->
                    summarize(
                            "reports about the tunnel to %s were journaled up to report %s"
                                    .formatted(peer.uid(), upTo));
        };
    }

    private static AuditEventMapper read(Report report, Origin origin) {
        var cause = cause(report);
        var plain = summarize(describe(report)).because(cause).reportedBy(origin);
        var change = cause == null ? null : HealthChange.of(cause);
        if (change == null) {
            // After a rollback to a release without health reports, the last health is obsolete.
            return report instanceof Report.Started
                    ? plain.withChanges(
                            new AuditFactChange(
                                    AuditFactChange.HEALTH_PART,
                                    AuditFact.Problem.NOT_REPORTED,
                                    true))
                    : plain;
        }
        var read =
                switch (report) {
                    case Report.Fault _ ->
                            summarize("node is " + change.level())
                                    .withChanges(AuditFactChange.ofHealth(null, change));
                    case Report.Tunnel tunnel when change.ageMillis() > 0 ->
                            summarize(
                                    "%s (peer %s)"
                                            .formatted(
                                                    TunnelEventMapper.describe(change.level()),
                                                    tunnel.peer().uid()));
                    default -> plain;
                };
        boolean repeated = change.ageMillis() == 0 && !(report instanceof Report.Started);
        return read.because(
                        ReportCause.of(
                                repeated ? ReportCause.found(change.cause()) : change.cause()))
                .reportedBy(origin.backdated(change));
    }

    private static String describe(@Nullable RemovalReason why) {
        return switch (why) {
            case REVOKED -> "the node's keys were revoked";
            case UNDECLARED -> "the node's manifest was deleted";
            case null -> "the node's keys were revoked or its manifest was deleted";
        };
    }

    private static String describe(Report report) {
        return switch (report) {
            case Report.Started _ -> "node agent started";
            case Report.PlanChanged(var added, var removed, _) ->
                    "desired state changed: %d resources or peers added, %d removed"
                            .formatted(added, removed);
            case Report.Tunnel(var peer, var stage, var path, _) ->
                    TunnelEventMapper.describe(stage, path) + " (peer " + peer.uid() + ")";
            case Report.Inventory(_, var peers, _) ->
                    peers.isEmpty()
                            ? "the node has no planned tunnels"
                            : peers.stream()
                                    .map(Subject::uid)
                                    .collect(
                                            Collectors.joining(
                                                    ", ", "the node has planned tunnels to ", ""));
            case Report.RecordRefused(var from, var times, _) ->
                    times == 1
                            ? "rejected a record from %s".formatted(from)
                            : "rejected records from %s (%d times)".formatted(from, times);
            case Report.DriftHealed(var driver, var operations, _) ->
                    operations == 1
                            ? "repaired configuration drift in " + driver
                            : "repaired configuration drift in %s (%d operations)"
                                    .formatted(driver, operations);
            case Report.Fault(var part, var fixed, _) ->
                    "component '%s' %s"
                            .formatted(part, fixed ? "recovered from a fault" : "has a fault");
            case Report.Gap(var why, var numbers, _) ->
                    switch (why) {
                        case NO_ROOM ->
                                "dropped %d reports because the outbox was full".formatted(numbers);
                        case DISK ->
                                "lost at least %d reports that were stored on the node's disk"
                                        .formatted(numbers);
                    };
            case Report.Unknown _ -> "received a report that requires a newer version of Selvedge";
        };
    }

    private static @Nullable ReportCause cause(Report report) {
        return switch (report) {
            case Report.Started(var cause) -> cause;
            case Report.PlanChanged(_, _, var cause) -> cause;
            case Report.Tunnel(_, _, _, var cause) -> cause;
            case Report.RecordRefused(_, _, var cause) -> cause;
            case Report.DriftHealed(_, _, var cause) -> cause;
            case Report.Fault(_, _, var cause) -> cause;
            case Report.Inventory _, Report.Gap _, Report.Unknown _ -> null;
        };
    }

    private static String rolesAndSite(NodeSpec spec) {
        var roles = String.join(" and ", texts(spec.node().roles()));
        return spec.node().site().isEmpty()
                ? "as " + roles
                : "as %s at site %s".formatted(roles, spec.node().site());
    }

    private static String communities(NodeSpec spec) {
        var names = spec.communities();
        if (names.size() <= 1) {
            return names.isEmpty() ? "no Community" : "Community " + names.first();
        }
        return names.size() > MAX_LISTED_COMMUNITIES
                ? names.size() + " Communities"
                : "Communities " + String.join(", ", names);
    }

    private static AuditFact.OfNode fact(NodeSpec spec) {
        var node = spec.node();
        return new AuditFact.OfNode(
                node.name(),
                texts(node.roles()),
                node.site(),
                node.zone(),
                node.region(),
                texts(spec.communities()),
                texts(spec.backbone()));
    }
}
