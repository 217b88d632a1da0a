// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.AgentPodKind;
import io.selvedge.kube.model.AgentRollingUpdate.RolloutPhase;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state of an installation or upgrade, derived from the cluster's objects without I/O.
 *
 * @param isComplete whether all online nodes run the release's pods and are healthy
 * @param summary the present step
 * @param obstacles the failures that delay the step, each with its fix
 * @param notes the remarks for a complete installation
 */
record InstallProgress(
    boolean isComplete, String summary, List<String> obstacles, List<String> notes) {
  /** Evaluates the Nodes, the Fabric, and the objects in the namespace {@code selvedge}. */
  static InstallProgress of(KubernetesClusterFacts facts) {
    var fabric = facts.fabric();
    var notes = new ArrayList<>(operatorNotes(facts));
    var obstacles = obstacles(facts);
    var ready =
        facts.all("Pod").stream()
            .filter(pod -> KubeObjects.labels(pod).has("selvedge.io/placement"))
            .filter(pod -> KubeObjects.isTrue(pod, "Ready") && !KubeObjects.isTerminating(pod))
            .map(pod -> pod.at("/spec/nodeName").asText())
            .collect(Collectors.toSet());
    var waiting = new ArrayList<String>();
    var offline = new ArrayList<String>();
    int healthy = 0;
    for (var node : facts.nodes()) {
      var name = KubeObjects.name(node);
      if (!hasRole(node)
          || KubeObjects.label(node, AgentPodKind.LABEL).equals(AgentPodKind.SYSTEMD)) {
        continue;
      }
      if (PreflightChecks.isOffline(node)) {
        offline.add(name);
      } else if (ready.contains(name)) {
        healthy++;
      } else {
        waiting.add(name);
      }
    }
    if (!offline.isEmpty()) {
      notes.add(
          "these nodes are offline, and were not awaited: "
              + KubernetesClusterFacts.summarize(offline));
    }
    var count = "%d of %d nodes are healthy".formatted(healthy, healthy + waiting.size());
    var rollout = rolloutStatus(facts);
    String step;
    if (!facts.hasFabricRun()) {
      step = "waiting for the authority to start";
    } else if (rollout.phase() != RolloutPhase.COMPLETE) {
      step = rollout.message();
    } else if (!waiting.isEmpty() || healthy == 0) {
      step = count + "; waiting for " + KubernetesClusterFacts.summarize(waiting);
    } else if (offline.isEmpty() && !KubeObjects.isTrue(fabric, "Healthy")) {
      // The condition calls a new node offline until the node answers the authority's
      // queries.
      step = count + "; waiting for the authority to confirm the tunnels";
      notes.addFirst("the Fabric is not healthy: " + message(fabric, "Healthy"));
    } else if (isJoining(fabric)) {
      step = "waiting to join the host cluster; " + message(fabric, "Joined");
    } else {

      return new InstallProgress(true, count, List.of(), notes);
    }
    if (KubeObjects.condition(fabric, "Accepted").path("status").asText().equals("False")) {
      obstacles.add("the Fabric is not accepted: " + message(fabric, "Accepted"));
    }
    return new InstallProgress(false, step, obstacles, notes);
  }

  record RolloutStatus(RolloutPhase phase, String message) {}

  /** Returns the state of the rolling update, or the reason why the operator reports none. */
  static RolloutStatus rolloutStatus(KubernetesClusterFacts facts) {
    var failing =
        authorityPods(facts).stream().filter(pod -> isFailing(pod) && !pod.lacksKeys()).toList();
    long running = (long) authorityPods(facts).size() - failing.size();
    if (!failing.isEmpty() && running * 2 <= KubeObjects.authorityNodes(facts.fabric()).size()) {
      // Without a majority of these pods, no operator reports that the rollout has stopped.
      var pod = failing.getFirst();
      return new RolloutStatus(
          isOutdated(pod, facts) ? RolloutPhase.UPDATING : RolloutPhase.STOPPED,
          "the authority's pod is not running; %s: see 'kubectl -n selvedge logs %s'"
              .formatted(pod.failure(), pod.name()));
    }
    var operator = facts.named("ConfigMap", "operator").path("data");
    var generations =
        facts.fabric().at("/metadata/generation").asLong()
            + "/"
            + facts.named("DaemonSet", "cloud").at("/metadata/generation").asLong();
    if (!operator.path("observed").asText().equals(generations)) {
      return new RolloutStatus(
          RolloutPhase.UPDATING, "waiting for the operator to observe the release");
    }
    var phase = RolloutPhase.valueOf(operator.path("phase").asText("UPDATING"));
    var unstarted = unstartedAuthorities(facts);
    return phase == RolloutPhase.COMPLETE && !unstarted.isEmpty()
        ? new RolloutStatus(
            RolloutPhase.UPDATING,
            "waiting for the authority's pod on " + KubernetesClusterFacts.summarize(unstarted))
        : new RolloutStatus(phase, operator.path("state").asText());
  }

  /** The operator does not wait for these pods, because a Node gets its label after the release. */
  private static List<String> unstartedAuthorities(KubernetesClusterFacts facts) {
    var nodes = new ArrayList<>(KubeObjects.authorityNodes(facts.fabric()));
    nodes.removeIf(node ->
        facts.named("Node", node).isMissingNode()
            || PreflightChecks.isOffline(facts.named("Node", node)));
    authorityPods(facts).stream()
        .filter(pod -> pod.phase() == AgentPod.Phase.RUNNING)
        .forEach(pod -> nodes.remove(pod.node()));
    return nodes;
  }

  static List<String> operatorNotes(KubernetesClusterFacts facts) {
    return facts.named("ConfigMap", "operator").at("/data/notes").asText().lines().toList();
  }

  /** Evaluates the DaemonSet that cleans the hosts. The notes name the hosts that are offline. */
  static InstallProgress ofCleanup(KubernetesClusterFacts facts) {
    var set = facts.named("DaemonSet", "uninstall");
    var generation = KubeObjects.annotation(set, "deprecated.daemonset.template.generation");
    var clean =
        facts.all("Pod").stream()
            .filter(
                pod -> pod.at("/metadata/ownerReferences/0/uid").equals(set.at("/metadata/uid")))
            .filter(pod -> KubeObjects.label(pod, "pod-template-generation").equals(generation))
            .filter(pod -> KubeObjects.isTrue(pod, "Ready"))
            .map(pod -> pod.at("/spec/nodeName").asText())
            .collect(Collectors.toSet());
    var waiting = new ArrayList<String>();
    var offline = new ArrayList<String>();
    for (var node : facts.nodes()) {
      if (!clean.contains(KubeObjects.name(node))) {
        (PreflightChecks.isOffline(node) ? offline : waiting).add(KubeObjects.name(node));
      }
    }
    var note =
        "the DaemonSet selvedge/uninstall, which cleans these offline hosts when they reconnect: "
            + KubernetesClusterFacts.summarize(offline);
    return new InstallProgress(
        waiting.isEmpty(),
        "%d of %d hosts are clean; waiting for %s"
            .formatted(
                clean.size(),
                clean.size() + waiting.size(),
                KubernetesClusterFacts.summarize(waiting)),
        obstacles(facts),
        offline.isEmpty() ? List.of() : List.of(note));
  }

  private static boolean isJoining(JsonNode fabric) {
    return !KubeObjects.annotation(fabric, "selvedge.io/cluster-token-secret").isEmpty()
        && !KubeObjects.isTrue(fabric, "Joined")
        && !List.of("Left", "Removed")
            .contains(KubeObjects.condition(fabric, "Joined").path("reason").asText());
  }

  private static boolean hasRole(JsonNode node) {
    return Stream.of(
            NodeManifestParser.EDGE,
            NodeManifestParser.CLOUD_AGENT,
            NodeManifestParser.AUTHORITY,
            IntentAssembler.CONNECTOR_LABEL)
        .anyMatch(KubeObjects.labels(node)::has);
  }

  private static String message(JsonNode object, String conditionType) {
    return KubeObjects.condition(object, conditionType).path("message").asText("no status yet");
  }

  /** Returns the pods that cannot be created, scheduled or started. */
  static List<String> obstacles(KubernetesClusterFacts facts) {
    var obstacles = new ArrayList<String>();
    // A pod that is being deleted blocks the host port of its successor for a short time.
    var settling =
        facts.all("Pod").stream()
            .map(AgentPod::of)
            .filter(pod -> pod.phase() == AgentPod.Phase.DELETED)
            .map(AgentPod::node)
            .collect(Collectors.toSet());
    for (var object : facts.all("Pod")) {
      var pod = AgentPod.of(object);
      if (PreflightChecks.isOffline(facts.named("Node", pod.node()))
          || pod.phase() == AgentPod.Phase.DELETED
          || (pod.phase() == AgentPod.Phase.UNPLACED && settling.contains(pod.node()))) {
        continue;
      }
      var subject = "pod %s on %s".formatted(pod.name(), pod.node());
      if (KubeObjects.condition(object, "PodScheduled")
          .path("reason")
          .asText()
          .equals("Unschedulable")) {
        obstacles.add(
            "%s cannot be scheduled: %s".formatted(subject, message(object, "PodScheduled")));
      } else if (!unavailableImage(object).isEmpty()) {
        var fix =
            pod.name().startsWith("uninstall-")
                ? "run 'kubectl -n selvedge set image daemonset/uninstall leave=IMAGE done=IMAGE'"
                : "correct --registry, --tag or --pull-secret";
        obstacles.add(
            "%s cannot pull %s: push the image, or %s; see 'kubectl -n selvedge describe pod %s'"
                .formatted(subject, unavailableImage(object), fix, pod.name()));
      } else if (!pod.failure().isEmpty() && pod.phase() != AgentPod.Phase.RUNNING) {
        obstacles.add("%s is not running: %s".formatted(subject, pod.failure()));
      }
    }
    var reported = new HashSet<String>();
    for (var event : facts.all("Event").reversed()) {
      var set = facts.named("DaemonSet", event.at("/involvedObject/name").asText());
      if (set.at("/metadata/uid").equals(event.at("/involvedObject/uid"))
          && set.at("/status/currentNumberScheduled").asInt()
              < Math.max(1, set.at("/status/desiredNumberScheduled").asInt())
          && reported.add(KubeObjects.name(set))) {
        obstacles.add(
            "DaemonSet %s cannot create its pods: %s"
                .formatted(KubeObjects.name(set), event.path("message").asText()));
      }
    }
    return obstacles;
  }

  /** Returns whether the release has never run, because its images cannot be pulled. */
  static boolean hasNeverStarted(KubernetesClusterFacts facts) {
    return !facts.hasFabricRun()
        && facts.all("Pod").stream().anyMatch(pod -> !unavailableImage(pod).isEmpty());
  }

  /** Returns whether kubelets fail to pull an image, and no pod runs it. */
  static boolean isUnavailable(KubernetesClusterFacts facts, String image) {
    var pods =
        facts.all("Pod").stream()
            .filter(pod -> pod.at("/spec/containers/0/image").asText().equals(image))
            .toList();
    return pods.stream().anyMatch(pod -> unavailableImage(pod).equals(image))
        && pods.stream().noneMatch(pod -> AgentPod.of(pod).phase() == AgentPod.Phase.RUNNING);
  }

  /** Returns the first image that the kubelet fails to pull for a pod, or an empty string. */
  private static String unavailableImage(JsonNode pod) {
    for (var kind : List.of("initContainer", "container")) {
      for (var status : pod.at("/status/" + kind + "Statuses")) {
        if (status
            .at("/state/waiting/reason")
            .asText()
            .matches("(ErrImage|ImagePull|InvalidImage).*")) {
          for (var container : pod.at("/spec/" + kind + "s")) {
            if (container.path("name").equals(status.path("name"))) {
              return container.path("image").asText();
            }
          }
        }
      }
    }
    return "";
  }

  /**
   * Returns the pods of the authority that fail with an outdated template. The operator cannot
   * replace such a pod, because the operator runs in it.
   */
  static List<String> failingOutdatedPods(KubernetesClusterFacts facts) {
    return authorityPods(facts).stream()
        .filter(pod -> isOutdated(pod, facts))
        .filter(pod ->
            pod.phase() == AgentPod.Phase.UNPLACED || isFailing(pod) || !facts.hasFabricRun())
        .map(AgentPod::name)
        .toList();
  }

  /** Returns the pods on the online authority nodes that are not being deleted. */
  static List<AgentPod> authorityPods(KubernetesClusterFacts facts) {
    var nodes = KubeObjects.authorityNodes(facts.fabric());
    return facts.all("Pod").stream()
        .map(AgentPod::of)
        .filter(pod -> pod.component().equals("cloud") && nodes.contains(pod.node()))
        .filter(pod -> !PreflightChecks.isOffline(facts.named("Node", pod.node())))
        .filter(pod -> pod.phase() != AgentPod.Phase.DELETED)
        .toList();
  }

  private static boolean isFailing(AgentPod pod) {
    return pod.phase() == AgentPod.Phase.WAITING && !pod.failure().isEmpty();
  }

  static boolean isOutdated(AgentPod pod, KubernetesClusterFacts facts) {
    var template = facts.named("DaemonSet", "cloud").at("/spec/template");
    var hash = KubeObjects.annotation(template, "selvedge.io/hash");
    return !hash.isEmpty() && !pod.hash().equals(hash);
  }
}
