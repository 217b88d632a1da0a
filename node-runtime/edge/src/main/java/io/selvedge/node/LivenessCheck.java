// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import java.time.Duration;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;

/** The liveness information that a watchdog needs from the node agent. Thread-safe. */
public interface LivenessCheck {
  /**
   * Returns a stage that completes after the first reconcile pass, whether or not the whole plan
   * could be applied.
   */
  CompletionStage<Void> started();

  /**
   * Returns the components that have been hung for so long that the process should be restarted,
   * each with the time since its last heartbeat.
   */
  SortedMap<String, Duration> hung();

  /**
   * Raises a fault in the node's status for the components that have sent no heartbeat within the
   * given time.
   */
  void reportHung(Duration timeout);
}
