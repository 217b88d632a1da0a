// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.model.TextFormatting;
import java.util.List;
import java.util.Set;

/**
 * The fields of a Selvedge pod that the operator needs.
 *
 * @param node the node on which the pod runs or will be scheduled
 * @param hash the hash of the template from which the pod was created
 * @param arguments the settings in the container arguments that name the pod's own node
 * @param bare whether this is a bare pod, which no DaemonSet owns
 * @param failure the reason that the kubelet reports for a container that is not running; otherwise
 *     empty
 * @param exitCode the exit code of the container to which the failure refers, or 0
 */
public record AgentPod(
    String name,
    String uid,
    String node,
    String component,
    String hash,
    List<String> arguments,
    boolean bare,
    Phase phase,
    boolean ready,
    String failure,
    int exitCode) {
  /** The reason why a container is not running. */
  private record ContainerFailure(String message, int exitCode) {}

  /** Leaves room for the longest termination message of a kubelet. */
  private static final int MAX_FAILURE_LENGTH = 4_200;

  /** The exit code of an entrypoint that found no valid keys on the host. */
  private static final int NOT_ENROLLED = 78;

  /** The lifecycle phase of an agent pod. */
  public enum Phase {
    /** The pod has not been scheduled on a node. */
    UNPLACED,
    /**
     * The pod's container is not running, because it has not started yet or is waiting to restart.
     */
    WAITING,
    RUNNING,
    /** The pod has terminated permanently, for example by eviction. */
    ENDED,
    DELETED
  }

  public static AgentPod of(JsonNode pod) {
    var node =
        pod.at("/spec/nodeName")
            .asText(
                pod.at(PodTemplates.AFFINITY + "/nodeSelectorTerms/0/matchFields/0/values/0")
                    .asText());
    var arguments =
        KubeObjects.texts(pod.at("/spec/containers/0/args")).stream()
            .map(each -> each.split(":", 2))
            .filter(each -> each.length == 2 && ("," + each[0] + ",").contains("," + node + ","))
            .map(each -> each[1])
            .toList();
    var metadata = pod.path("metadata");
    var failure = failure(pod);
    return new AgentPod(
        KubeObjects.name(pod),
        metadata.path("uid").asText(),
        node,
        KubeObjects.label(pod, PodTemplates.COMPONENT),
        KubernetesObjectDiff.hashOf(pod),
        arguments,
        !metadata
            .at("/ownerReferences/0/kind")
            .asText()
            .equals(ManagedResourceKind.DAEMON_SET.kindName()),
        phase(pod),
        KubeObjects.isTrue(pod, "Ready"),
        failure.message(),
        failure.exitCode());
  }

  /**
   * Returns whether a kubelet created a pod. A kubelet can give such a mirror pod any name, labels
   * and status, so the pod must not be taken for one of Selvedge's pods.
   */
  public static boolean isMirror(JsonNode pod) {
    return pod.at("/metadata/annotations").has("kubernetes.io/config.mirror");
  }

  private static ContainerFailure failure(JsonNode pod) {
    for (var kind : List.of("initContainerStatuses", "containerStatuses")) {
      var status = pod.path("status").path(kind).path(0);
      var terminated =
          status.at(
              status.at("/state/terminated").isMissingNode()
                  ? "/lastState/terminated"
                  : "/state/terminated");
      var reason = status.at("/state/waiting/reason").asText();
      var message = "";
      if (terminated.path("exitCode").asInt() != 0) {
        var output = lastOutput(terminated.path("message").asText());
        message = "exited with code " + terminated.path("exitCode").asInt();
        message += output.isEmpty() ? "" : ": " + output;
      } else if (!Set.of("", "PodInitializing", "ContainerCreating").contains(reason)) {
        message = reason + ": " + status.at("/state/waiting/message").asText();
      }
      if (!message.isEmpty()) {
        return new ContainerFailure(
            TextFormatting.truncate(message.replaceAll("\\p{Cc}", " "), MAX_FAILURE_LENGTH),
            terminated.path("exitCode").asInt());
      }
    }
    return new ContainerFailure("", 0);
  }

  /** Returns what follows the last routine line of a log, as one line. */
  private static String lastOutput(String log) {
    var cause = log.replaceFirst("(?s)^.*\\dZ (DEBUG|INFO|WARN) [^\\n]*", "");
    return cause.replaceAll("\\S+\\dZ ERROR \\S+ ", "").strip().replaceAll("\\s*\\R\\s*", " | ");
  }

  private static Phase phase(JsonNode pod) {
    if (KubeObjects.isTerminating(pod)) {
      return Phase.DELETED;
    }
    if (!pod.path("spec").hasNonNull("nodeName")) {
      return Phase.UNPLACED;
    }
    return switch (pod.at("/status/phase").asText()) {
      case "Failed", "Succeeded" -> Phase.ENDED;
      default ->
          pod.at("/status/containerStatuses/0/state").has("running")
              ? Phase.RUNNING
              : Phase.WAITING;
    };
  }

  /** Returns whether the pod is not running because its host is not enrolled. */
  public boolean lacksKeys() {
    return phase == Phase.WAITING && exitCode == NOT_ENROLLED;
  }

  KubeWriteRequest deletion() {
    return new KubeWriteRequest.Delete(ManagedResourceKind.POD, name, uid);
  }

  boolean isConnectorOrCloudPod() {
    return isCloudPod() || component.equals(PodTemplates.CONNECTOR);
  }

  boolean isCloudPod() {
    return component.equals(PodTemplates.CLOUD);
  }
}
