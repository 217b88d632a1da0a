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
 * The actor that runs the {@link Reconciler}. It performs the requested reconcile passes and reports the result of each pass. It runs on a dedicated thread, because drivers block.
 */
public final class MachineActor {
    private static final Logger LOG = LoggerFactory.getLogger(MachineActor.class);

    private MachineActor() {}

    /**
     * Creates the actor's behavior, which is idle until the first pass is requested.
     * @param ended receives the result of each pass, including a pass that fails with a bug and restarts the actor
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
            LOG.debug("failed to apply the routes or the firewall; will retry", failed);
            board.leave(new StatusRegistry.Machine(pass.plan(), false));
            return new NodeInput.MachineFailed();
        }
    }
}
