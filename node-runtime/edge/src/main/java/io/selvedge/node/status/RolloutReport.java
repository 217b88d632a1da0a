// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.EnumNames;
import io.selvedge.model.TextTruncator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The operator's latest observation of the agent pods and their rolling update.
 *
 * @param fabricUid the UID of the observed Fabric
 * @param generation the observed generation of that Fabric
 * @param image the desired agent image, which names the rollout
 * @param verified whether the canaries have passed, and the connectors and the authority run this
 *     generation
 * @param progress the number of updated nodes, and the nodes for which the rollout waits
 * @param failures the reason for each node whose update has failed, or whose pod crashes
 */
public record RolloutReport(
    String fabricUid,
    long generation,
    String image,
    Stage stage,
    boolean verified,
    String progress,
    Map<String, String> failures) {
  public static final RolloutReport NONE =
      new RolloutReport("", 0, "", Stage.FINISHED, false, "", Map.of());

  /** Leaves room in a Kubernetes Event. */
  private static final int MAX_SUMMARY_LENGTH = 800;

  /** The last change of a rollout. Each change is an event in the history. */
  public enum Stage {
    STARTED,
    /** A rollout to the previous release has started. */
    ROLLED_BACK,
    STOPPED,
    RESUMED,
    FINISHED
  }

  public boolean isStopped() {
    return stage == Stage.STOPPED;
  }

  public RolloutReport withoutProgress() {
    return new RolloutReport(fabricUid, generation, image, stage, verified, "", failures);
  }

  /** Keeps the earlier failures of the given nodes, whose pods are between two crashes. */
  public RolloutReport after(RolloutReport earlier, Set<String> restarting) {
    var all = new HashMap<>(earlier.failures);
    all.keySet().retainAll(restarting);
    all.putAll(failures);
    return new RolloutReport(fabricUid, generation, image, stage, verified, progress, all);
  }

  /** Returns one line that names the rollout and its progress. */
  public String summary() {
    var change =
        stage == Stage.ROLLED_BACK
            ? "the rollback to %s has started".formatted(image)
            : "the rollout of %s has %s".formatted(image, EnumNames.lower(stage));
    return TextTruncator.toLine(change + ": " + progress, MAX_SUMMARY_LENGTH);
  }
}
