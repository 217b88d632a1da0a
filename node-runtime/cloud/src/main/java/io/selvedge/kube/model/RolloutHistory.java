// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import io.selvedge.kube.model.AgentRollingUpdate.RolloutPhase;
import io.selvedge.node.status.RolloutReport.Stage;

/**
 * The last change of the rollout that was recorded in the history. The operator stores it in its
 * ConfigMap, so that a restart neither repeats nor omits an event.
 *
 * @param previous the last release that finished before this one; a return to it is a rollback
 */
record RolloutHistory(String release, String previous, Stage stage) {
  static RolloutHistory parse(String text) {
    var lines = text.split("\n", -1);
    return text.matches(".*\n.*\n(STARTED|ROLLED_BACK|STOPPED|RESUMED|FINISHED)")
        ? new RolloutHistory(lines[0], lines[1], Stage.valueOf(lines[2]))
        : new RolloutHistory("", "", Stage.FINISHED);
  }

  String text() {
    return release + "\n" + previous + "\n" + stage;
  }

  RolloutHistory after(String desired, RolloutPhase phase) {
    if (desired.equals(release)) {
      var next =
          switch (phase) {
            case STOPPED -> Stage.STOPPED;
            case COMPLETE -> Stage.FINISHED;
            case UPDATING -> stage == Stage.STOPPED ? Stage.RESUMED : stage;
          };
      return new RolloutHistory(release, previous, next);
    }
    if (desired.equals(previous)) {
      return new RolloutHistory(desired, "", Stage.ROLLED_BACK);
    }
    boolean isFallback = stage == Stage.FINISHED || previous.isEmpty();
    return new RolloutHistory(desired, isFallback ? release : previous, Stage.STARTED);
  }
}
