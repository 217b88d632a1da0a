// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/**
 * Performs a rolling update of outdated agent pods, one pod at a time. A pod is deleted only while
 * its node is healthy, and the next pod follows once that node is healthy again.
 *
 * <p>The pod being replaced is recorded in a ConfigMap before it is deleted, so a restarted
 * operator resumes at the same point.
 */
public final class AgentRollingUpdate {
    private static final String UP_TO_DATE = "all pods are up to date";
    private static final String DEFERRED =
            "rolling update paused until the offline nodes reconnect";
    private static final int MAX_LISTED_NODES = 10;

    /** The health that a node reports when the operator polls it over the fabric. */
    public enum NodeHealth {
        HEALTHY,
        /**
         * The node's only unreachable peers are offline themselves. The rolling update accepts a
         * new pod on such a node as recovered, but does not start replacing a pod there.
         */
        PEERS_OFFLINE,
        DEGRADED,
        UNRESPONSIVE
    }

    /**
     * The node whose pod is being replaced, and the UID of the old pod. Both are empty between
     * replacements.
     */
    record PodReplacement(String node, String pod) {
        static final PodReplacement NONE = new PodReplacement("", "");
    }

    /**
     * The next step of the rolling update.
     *
     * @param message the progress of the update, for display to users
     */
    record Step(
            PodReplacement replacement,
            List<KubeWriteRequest> deletions,
            String message,
            RolloutPhase phase) {
        boolean inProgress() {
            return phase != RolloutPhase.COMPLETE;
        }
    }

    private final Map<String, NodeFacts> nodes;
    private final List<AgentPod> pods;
    private final Function<AgentPod, String> hash;
    private final Function<String, NodeHealth> health;
    private final boolean isAnyNodeOffline;
    private final List<KubeWriteRequest> deletions = new ArrayList<>();

    /**
     * Creates the update for one reconcile round.
     *
     * @param pods the pods on the given nodes
     * @param hash returns the desired template hash for a pod
     * @param health returns the health of a node by name; called only when needed
     */
    AgentRollingUpdate(
            Map<String, NodeFacts> nodes,
            List<AgentPod> pods,
            Function<AgentPod, String> hash,
            Function<String, NodeHealth> health) {
        this.nodes = nodes;
        this.pods = pods;
        this.hash = hash;
        this.health = health;
        this.isAnyNodeOffline = !nodes.values().stream().allMatch(NodeFacts::kubeletReachable);
    }

    Step nextStep(PodReplacement replacement) {
        var outdated = new ArrayList<AgentPod>();
        for (var pod : pods) {
            if (pod.phase() != Phase.DELETED && isStale(pod)) {
                if (isSafeToDelete(pod, replacement)) {
                    deletions.add(pod.deletion());
                } else {
                    outdated.add(pod);
                }
            }
        }
        var oldPod =
                pods.stream()
                        .filter(pod ->
                                pod.uid().equals(replacement.pod()) && pod.phase() != Phase.DELETED)
                        .findFirst();
        if (oldPod.isPresent()) {
            if (outdated.contains(oldPod.get()) && canRestart(oldPod.get())) {
                deletions.add(oldPod.get().deletion());
                return waiting(replacement);
            }
        } else if (nodes.containsKey(replacement.node())
                && !wentOfflineBeforeUpdate(replacement)
                && !hasRecovered(replacement.node())) {
            return waiting(replacement);
        }
        return next(outdated);
    }

    /**
     * Selects the next pod to replace. The operator's own pod is never the first to try a new
     * image, because no operator would be left to roll back a broken image. Neither is a connector,
     * on which all edges depend.
     */
    private Step next(List<AgentPod> outdated) {
        outdated.sort(
                Comparator.comparing(this::hasDesiredTemplate)
                        .thenComparing(AgentPod::isCloudPod)
                        .thenComparing(AgentPod::isConnectorOrCloudPod)
                        .thenComparing(AgentPod::node));
        boolean isImageTested =
                pods.stream().allMatch(AgentPod::isConnectorOrCloudPod)
                        || pods.stream()
                                .anyMatch(pod ->
                                        pod.phase() == Phase.RUNNING && hasDesiredTemplate(pod));
        var next =
                outdated.stream()
                        .filter(pod -> isImageTested || !pod.isConnectorOrCloudPod())
                        .filter(this::canRestart)
                        .findFirst();
        if (next.isPresent()) {
            return waiting(new PodReplacement(next.get().node(), next.get().uid()));
        }
        if (outdated.isEmpty()) {
            return new Step(PodReplacement.NONE, deletions, UP_TO_DATE, RolloutPhase.COMPLETE);
        }
        boolean noNodeCanTestImage =
                !isImageTested
                        && pods.stream()
                                .filter(pod -> !pod.isConnectorOrCloudPod())
                                .allMatch(this::waitsForOfflineNode);
        var unhealthy =
                outdated.stream()
                        .filter(pod -> !waitsForOfflineNode(pod))
                        .filter(pod -> !(noNodeCanTestImage && pod.isConnectorOrCloudPod()))
                        .toList();
        var message =
                unhealthy.isEmpty()
                        ? describeDeferred(outdated)
                        : ("rolling update paused: %d agent pods are on unhealthy"
                                        + " nodes (first: %s); run 'selvedge doctor' for details")
                                .formatted(outdated.size(), unhealthy.getFirst().node());
        return new Step(
                PodReplacement.NONE,
                deletions,
                message,
                unhealthy.isEmpty() ? RolloutPhase.DEFERRED : RolloutPhase.UPDATING);
    }

    /** A peer that misses a poll is not considered offline while all kubelets are reporting. */
    private boolean waitsForOfflineNode(AgentPod pod) {
        return !nodeOf(pod).kubeletReachable()
                || (isAnyNodeOffline && health.apply(pod.node()) == NodeHealth.PEERS_OFFLINE);
    }

    private static String describeDeferred(List<AgentPod> outdated) {
        var names = outdated.stream().map(AgentPod::node).distinct().sorted().toList();
        int listed = Math.min(names.size(), MAX_LISTED_NODES);
        return "%s; these nodes are updated then: %s%s"
                .formatted(
                        DEFERRED,
                        String.join(", ", names.subList(0, listed)),
                        listed < names.size()
                                ? " and %d more".formatted(names.size() - listed)
                                : "");
    }

    /**
     * Returns whether a node went offline before it had a new pod. A node that goes offline later
     * pauses the update, because the new release may be the cause.
     */
    private boolean wentOfflineBeforeUpdate(PodReplacement replacement) {
        return !Objects.requireNonNull(nodes.get(replacement.node())).kubeletReachable()
                && pods.stream()
                        .filter(pod -> pod.node().equals(replacement.node()))
                        .allMatch(pod -> pod.uid().equals(replacement.pod()));
    }

    private Step waiting(PodReplacement replacement) {
        return new Step(
                replacement,
                deletions,
                ("replacing the pod on %s and waiting for that node to become"
                                + " healthy; %s; to continue without waiting, run"
                                + " 'kubectl -n selvedge delete configmap operator'")
                        .formatted(replacement.node(), waitReason(replacement)),
                RolloutPhase.UPDATING);
    }

    private String waitReason(PodReplacement replacement) {
        var pod =
                pods.stream()
                        .filter(each -> each.node().equals(replacement.node()))
                        .findFirst()
                        .orElse(null);
        if (pod == null || pod.uid().equals(replacement.pod())) {
            return "the new pod has not been created yet";
        }
        if (pod.phase() != Phase.RUNNING) {
            return pod.failure().isEmpty()
                    ? "the new pod is starting"
                    : "the new pod is not running (%s)".formatted(pod.failure());
        }
        return health.apply(replacement.node()) == NodeHealth.UNRESPONSIVE
                ? ("the new pod is running but not responding: see 'kubectl -n"
                                + " selvedge logs %s'")
                        .formatted(pod.name())
                : "the new pod is running but its tunnels are not healthy yet: see"
                        + " 'kubectl selvedge doctor'";
    }

    /**
     * Returns whether an outdated pod serves no traffic and can therefore be deleted without
     * waiting for its turn. A new pod that has not become healthy also qualifies, so that a
     * corrected template can unblock the rolling update.
     */
    private boolean isSafeToDelete(AgentPod pod, PodReplacement replacement) {
        if (pod.phase() == Phase.UNPLACED) {
            return true;
        }
        var node = nodeOf(pod);
        boolean isNewPod =
                pod.node().equals(replacement.node()) && !pod.uid().equals(replacement.pod());
        return node.kubeletReachable()
                && (isNewPod
                        || (pod.phase() != Phase.RUNNING
                                && health.apply(pod.node()) == NodeHealth.UNRESPONSIVE));
    }

    private boolean canRestart(AgentPod pod) {
        return nodeOf(pod).kubeletReachable() && health.apply(pod.node()) == NodeHealth.HEALTHY;
    }

    private boolean hasRecovered(String node) {
        var own = pods.stream().filter(pod -> pod.node().equals(node)).toList();
        return own.size() == 1
                && own.getFirst().phase() == Phase.RUNNING
                && !isStale(own.getFirst())
                && Set.of(NodeHealth.HEALTHY, NodeHealth.PEERS_OFFLINE)
                        .contains(health.apply(node));
    }

    private boolean isStale(AgentPod pod) {
        return !hasDesiredTemplate(pod)
                || (!pod.isCloudPod()
                        && !pod.arguments().equals(AgentAnnotationTranslator.of(nodeOf(pod))));
    }

    private boolean hasDesiredTemplate(AgentPod pod) {
        return pod.hash().equals(hash.apply(pod));
    }

    private NodeFacts nodeOf(AgentPod pod) {
        return Objects.requireNonNull(nodes.get(pod.node()));
    }

    /** The progress of the update, which the operator stores in its ConfigMap. */
    public enum RolloutPhase {
        UPDATING,
        /** All outdated pods wait for an offline node. */
        DEFERRED,
        COMPLETE
    }
}
