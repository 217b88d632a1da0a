// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A pod of Selvedge, as far as it matters.
 *
 * @param node where it runs, or is to
 * @param hash of the template that it was made of
 * @param arguments those of its own node
 * @param loose whether no DaemonSet sees to it
 * @param complaint why its containers do not run, as far as its kubelet says; else empty
 */
public record AgentPod(
        String name,
        String uid,
        String node,
        String component,
        String hash,
        List<String> arguments,
        boolean loose,
        Phase phase,
        String complaint) {
    private static final int COMPLAINT_MAX = 200;

    /** How far it has come. */
    public enum Phase {
        /** No node has taken it. */
        UNPLACED,
        /** Its container does not run: not yet, or between two failures. */
        WAITING,
        RUNNING,
        /** For good, as one that was evicted. */
        ENDED,
        DELETED
    }

    public static AgentPod of(JsonNode pod) {
        var node =
                pod.at("/spec/nodeName")
                        .asText(
                                pod.at(
                                                PodTemplates.AFFINITY
                                                        + "/nodeSelectorTerms/0/matchFields/0/values/0")
                                        .asText());
        var arguments = new ArrayList<String>();
        pod.at("/spec/containers/0/args").forEach(each -> arguments.add(each.asText()));
        arguments.removeIf(each -> !each.startsWith(node + ":"));
        var metadata = pod.path("metadata");
        return new AgentPod(
                metadata.path("name").asText(),
                metadata.path("uid").asText(),
                node,
                metadata.path("labels").path(PodTemplates.COMPONENT).asText(),
                ObjectDiff.hashOf(pod),
                List.copyOf(arguments),
                !metadata.at("/ownerReferences/0/kind")
                        .asText()
                        .equals(ManagedKind.DAEMON_SET.title()),
                phase(pod),
                complaint(pod));
    }

    private static String complaint(JsonNode pod) {
        for (var kind : List.of("initContainerStatuses", "containerStatuses")) {
            var status = pod.path("status").path(kind).path(0);
            var ended =
                    status.at(
                            status.at("/state/terminated").isMissingNode()
                                    ? "/lastState/terminated"
                                    : "/state/terminated");
            var reason = status.at("/state/waiting/reason").asText();
            var said = "";
            if (ended.path("exitCode").asInt() != 0) {
                said =
                        "it ended with %d: %s"
                                .formatted(
                                        ended.path("exitCode").asInt(),
                                        ended.path("message")
                                                .asText()
                                                .strip()
                                                .lines()
                                                .reduce("", (_, last) -> last));
            } else if (!Set.of("", "PodInitializing", "ContainerCreating").contains(reason)) {
                said = reason + ": " + status.at("/state/waiting/message").asText();
            }
            if (!said.isEmpty()) {
                return said.substring(0, Math.min(said.length(), COMPLAINT_MAX));
            }
        }
        return "";
    }

    private static Phase phase(JsonNode pod) {
        if (pod.path("metadata").hasNonNull("deletionTimestamp")) {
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

    ApiWrite deletion() {
        return new ApiWrite.Delete(ManagedKind.POD, name, uid);
    }

    boolean isOfCloud() {
        return component.equals(PodTemplates.CLOUD);
    }
}
