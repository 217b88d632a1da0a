// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import akka.actor.typed.Behavior;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeEffect.Pass;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.status.StatusRegistry;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shell of the reconciler: makes the passes that it is told to, and tells how each ended. Runs
 * on a thread of its own, because drivers block.
 */
public final class MachineActor {
    private static final Logger LOG = LoggerFactory.getLogger(MachineActor.class);

    private MachineActor() {}

    /**
     * Waits for the first pass.
     *
     * @param ended told how each pass ended, also when a bug ends it and restarts the actor
     */
    public static Behavior<NodeEffect.Reconcile> create(
            Reconciler reconciler, StatusRegistry board, Consumer<NodeInput> ended) {
        return Behaviors.receive(NodeEffect.Reconcile.class)
                .onAnyMessage(pass -> {
                    ended.accept(reconcile(pass, reconciler, board));
                    return Behaviors.same();
                })
                .onSignal(
                        PreRestart.class,
                        _ -> {
                            board.leave(new StatusRegistry.Machine(board.machine().plan(), false));
                            ended.accept(new NodeInput.MachineFailed());
                            return Behaviors.same();
                        })
                .build();
    }

    private static NodeInput reconcile(
            NodeEffect.Reconcile pass, Reconciler reconciler, StatusRegistry board) {
        try {
            boolean whole =
                    pass.kind() == Pass.REASONS
                            || reconciler.reconcile(pass.plan(), pass.kind() == Pass.DRIFT);
            board.leave(new StatusRegistry.Machine(pass.plan(), whole));
            return whole
                    ? new NodeInput.MachineHolds(pass.plan())
                    : new NodeInput.MachineHoldsPart(pass.plan());
        } catch (IOException failed) {
            LOG.debug("the machine is not closed as planned; it is tried again", failed);
            board.leave(new StatusRegistry.Machine(pass.plan(), false));
            return new NodeInput.MachineFailed();
        }
    }
}
