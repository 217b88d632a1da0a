// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.plan.service.RunningPod;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the pods that are actually running on this host. A call blocks for a few seconds at most.
 * Not thread-safe.
 */
@FunctionalInterface
public interface RunningPodLister {
  /**
   * The pods that were running at one point in time.
   *
   * @param source a human-readable description of where the list came from
   */
  record Snapshot(String source, List<RunningPod> pods) {
    public Snapshot {
      pods = List.copyOf(pods);
    }
  }

  /**
   * Returns the running pods, or null if no source on the host is available. Null means unknown,
   * not that there are no pods.
   */
  @Nullable Snapshot read();
}
