// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The state of a rolling update, which the operator stores in its ConfigMap between rounds.
 *
 * @param release identifies the desired pod templates, and starts with the agent image
 * @param proven the last release that reached the whole fleet, which needs no canary again
 * @param updates the nodes on which the rollout has begun, oldest first
 */
public record RolloutState(
    String release, String proven, boolean canaryPassed, Map<String, NodeUpdate> updates) {
  private static final Pattern LINE =
      Pattern.compile("(?m)^(\\S+) ([A-Z]+) (\\d+) (true|false) (\\S*)$");

  enum Stage {
    STARTED,
    /** The new pod runs, but the node has not been healthy yet. */
    RUNNING,
    HEALTHY,
    /** The node was healthy with the new pod, and no longer is. */
    RELAPSED,
    /** The desired pod has changed again, for example by a rollback. */
    SUPERSEDED
  }

  /**
   * The update of one node.
   *
   * @param since the start of the stage, in seconds since the epoch
   * @param wasHealthy whether the node was healthy before, and so must be healthy afterwards
   * @param oldPod the UID of the pod to delete, in the first stage
   */
  record NodeUpdate(Stage stage, long since, boolean wasHealthy, String oldPod) {
    NodeUpdate enter(Stage next, long now) {
      return next == stage ? this : new NodeUpdate(next, now, wasHealthy, "");
    }
  }

  public static RolloutState read(JsonNode data) {
    var updates = new LinkedHashMap<String, NodeUpdate>();
    for (var line : LINE.matcher(data.path("updates").asText()).results().toList()) {
      updates.put(
          line.group(1),
          new NodeUpdate(
              Stage.valueOf(line.group(2)),
              Long.parseLong(line.group(3)),
              Boolean.parseBoolean(line.group(4)),
              line.group(5)));
    }
    return new RolloutState(
        data.path("release").asText(),
        data.path("proven").asText(),
        data.path("canaryPassed").asBoolean(),
        updates);
  }

  public ObjectNode writeTo(ObjectNode data) {
    var lines = new StringBuilder();
    updates.forEach((node, each) ->
        lines.append(
            node
                + " "
                + each.stage
                + " "
                + each.since
                + " "
                + each.wasHealthy
                + " "
                + each.oldPod
                + "\n"));
    return data.put("release", release)
        .put("proven", proven)
        .put("canaryPassed", String.valueOf(canaryPassed))
        .put("updates", lines.toString());
  }

  /** Returns the agent image of the proven release, or an empty string. */
  public String provenImage() {
    return proven.split(" ", 2)[0];
  }
}
