// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import akka.actor.typed.Behavior;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentEffect.ReconcileKind;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.NodeStatusRegistry;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that runs the {@link HostNetworkReconciler}. It performs the requested reconcile passes
 * and reports the result of each pass. It runs on a dedicated thread, because drivers block.
 */
public final class HostReconcileActor {
  private static final Logger LOG = LoggerFactory.getLogger(HostReconcileActor.class);

  private HostReconcileActor() {}

  /**
   * Creates the actor's behavior, which is idle until the first pass is requested.
   *
   * @param onResult receives the result of each pass, including a pass that fails with a bug and
   *     restarts the actor
   */
  public static Behavior<NodeAgentEffect.Reconcile> create(
      HostNetworkReconciler reconciler,
      NodeStatusRegistry statusRegistry,
      Consumer<NodeAgentInputEvent> onResult) {
    return Behaviors.receive(NodeAgentEffect.Reconcile.class)
        .onAnyMessage(pass -> {
          onResult.accept(reconcile(pass, reconciler, statusRegistry));
          return Behaviors.same();
        })
        .onSignal(
            PreRestart.class,
            _ -> {
              statusRegistry.publish(
                  new NodeStatusRegistry.LastReconcileResult(statusRegistry.host().plan(), false));
              onResult.accept(new NodeAgentInputEvent.ReconcileFailed());
              return Behaviors.same();
            })
        .build();
  }

  private static NodeAgentInputEvent reconcile(
      NodeAgentEffect.Reconcile pass,
      HostNetworkReconciler reconciler,
      NodeStatusRegistry statusRegistry) {
    try {
      boolean complete =
          pass.kind() == ReconcileKind.REASONS_ONLY
              || reconciler.reconcile(pass.plan(), pass.kind() == ReconcileKind.DRIFT);
      statusRegistry.publish(new NodeStatusRegistry.LastReconcileResult(pass.plan(), complete));
      return complete
          ? new NodeAgentInputEvent.PlanApplied(pass.plan())
          : new NodeAgentInputEvent.PlanPartlyApplied(pass.plan());
    } catch (IOException failed) {
      LOG.debug("failed to apply the routes or the firewall; will retry", failed);
      statusRegistry.publish(new NodeStatusRegistry.LastReconcileResult(pass.plan(), false));
      return new NodeAgentInputEvent.ReconcileFailed();
    }
  }
}
