// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import akka.actor.typed.Behavior;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeEffect.ReconcileKind;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.status.StatusRegistry;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that runs the {@link Reconciler}. It performs the requested reconcile passes and
 * reports the result of each pass. It runs on a dedicated thread, because drivers block.
 */
public final class ReconcileActor {
  private static final Logger LOG = LoggerFactory.getLogger(ReconcileActor.class);

  private ReconcileActor() {}

  /**
   * Creates the actor's behavior, which is idle until the first pass is requested.
   *
   * @param onResult receives the result of each pass, including a pass that fails with a bug and
   *     restarts the actor
   */
  public static Behavior<NodeEffect.Reconcile> create(
      Reconciler reconciler, StatusRegistry statusRegistry, Consumer<NodeInput> onResult) {
    return Behaviors.receive(NodeEffect.Reconcile.class)
        .onAnyMessage(pass -> {
          onResult.accept(reconcile(pass, reconciler, statusRegistry));
          return Behaviors.same();
        })
        .onSignal(
            PreRestart.class,
            _ -> {
              statusRegistry.publish(
                  new StatusRegistry.LastReconcileResult(statusRegistry.host().plan(), false));
              onResult.accept(new NodeInput.ReconcileFailed());
              return Behaviors.same();
            })
        .build();
  }

  private static NodeInput reconcile(
      NodeEffect.Reconcile pass, Reconciler reconciler, StatusRegistry statusRegistry) {
    try {
      boolean complete =
          pass.kind() == ReconcileKind.REASONS_ONLY
              || reconciler.reconcile(pass.plan(), pass.kind() == ReconcileKind.DRIFT);
      statusRegistry.publish(new StatusRegistry.LastReconcileResult(pass.plan(), complete));
      return complete
          ? new NodeInput.PlanApplied(pass.plan())
          : new NodeInput.PlanPartlyApplied(pass.plan());
    } catch (IOException failed) {
      LOG.debug("failed to apply the routes or the firewall; will retry", failed);
      statusRegistry.publish(new StatusRegistry.LastReconcileResult(pass.plan(), false));
      return new NodeInput.ReconcileFailed();
    }
  }
}
