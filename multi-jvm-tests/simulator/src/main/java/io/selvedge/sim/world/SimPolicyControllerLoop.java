// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.policy.PolicyController;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs the production policy controller on a simulated node, in place of the policy actor. */
final class SimPolicyControllerLoop {
  /** The time that the container runtime needs to report the running pods. */
  private static final long RUNTIME_MILLIS = 100;

  private final SimNode node;
  private final DriverOperationCounter ledger = new DriverOperationCounter();
  private final PolicyController controller;
  private boolean watchesPods;
  private long latestGeneration;

  SimPolicyControllerLoop(SimNode node, Consumer<NodeAgentInputEvent> core) {
    this.node = node;
    this.controller =
        new PolicyController(
            new PolicyController.Dependencies(
                node.policyHost().table(),
                node.policyHost(),
                ledger,
                new NodeStatusRegistry(),
                input -> node.later(0, () -> core.accept(input)),
                node.clock(),
                this::nanos));
  }

  long operations() {
    return ledger.entries().values().stream().mapToLong(DriverOperationCounter.Entry::count).sum();
  }

  /** Passes an update to the controller. Scenarios without policies skip it, to stay fast. */
  void onUpdate(NodeAgentEffect.UpdatePolicies update) {
    if (node.world().policies().isUsed()) {
      controller.update(update, nanos());
      scheduleReconcile(0);
    }
  }

  void sandboxesChanged() {
    controller.portsChanged();
    scheduleReconcile(0);
    if (watchesPods) {
      node.later(RUNTIME_MILLIS, this::readPods);
    }
  }

  private void readPods() {
    controller.updatePods(node.policyHost().runningPods());
    scheduleReconcile(0);
  }

  private long nanos() {
    return TimeUnit.MILLISECONDS.toNanos(node.clock().monotonicMillis());
  }

  private void scheduleReconcile(long millis) {
    long generation = ++latestGeneration;
    node.later(
        millis,
        () -> {
          if (generation == latestGeneration) {
            reconcile();
          }
        });
  }

  private void reconcile() {
    node.crashPoint().step();
    node.policyHost().markChanged();
    scheduleReconcile(controller.reconcile());
    if (controller.needsPods() && !watchesPods) {
      node.later(RUNTIME_MILLIS, this::readPods);
    }
    watchesPods = controller.needsPods();
  }
}
