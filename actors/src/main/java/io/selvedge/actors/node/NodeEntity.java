// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.Decision;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.entity.Entity;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.node.NodeState.Past;
import io.selvedge.actors.node.NodeState.Removed;
import io.selvedge.actors.node.NodeState.Unknown;
import io.selvedge.actors.node.NodeState.Wanted;
import io.selvedge.actors.publication.Recovery;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.report.Receipt;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The event-sourced entity that manages one node, identified by the node's subject. When the node is declared, the entity claims its addresses and keys from the Fabric entity, and then publishes a grant until the node is removed. The entity also journals each of the node's reports exactly once and forwards tunnel reports to the Tunnel entities.
 */
public final class NodeEntity implements Entity<NodeCommand, NodeEvent, NodeState> {
    private final Subject node;
    private final Signer signer;

    public NodeEntity(Subject node, Signer signer) {
        this.node = node;
        this.signer = signer;
    }

    @Override
    public NodeState empty() {
        return new Unknown(Past.NONE);
    }

    @Override
    public Decision<NodeEvent> decide(NodeState state, NodeCommand command) {
        var step = new DecisionBuilder<NodeEvent, NodeState>(state, this::evolve);
        switch (command) {
            case NodeCommand.Declare(var mandate, var spec) -> {
                if (isNew(state, mandate) && !isStanding(state, mandate, spec)) {
                    declare(step, mandate, spec);
                }
            }
            case NodeCommand.Remove(var mandate, var why) -> {
                if (isNew(state, mandate) && isToBeRemoved(state, mandate)) {
                    step.happen(new NodeEvent.Removed(mandate, why));
                }
            }
            case NodeCommand.Grant(var claim, var allocation) -> {
                if (claim.equals(NodeClaims.claim(state)) && NodeClaims.isDue(state)) {
                    step.happen(new NodeEvent.Granted(claim, allocation));
                }
            }
            case NodeCommand.Refuse(var claim, var problem) -> {
                if (claim.equals(NodeClaims.claim(state)) && NodeClaims.isNotRefused(state)) {
                    step.happen(new NodeEvent.Refused(claim, problem));
                }
                step.warn(problem);
            }
            case NodeCommand.Found(var records) ->
                    Recovery.lacking(signer.key(), state.past().published(), records)
                            .forEach(record -> step.happen(new NodeEvent.Recovered(record)));
            case NodeCommand.Open(var hello, var receivedAt) ->
                    NodeReports.open(step, hello, receivedAt);
            case NodeCommand.Take(var batch, var receivedAt) ->
                    NodeReports.take(step, batch, receivedAt);
            case NodeCommand.Told(var peer, var upTo) -> {
                if (NodeReports.isUntold(state.past(), peer, upTo)) {
                    step.happen(new NodeEvent.Told(peer, upTo));
                }
            }
        }
        new GrantPublisher(node, signer).publish(step);
        var before = outstanding(state);
        outstanding(step.state()).stream()
                .filter(envelope -> !before.contains(envelope))
                .forEach(step::send);
        return step.decision();
    }

    /**
     * Journals a node's new desired state. A node that was added again must have been removed in between, so its old keys are revoked even if the removal command never arrived. This is skipped if records were recovered since the last declaration, because their keys may belong to the node's newer membership, which the journal lost.
     */
    private void declare(
            DecisionBuilder<NodeEvent, NodeState> step, IntentVersion mandate, NodeSpec spec) {
        if (step.state() instanceof Wanted wanted
                && wanted.spec().admitted() < spec.admitted()
                && wanted.past().published().found() < wanted.mandate().epoch()) {
            step.happen(new NodeEvent.Removed(mandate, null));
            new GrantPublisher(node, signer).publish(step);
        }
        step.happen(new NodeEvent.Declared(mandate, spec));
    }

    @Override
    public NodeState evolve(NodeState state, NodeEvent event) {
        var past = state.past();
        return switch (event) {
            case NodeEvent.Declared(var mandate, var spec) ->
                    new Wanted(mandate, spec, in(mandate, past));
            case NodeEvent.Removed(var mandate, _) ->
                    new Removed(mandate, in(mandate, past.dismissed()));
            case NodeEvent.Granted(var claim, var allocation) ->
                    state.with(past.granted(claim, allocation));
            case NodeEvent.Refused(var claim, _) -> state.with(past.refused(claim));
            case NodeEvent.Recovered(var record) ->
                    state.with(past.with(past.published().recovered(record)));
            case NodeEvent.Published(var record) ->
                    state.with(past.with(past.published().with(record)));
            case NodeEvent.EpochOpened(var epoch, var nonce, _) ->
                    state.with(past.with(past.inbox().opened(epoch, nonce), past.untold()));
            case NodeEvent.Missed(var first, var last, _, _, _) ->
                    state.with(
                            past.with(past.inbox().tookUpTo(first.epoch(), last), past.untold()));
            case NodeEvent.Reported reported ->
                    state.with(NodeReports.reported(node, state, reported));
            case NodeEvent.Told(var peer, var upTo) ->
                    state.with(NodeReports.told(past, peer, upTo));
        };
    }

    /**
     * Returns the commands to resend: an allocation claim until it is granted, tunnel reports until they are journaled, and a notification of lost records until a higher epoch starts.
     */
    @Override
    public List<CommandEnvelope> outstanding(NodeState state) {
        var outgoing = new ArrayList<CommandEnvelope>();
        NodeClaims.request(node, state).ifPresent(outgoing::add);
        NodeClaims.behind(node, state).ifPresent(outgoing::add);
        outgoing.addAll(NodeReports.outgoing(node, state));
        return outgoing;
    }

    @Override
    public @Nullable Receipt receipt(NodeState state, NodeCommand command) {
        return switch (command) {
            case NodeCommand.Open(var hello, _) -> state.past().inbox().receipt(hello);
            case NodeCommand.Take(var batch, _) -> state.past().inbox().receipt(batch);
            default -> null;
        };
    }

    @Override
    public List<SignedRecord> standing(NodeState state) {
        return List.copyOf(state.past().published().all());
    }

    @Override
    public Optional<SignedRecord> published(NodeEvent event) {
        return event instanceof NodeEvent.Published(var record)
                ? Optional.of(record)
                : Optional.empty();
    }

    private static Past in(IntentVersion mandate, Past past) {
        return past.with(past.published().inEpoch(mandate.epoch()));
    }

    private static boolean isNew(NodeState state, IntentVersion mandate) {
        return state.past().published().heeds(mandate) && !mandate.isBefore(mandate(state));
    }

    private static boolean isStanding(NodeState state, IntentVersion mandate, NodeSpec spec) {
        return state instanceof Wanted wanted
                && wanted.spec().equals(spec)
                && wanted.mandate().epoch() == mandate.epoch();
    }

    /**
     * Returns whether a removal must be journaled. A node that was never declared needs no removal, unless records of it were recovered from the fabric.
     */
    private static boolean isToBeRemoved(NodeState state, IntentVersion mandate) {
        return switch (state) {
            case Unknown(var past) -> !past.published().records().isEmpty();
            case Wanted _ -> true;
            case Removed removed -> removed.mandate().epoch() < mandate.epoch();
        };
    }

    private static IntentVersion mandate(NodeState state) {
        return switch (state) {
            case Unknown _ -> IntentVersion.NONE;
            case Wanted wanted -> wanted.mandate();
            case Removed removed -> removed.mandate();
        };
    }
}
