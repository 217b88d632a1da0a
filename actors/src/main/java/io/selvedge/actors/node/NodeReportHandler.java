// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.command.TunnelEvent.HealthChanged;
import io.selvedge.actors.command.TunnelEvent.StageChanged;
import io.selvedge.actors.command.TunnelId;
import io.selvedge.actors.command.TunnelReportMetadata;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.node.NodeEvent.EpochOpened;
import io.selvedge.actors.node.NodeEvent.Reported;
import io.selvedge.actors.node.NodeEvent.ReportsLost;
import io.selvedge.actors.node.NodeState.RetainedData;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.NodeRole;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Accepts a node's reports on behalf of its Node entity, and forwards the tunnel reports to the
 * Tunnel entities.
 */
final class NodeReportHandler {
  /**
   * The maximum number of reports that may await acknowledgement from Tunnel entities. This limits
   * the size of snapshots. Further reports are not accepted; they remain on the node's disk and are
   * sent again.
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
  private static final AuditEventCause NOT_IN_INVENTORY =
      AuditEventCause.of("no longer planned").asPreexisting();

  /**
   * The maximum length of a tunnel id, so that the id and the entity kind fit in a persistence id.
   */
  private static final int MAX_TUNNEL_ID_LENGTH = 240;

  /** The estimated size in bytes of a report's metadata, excluding its strings. */
  private static final int ORIGIN_SIZE = 50;

  private NodeReportHandler() {}

  static void open(
      EntityCommandResultBuilder<NodeEvent, NodeState> builder,
      OpenEpoch hello,
      Instant receivedAt) {
    var inbox = builder.state().retained().inbox();
    var next = inbox.open(hello);
    if (!next.equals(inbox)) {
      builder.emit(new EpochOpened(next.epoch(), next.nonce(), receivedAt));
    }
  }

  static void accept(
      EntityCommandResultBuilder<NodeEvent, NodeState> builder, Batch batch, Instant receivedAt) {
    var retained = builder.state().retained();
    var taken = retained.inbox().accept(batch, MAX_UNACKED - retained.unacked().size());
    var missing = taken.missing();
    if (missing != null) {
      var next = taken.fresh().getFirst().timestamped();
      var first = new ReportId(batch.epoch(), missing.first());
      builder.emit(new ReportsLost(first, missing.last(), next.at(), next.hlc(), receivedAt));
    }
    for (var fresh : taken.fresh()) {
      var id = new ReportId(batch.epoch(), fresh.number());
      builder.emit(new Reported(id, fresh.timestamped(), receivedAt));
    }
  }

  static RetainedData reported(RecordSubjectId node, NodeState state, Reported reported) {
    var retained = state.retained();
    var id = reported.id();
    var report = reported.timestamped().report();

    var inbox = retained.inbox().acceptedUpTo(id.epoch(), id.number() + report.numbers() - 1);
    var peer = peerOf(report);
    if (peer != null && isValidPeer(node, peer)) {
      return retained
          .with(inbox, retained.unacked().plus(id, reported))
          .with(retained.peers().with(peer, report, id, maxPeers(state)));
    }
    var next = retained.with(inbox, retained.unacked());
    return report instanceof Report.PlannedPeerRange inventory
        ? next.with(retained.peers().with(inventory, origin(node, reported)))
        : next;
  }

  /** Returns the peer of the tunnel that a report is about, or null if it is about no tunnel. */
  private static @Nullable RecordSubjectId peerOf(Report report) {
    return switch (report) {
      case Report.Tunnel tunnel -> tunnel.peer();
      case Report.Health health -> health.peer();
      default -> null;
    };
  }

  private static int maxPeers(NodeState state) {
    return state instanceof NodeState.Active declared
            && Collections.disjoint(
                declared.spec().node().roles(), List.of(NodeRole.CLOUD, NodeRole.CONNECTOR))
        ? MAX_EDGE_PEERS
        : MAX_PEERS;
  }

  private static TunnelReportMetadata origin(RecordSubjectId node, Reported reported) {
    var timestamped = reported.timestamped();
    return new TunnelReportMetadata(
        node, reported.id(), timestamped.at(), timestamped.hlc(), reported.receivedAt());
  }

  static RetainedData acknowledge(RetainedData retained, RecordSubjectId peer, ReportId upTo) {
    var unacked = retained.unacked();
    for (var each : retained.unacked().values()) {
      if (each.id().compareTo(upTo) <= 0 && peer.equals(peerOf(each.timestamped().report()))) {
        unacked = unacked.minus(each.id());
      }
    }
    return retained.with(retained.inbox(), unacked).with(retained.peers().acknowledge(peer, upTo));
  }

  static boolean isUnacked(RetainedData retained, RecordSubjectId peer, ReportId upTo) {
    var next = acknowledge(retained, peer, upTo);
    return next.unacked().size() < retained.unacked().size()
        || next.peers().removed().size() < retained.peers().removed().size();
  }

  /**
   * Returns one command per Tunnel entity that has unacknowledged reports, so that reports cannot
   * be reordered. Each command contains the oldest reports that fit in a message. The remaining
   * reports are sent after the acknowledgement.
   */
  static List<CommandEnvelope> outgoing(RecordSubjectId node, NodeState state) {
    var outgoing = new ArrayList<CommandEnvelope>();
    unackedByPeer(node, state.retained())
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
  private static Map<RecordSubjectId, List<TunnelEvent>> unackedByPeer(
      RecordSubjectId node, RetainedData retained) {
    var byPeer = new TreeMap<RecordSubjectId, List<TunnelEvent>>();
    for (var reported : retained.unacked().values()) {
      var report = reported.timestamped().report();
      var origin = origin(node, reported);
      byPeer
          .computeIfAbsent(Objects.requireNonNull(peerOf(report)), _ -> new ArrayList<>())
          .add(
              switch (report) {
                case Report.Tunnel it ->
                    new StageChanged(it.stage(), it.pathKind(), it.cause(), origin);
                case Report.Health it -> new HealthChanged(it.change(), origin);
                default -> throw new IllegalStateException("not a tunnel report: " + report);
              });
    }
    var gone = retained.peers().removed();
    gone.keySet().stream()
        .limit(MAX_CONCURRENT_REMOVALS)
        .forEach(peer -> byPeer.putIfAbsent(peer, new ArrayList<>()));
    byPeer.forEach((peer, reports) -> {
      var end = gone.get(peer);
      if (end != null) {
        reports.add(
            new StageChanged(Report.TunnelStage.REMOVED, PathKind.NONE, NOT_IN_INVENTORY, end));
        reports.sort(Comparator.comparing(each -> each.origin().report()));
      }
    });
    return byPeer;
  }

  private static int size(TunnelEvent report) {
    var origin = report.origin();
    var cause =
        switch (report) {
          case StageChanged it -> it.cause();
          case HealthChanged it -> AuditEventCause.of(it.change().cause());
        };
    return ORIGIN_SIZE
        + MessageChunks.size(origin.reporter().toString(), cause.rule())
        + MessageChunks.size(cause.records().toArray(String[]::new));
  }

  /**
   * Returns whether a reported peer forms a valid tunnel id with this node. A node can report
   * arbitrary data, which must not crash its entity.
   */
  private static boolean isValidPeer(RecordSubjectId node, RecordSubjectId peer) {
    return !peer.equals(node)
        && peer.toString()
            .chars()
            .noneMatch(each -> each == TunnelId.SEPARATOR || Character.isISOControl(each))
        && TunnelId.of(node, peer).toString().length() <= MAX_TUNNEL_ID_LENGTH;
  }
}
