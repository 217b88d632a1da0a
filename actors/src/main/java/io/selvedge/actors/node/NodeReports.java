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
import io.selvedge.model.Cause;
import io.selvedge.model.Report;
import io.selvedge.model.Report.Way;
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
 * Accepts a node's reports on behalf of its Node entity, and forwards the tunnel reports to the Tunnel entities.
 */
final class NodeReports {
    /**
     * The maximum number of reports that may await acknowledgement from Tunnel entities. This limits the size of snapshots. Further reports are not accepted; they remain on the node's disk and are sent again.
     */
    static final int UNTOLD_MAX = 128;

    /**
     * The maximum number of Tunnel entities that are notified concurrently that their peer is missing from the node's peer inventory.
     */
    static final int GONE_AT_ONCE = 8;

    private static final int EDGE_PEERS_MAX = 2_000;
    private static final int PEERS_MAX = 20_000;
    private static final Cause LACKING = Cause.of(Cause.found("no longer planned"));

    /**
     * The maximum length of a tunnel id, so that the id and the entity kind fit in a persistence id.
     */
    private static final int TUNNEL_ID_MAX = 240;

    /**
     * The estimated size in bytes of a report's metadata, excluding its strings.
     */
    private static final int ACCOUNT_SIZE = 50;

    private NodeReports() {}

    static void open(DecisionBuilder<NodeEvent, NodeState> step, Hello hello, Instant receivedAt) {
        var inbox = step.state().past().inbox();
        var next = inbox.open(hello);
        if (!next.equals(inbox)) {
            step.happen(new EpochOpened(next.epoch(), next.nonce(), receivedAt));
        }
    }

    static void take(DecisionBuilder<NodeEvent, NodeState> step, Batch batch, Instant receivedAt) {
        var past = step.state().past();
        var taken = past.inbox().take(batch, UNTOLD_MAX - past.untold().size());
        var missing = taken.missing();
        if (missing != null) {
            var behind = taken.fresh().getFirst().what();
            var first = new ReportId(batch.epoch(), missing.first());
            step.happen(new Missed(first, missing.last(), behind.at(), behind.hlc(), receivedAt));
        }
        for (var fresh : taken.fresh()) {
            var id = new ReportId(batch.epoch(), fresh.number());
            step.happen(Reported.of(id, fresh.what(), receivedAt));
        }
    }

    static Past reported(Subject node, NodeState state, Reported reported) {
        var past = state.past();
        var id = reported.id();
        var report = reported.what().report();

        var inbox = past.inbox().tookUpTo(id.epoch(), id.number() + report.numbers() - 1);
        return switch (report) {
            case Report.Tunnel tunnel when isBetweenTwo(node, tunnel.peer()) ->
                    past.with(inbox, past.untold().plus(id, reported))
                            .with(past.peers().with(tunnel, id, peersMax(state)));
            case Report _ when reported.understood() instanceof Report.Inventory inventory ->
                    past.with(inbox, past.untold())
                            .with(
                                    past.peers()
                                            .with(
                                                    inventory,
                                                    origin(node, reported, Way.NONE, LACKING)));
            default -> past.with(inbox, past.untold());
        };
    }

    private static int peersMax(NodeState state) {
        return state instanceof NodeState.Wanted wanted
                        && Collections.disjoint(
                                wanted.spec().node().roles(), List.of(Role.CLOUD, Role.CONNECTOR))
                ? EDGE_PEERS_MAX
                : PEERS_MAX;
    }

    private static ReportOrigin origin(Subject node, Reported reported, Way way, Cause cause) {
        var what = reported.what();
        return new ReportOrigin(
                node, reported.id(), way, cause, what.at(), what.hlc(), reported.receivedAt());
    }

    static Past told(Past past, Subject peer, ReportId upTo) {
        var untold = past.untold();
        for (var each : past.untold().values()) {
            if (each.id().compareTo(upTo) <= 0
                    && each.what().report() instanceof Report.Tunnel tunnel
                    && tunnel.peer().equals(peer)) {
                untold = untold.minus(each.id());
            }
        }
        return past.with(past.inbox(), untold).with(past.peers().told(peer, upTo));
    }

    static boolean isUntold(Past past, Subject peer, ReportId upTo) {
        var next = told(past, peer, upTo);
        return next.untold().size() < past.untold().size()
                || next.peers().gone().size() < past.peers().gone().size();
    }

    /**
     * Returns one command per Tunnel entity that has unacknowledged reports, so that reports cannot be reordered. Each command contains the oldest reports that fit in a message. The remaining reports are sent after the acknowledgement.
     */
    static List<CommandEnvelope> outgoing(Subject node, NodeState state) {
        var outgoing = new ArrayList<CommandEnvelope>();
        waiting(node, state.past())
                .forEach((peer, said) ->
                        outgoing.add(
                                new CommandEnvelope(
                                        TunnelId.of(node, peer).toString(),
                                        new TunnelCommand.Hear(
                                                peer,
                                                MessageChunks.first(
                                                        said.iterator(),
                                                        NodeReports::size,
                                                        MessageChunks.SIZE)))));
        return outgoing;
    }

    /**
     * Returns the unacknowledged tunnel reports, grouped by peer and sorted oldest first.
     */
    private static Map<Subject, List<TunnelReport>> waiting(Subject node, Past past) {
        var byPeer = new TreeMap<Subject, List<TunnelReport>>();
        for (var reported : past.untold().values()) {
            if (reported.what().report()
                    instanceof Report.Tunnel(var peer, var stage, var way, var cause)) {
                byPeer.computeIfAbsent(peer, _ -> new ArrayList<>())
                        .add(new TunnelReport(stage, origin(node, reported, way, cause)));
            }
        }
        var gone = past.peers().gone();
        gone.keySet().stream()
                .limit(GONE_AT_ONCE)
                .forEach(peer -> byPeer.putIfAbsent(peer, new ArrayList<>()));
        byPeer.forEach((peer, said) -> {
            var end = gone.get(peer);
            if (end != null) {
                said.add(new TunnelReport(Report.Stage.REMOVED, end));
                said.sort(Comparator.comparing(each -> each.account().report()));
            }
        });
        return byPeer;
    }

    private static int size(TunnelReport said) {
        var account = said.account();
        var cause = account.cause();
        return ACCOUNT_SIZE
                + MessageChunks.size(account.reporter().toString(), cause.rule())
                + MessageChunks.size(cause.records().toArray(String[]::new));
    }

    /**
     * Returns whether a reported peer forms a valid tunnel id with this node. A node can report arbitrary data, which must not crash its entity.
     */
    private static boolean isBetweenTwo(Subject node, Subject peer) {
        return !peer.equals(node)
                && peer.toString()
                        .chars()
                        .noneMatch(each -> each == TunnelId.BETWEEN || Character.isISOControl(each))
                && TunnelId.of(node, peer).toString().length() <= TUNNEL_ID_MAX;
    }
}
