// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.kube.model.AgentRollingUpdate.NodeHealth;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The state of a rolling update, which the operator stores in its ConfigMap between rounds.
 *
 * @param release identifies the desired pod templates, and starts with the agent image
 * @param proven the last release that reached the whole fleet, which needs no canary again
 * @param updates the nodes on which the rollout has begun
 */
public record RolloutState(
    String release, String proven, boolean canaryPassed, Map<String, NodeUpdate> updates) {
  private static final Pattern LINE = Pattern.compile("(?m)^(\\S+) ([A-Z]+) (\\d+) ([A-Z]+)$");

  enum Stage {
    /** The pod is deleted in the next round, if the rules still permit it. */
    SCHEDULED,
    STARTED,
    /** The new pod runs, but the node has not been healthy yet. */
    RUNNING,
    HEALTHY,
    /** The node was healthy with the new pod, and no longer is. */
    RELAPSED,
    /** The desired pod has changed again, or the node is offline. */
    SUPERSEDED
  }

  /**
   * The update of one node.
   *
   * @param since the start of the stage, in seconds since the epoch
   * @param before the health before the update, which the node must regain
   */
  record NodeUpdate(Stage stage, long since, NodeHealth before) {
    NodeUpdate enter(Stage next, long now) {
      return next == stage ? this : new NodeUpdate(next, now, before);
    }
  }

  /** Returns this state if the release is unchanged, and otherwise the start of its rollout. */
  RolloutState towards(String desired, long now) {
    if (desired.equals(release)) {
      return this;
    }
    var superseded = new TreeMap<>(updates);
    superseded.replaceAll((_, update) -> update.enter(Stage.SUPERSEDED, now));
    return new RolloutState(desired, proven, desired.equals(proven), superseded);
  }

  boolean hasPassed(String desired) {
    return canaryPassed && desired.equals(release);
  }

  boolean isInstalled() {
    return !proven.isEmpty();
  }

  boolean isProven() {
    return release.equals(proven);
  }

  /** Returns whether the rollout has chosen the node to get a release. */
  boolean isTrying(String node, String desired) {
    var update = updates.get(node);
    return desired.equals(release) && update != null && update.stage != Stage.SUPERSEDED;
  }

  public static RolloutState read(JsonNode data) {
    var updates = new TreeMap<String, NodeUpdate>();
    for (var line : LINE.matcher(data.path("updates").asText()).results().toList()) {
      updates.put(
          line.group(1),
          new NodeUpdate(
              Stage.valueOf(line.group(2)),
              Long.parseLong(line.group(3)),
              NodeHealth.valueOf(line.group(4))));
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
        lines.append("%s %s %s %s\n".formatted(node, each.stage, each.since, each.before)));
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
