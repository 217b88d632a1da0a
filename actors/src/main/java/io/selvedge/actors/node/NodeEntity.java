// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.entity.EventSourcedEntity;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.node.NodeState.Active;
import io.selvedge.actors.node.NodeState.Removed;
import io.selvedge.actors.node.NodeState.RetainedData;
import io.selvedge.actors.node.NodeState.Unknown;
import io.selvedge.actors.publication.PostRestoreRecordRecovery;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.report.ReportAck;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The event-sourced entity that manages one node. When the node is declared, the entity requests
 * its addresses and keys from the Fabric entity. It then publishes the node's grant (its signed
 * membership record) until the node is removed. The entity also journals each of the node's reports
 * exactly once and forwards tunnel reports to the Tunnel entities.
 */
public final class NodeEntity implements EventSourcedEntity<NodeCommand, NodeEvent, NodeState> {
  /** The code of the problem that no host has joined as a declared node. */
  public static final String NOT_JOINED = "not-joined";

  private final RecordSubjectId node;
  private final Signer signer;

  public NodeEntity(RecordSubjectId node, Signer signer) {
    this.node = node;
    this.signer = signer;
  }

  static Problem notJoined(String name) {
    return Problem.error(
            "node %s has no registered keys yet".formatted(name),
            "run 'selvedge invite %s' to let its host join".formatted(name))
        .withCode(NOT_JOINED)
        .aboutNode(name);
  }

  @Override
  public NodeState empty() {
    return new Unknown(RetainedData.NONE);
  }

  @Override
  public EntityCommandResult<NodeEvent> decide(NodeState state, NodeCommand command) {
    var builder = new EntityCommandResultBuilder<NodeEvent, NodeState>(state, this::evolve);
    switch (command) {
      case NodeCommand.SetDesiredState(var version, var spec) -> {
        if (isCurrentVersion(state, version) && !isUnchanged(state, version, spec)) {
          declare(builder, version, spec);
        }
      }
      case NodeCommand.Remove(var version, var reason) -> {
        if (isCurrentVersion(state, version) && needsRemoval(state, version)) {
          builder.emit(new NodeEvent.Removed(version, reason));
        }
      }
      case NodeCommand.ConfirmAllocation(var claim, var allocation) -> {
        if (claim.equals(NodeAllocationRequester.claim(state))
            && NodeAllocationRequester.isPending(state)) {
          builder.emit(new NodeEvent.Granted(claim, allocation));
        }
      }
      case NodeCommand.RejectAllocation(var claim, var problem) -> {
        if (claim.equals(NodeAllocationRequester.claim(state))
            && NodeAllocationRequester.isUnanswered(state)) {
          builder.emit(new NodeEvent.Refused(claim, problem.toString()));
        }
        builder.warn(problem);
      }
      case NodeCommand.RecoverLostRecords(var records) ->
          PostRestoreRecordRecovery.missingRecords(
                  signer.key(), state.retained().published(), records)
              .forEach(record -> builder.emit(new NodeEvent.Recovered(record)));
      case NodeCommand.OpenReportEpoch(var hello, var receivedAt) ->
          NodeReportHandler.open(builder, hello, receivedAt);
      case NodeCommand.AcceptReports(var batch, var receivedAt) ->
          NodeReportHandler.accept(builder, batch, receivedAt);
      case NodeCommand.AckTunnelReports(var peer, var upTo) -> {
        if (NodeReportHandler.isUnacked(state.retained(), peer, upTo)) {
          builder.emit(new NodeEvent.TunnelReportsAcked(peer, upTo));
        }
      }
    }
    new NodeGrantPublisher(node, signer).publish(builder);
    var before = Set.copyOf(outstanding(state));
    outstanding(builder.state()).stream()
        .filter(envelope -> !before.contains(envelope))
        .forEach(builder::send);
    return builder.build();
  }

  /**
   * Journals a node's new desired state.
   *
   * <p>If the desired state shows that the node was removed and added again, but the removal
   * command never arrived, this method first journals the removal, which revokes the node's old
   * keys. That step is skipped if records were recovered after a journal restore. The recovered
   * grant may already contain the node's new keys, which must not be revoked.
   */
  private void declare(
      EntityCommandResultBuilder<NodeEvent, NodeState> builder,
      IntentVersion version,
      NodeSpec spec) {
    if (builder.state() instanceof Active declared
        && declared.spec().admitted() < spec.admitted()
        && declared.retained().published().recoveredEpoch() < declared.intentVersion().epoch()) {
      builder.emit(new NodeEvent.Removed(version, null));
      new NodeGrantPublisher(node, signer).publish(builder);
    }
    builder.emit(new NodeEvent.Declared(version, spec));
  }

  @Override
  public NodeState evolve(NodeState state, NodeEvent event) {
    var retained = state.retained();
    return switch (event) {
      case NodeEvent.Declared(var version, var spec) ->
          new Active(version, spec, inEpochOf(version, retained));
      case NodeEvent.Removed(var version, _) ->
          new Removed(version, inEpochOf(version, retained.afterRemoval()));
      case NodeEvent.Granted(var claim, var allocation) ->
          state.with(retained.granted(claim, allocation));
      case NodeEvent.Refused(var claim, _) -> state.with(retained.refused(claim));
      case NodeEvent.Recovered(var record) ->
          state.with(retained.with(retained.published().recovered(record)));
      case NodeEvent.Published(var record) ->
          state.with(retained.with(retained.published().with(record)));
      case NodeEvent.EpochOpened(var epoch, var nonce, _) ->
          state.with(retained.with(retained.inbox().opened(epoch, nonce), retained.unacked()));
      case NodeEvent.ReportsLost(var first, var last, _, _, _) ->
          state.with(
              retained.with(
                  retained.inbox().acceptedUpTo(first.epoch(), last), retained.unacked()));
      case NodeEvent.Reported reported ->
          state.with(NodeReportHandler.reported(node, state, reported));
      case NodeEvent.TunnelReportsAcked(var peer, var upTo) ->
          state.with(NodeReportHandler.acknowledge(retained, peer, upTo));
    };
  }

  /**
   * Returns the unanswered commands to resend: the node's request for addresses until it is
   * granted, tunnel reports until they are journaled, and the notification that the journal lost
   * records until the Fabric entity has reacted to it.
   */
  @Override
  public List<CommandEnvelope> outstanding(NodeState state) {
    var outgoing = new ArrayList<CommandEnvelope>();
    NodeAllocationRequester.request(node, state).ifPresent(outgoing::add);
    NodeAllocationRequester.recoveryCommand(node, state).ifPresent(outgoing::add);
    outgoing.addAll(NodeReportHandler.outgoing(node, state));
    return outgoing;
  }

  @Override
  public @Nullable ReportAck receipt(NodeState state, NodeCommand command) {
    return switch (command) {
      case NodeCommand.OpenReportEpoch(var hello, _) -> state.retained().inbox().receipt(hello);
      case NodeCommand.AcceptReports(var batch, _) -> state.retained().inbox().receipt(batch);
      default -> null;
    };
  }

  @Override
  public List<SignedRecord> currentRecords(NodeState state) {
    return List.copyOf(state.retained().published().all());
  }

  @Override
  public Optional<SignedRecord> published(NodeEvent event) {
    return event instanceof NodeEvent.Published(var record)
        ? Optional.of(record)
        : Optional.empty();
  }

  private static RetainedData inEpochOf(IntentVersion version, RetainedData retained) {
    return retained.with(retained.published().inEpoch(version.epoch()));
  }

  private static boolean isCurrentVersion(NodeState state, IntentVersion version) {
    return state.retained().published().accepts(version) && !version.isBefore(version(state));
  }

  private static boolean isUnchanged(NodeState state, IntentVersion version, NodeSpec spec) {
    return state instanceof Active declared
        && declared.spec().equals(spec)
        && declared.intentVersion().epoch() == version.epoch();
  }

  /**
   * Returns whether a removal must be journaled. A node that was never declared needs no removal,
   * unless records of it were recovered from the fabric.
   */
  private static boolean needsRemoval(NodeState state, IntentVersion version) {
    return switch (state) {
      case Unknown(var retained) -> !retained.published().records().isEmpty();
      case Active _ -> true;
      case Removed removed -> removed.intentVersion().epoch() < version.epoch();
    };
  }

  private static IntentVersion version(NodeState state) {
    return switch (state) {
      case Unknown _ -> IntentVersion.NONE;
      case Active declared -> declared.intentVersion();
      case Removed removed -> removed.intentVersion();
    };
  }
}
