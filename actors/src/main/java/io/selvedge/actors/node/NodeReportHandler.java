// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelId;
import io.selvedge.actors.command.TunnelReport;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.node.NodeEvent.EpochOpened;
import io.selvedge.actors.node.NodeEvent.Missed;
import io.selvedge.actors.node.NodeEvent.Reported;
import io.selvedge.actors.node.NodeState.Past;
import io.selvedge.model.Report;
import io.selvedge.model.Report.Way;
import io.selvedge.model.ReportCause;
import io.selvedge.model.Role;
import io.selvedge.model.Subject;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.Hello;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Accepts a node's reports on behalf of its Node entity, and forwards the tunnel reports to the
 * Tunnel entities.
 */
final class NodeReportHandler {
    /**
     * The maximum number of reports that may await acknowledgement from Tunnel entities. This
     * limits the size of snapshots. Further reports are not accepted; they remain on the node's
     * disk and are sent again.
     */
    static final int MAX_UNACKED = 128;

    /**
     * The maximum number of tunnel removals per node that are sent to Tunnel entities concurrently.
     * The limit applies to removals that are inferred because a peer is missing from the node's
     * reported list of peers.
     */
    static final int MAX_CONCURRENT_REMOVALS = 8;

    private static final int MAX_EDGE_PEERS = 2_000;
    private static final int MAX_PEERS = 20_000;
    private static final ReportCause NOT_IN_INVENTORY =
            ReportCause.of(ReportCause.found("no longer planned"));

    /**
     * The maximum length of a tunnel id, so that the id and the entity kind fit in a persistence
     * id.
     */
    private static final int MAX_TUNNEL_ID_LENGTH = 240;

    /** The estimated size in bytes of a report's metadata, excluding its strings. */
    private static final int ORIGIN_SIZE = 50;

    private NodeReportHandler() {}

    static void open(
            DecisionBuilder<NodeEvent, NodeState> builder, Hello hello, Instant receivedAt) {
        var inbox = builder.state().past().inbox();
        var next = inbox.open(hello);
        if (!next.equals(inbox)) {
            builder.emit(new EpochOpened(next.epoch(), next.nonce(), receivedAt));
        }
    }

    static void accept(
            DecisionBuilder<NodeEvent, NodeState> builder, Batch batch, Instant receivedAt) {
        var past = builder.state().past();
        var taken = past.inbox().accept(batch, MAX_UNACKED - past.untold().size());
        var missing = taken.missing();
        if (missing != null) {
            var next = taken.fresh().getFirst().what();
            var first = new ReportId(batch.epoch(), missing.first());
            builder.emit(new Missed(first, missing.last(), next.at(), next.hlc(), receivedAt));
        }
        for (var fresh : taken.fresh()) {
            var id = new ReportId(batch.epoch(), fresh.number());
            builder.emit(Reported.of(id, fresh.what(), receivedAt));
        }
    }

    static Past reported(Subject node, NodeState state, Reported reported) {
        var past = state.past();
        var id = reported.id();
        var report = reported.what().report();

        var inbox = past.inbox().acceptedUpTo(id.epoch(), id.number() + report.numbers() - 1);
        return switch (report) {
            case Report.Tunnel tunnel when isValidPeer(node, tunnel.peer()) ->
                    past.with(inbox, past.untold().plus(id, reported))
                            .with(past.peers().with(tunnel, id, maxPeers(state)));
            case Report _ when reported.decodedReport() instanceof Report.Inventory inventory ->
                    past.with(inbox, past.untold())
                            .with(
                                    past.peers()
                                            .with(
                                                    inventory,
                                                    origin(
                                                            node,
                                                            reported,
                                                            Way.NONE,
                                                            NOT_IN_INVENTORY)));
            default -> past.with(inbox, past.untold());
        };
    }

    private static int maxPeers(NodeState state) {
        return state instanceof NodeState.Wanted declared
                        && Collections.disjoint(
                                declared.spec().node().roles(), List.of(Role.CLOUD, Role.CONNECTOR))
                ? MAX_EDGE_PEERS
                : MAX_PEERS;
    }

    private static ReportOrigin origin(
            Subject node, Reported reported, Way path, ReportCause cause) {
        var what = reported.what();
        return new ReportOrigin(
                node, reported.id(), path, cause, what.at(), what.hlc(), reported.receivedAt());
    }

    static Past acknowledge(Past past, Subject peer, ReportId upTo) {
        var unacked = past.untold();
        for (var each : past.untold().values()) {
            if (each.id().compareTo(upTo) <= 0
                    && each.what().report() instanceof Report.Tunnel tunnel
                    && tunnel.peer().equals(peer)) {
                unacked = unacked.minus(each.id());
            }
        }
        return past.with(past.inbox(), unacked).with(past.peers().acknowledge(peer, upTo));
    }

    static boolean isUnacked(Past past, Subject peer, ReportId upTo) {
        var next = acknowledge(past, peer, upTo);
        return next.untold().size() < past.untold().size()
                || next.peers().gone().size() < past.peers().gone().size();
    }

    /**
     * Returns one command per Tunnel entity that has unacknowledged reports, so that reports cannot
     * be reordered. Each command contains the oldest reports that fit in a message. The remaining
     * reports are sent after the acknowledgement.
     */
    static List<CommandEnvelope> outgoing(Subject node, NodeState state) {
        var outgoing = new ArrayList<CommandEnvelope>();
        unackedByPeer(node, state.past())
                .forEach((peer, reports) ->
                        outgoing.add(
                                new CommandEnvelope(
                                        TunnelId.of(node, peer).toString(),
                                        new TunnelCommand.DeliverReports(
                                                peer,
                                                MessageChunks.first(
                                                        reports.iterator(),
                                                        NodeReportHandler::size,
                                                        MessageChunks.MAX_BYTES)))));
        return outgoing;
    }

    /** Returns the unacknowledged tunnel reports, grouped by peer and sorted oldest first. */
    private static Map<Subject, List<TunnelReport>> unackedByPeer(Subject node, Past past) {
        var byPeer = new TreeMap<Subject, List<TunnelReport>>();
        for (var reported : past.untold().values()) {
            if (reported.what().report()
                    instanceof Report.Tunnel(var peer, var stage, var path, var cause)) {
                byPeer.computeIfAbsent(peer, _ -> new ArrayList<>())
                        .add(new TunnelReport(stage, origin(node, reported, path, cause)));
            }
        }
        var gone = past.peers().gone();
        gone.keySet().stream()
                .limit(MAX_CONCURRENT_REMOVALS)
                .forEach(peer -> byPeer.putIfAbsent(peer, new ArrayList<>()));
        byPeer.forEach((peer, reports) -> {
            var end = gone.get(peer);
            if (end != null) {
                reports.add(new TunnelReport(Report.Stage.REMOVED, end));
                reports.sort(Comparator.comparing(each -> each.account().report()));
            }
        });
        return byPeer;
    }

    private static int size(TunnelReport report) {
        var origin = report.account();
        var cause = origin.cause();
        return ORIGIN_SIZE
                + MessageChunks.size(origin.reporter().toString(), cause.rule())
                + MessageChunks.size(cause.records().toArray(String[]::new));
    }

    /**
     * Returns whether a reported peer forms a valid tunnel id with this node. A node can report
     * arbitrary data, which must not crash its entity.
     */
    private static boolean isValidPeer(Subject node, Subject peer) {
        return !peer.equals(node)
                && peer.toString()
                        .chars()
                        .noneMatch(
                                each -> each == TunnelId.SEPARATOR || Character.isISOControl(each))
                && TunnelId.of(node, peer).toString().length() <= MAX_TUNNEL_ID_LENGTH;
    }
}
