// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.ClusterFacts.NodeFacts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/**
 * Performs a rolling update of outdated agent pods, one pod at a time. A pod is deleted only while its node is healthy, and the next pod follows once that node is healthy again.
 * <p>The pod being replaced is recorded in a ConfigMap before it is deleted, so a restarted operator resumes at the same point.
 */
public final class AgentRollingUpdate {

    /**
     * The health that a node reports when the operator polls it over the fabric.
     */
    public enum Word {
        CARRIES,
        /**
         * The node reaches all responsive peers, but not all peers. This is enough to complete a replacement, but not to start one.
         */
        CARRIES_TO_LIVING,
        AILS,
        NONE
    }

    /**
     * The node whose pod is being replaced, and the UID of the old pod. Both are empty between replacements.
     */
    record Turn(String node, String pod) {
        static final Turn NOBODYS = new Turn("", "");
    }

    /**
     * The next step of the rolling update.
     * @param message the progress of the update, for display to users
     * @param waits whether the update is still in progress
     */
    record Move(Turn turn, List<ApiWrite> deletions, String says, boolean waits) {}

    private final Map<String, NodeFacts> nodes;
    private final List<AgentPod> pods;
    private final Function<AgentPod, String> hash;
    private final Function<String, Word> word;
    private final List<ApiWrite> deletions = new ArrayList<>();

    /**
     * Creates the update for one reconcile round.
     * @param pods the pods on the given nodes
     * @param hash returns the desired template hash for a pod
     * @param word returns the health of a node by name; called only when needed
     */
    AgentRollingUpdate(
            Map<String, NodeFacts> nodes,
            List<AgentPod> pods,
            Function<AgentPod, String> hash,
            Function<String, Word> word) {
        this.nodes = nodes;
        this.pods = pods;
        this.hash = hash;
        this.word = word;
    }

    Move after(Turn turn) {
        var due = new ArrayList<AgentPod>();
        for (var pod : pods) {
            if (pod.phase() != Phase.DELETED && isStale(pod)) {
                if (isNoLoss(pod, turn)) {
                    deletions.add(pod.deletion());
                } else {
                    due.add(pod);
                }
            }
        }
        var former =
                pods.stream()
                        .filter(pod -> pod.uid().equals(turn.pod()) && pod.phase() != Phase.DELETED)
                        .findFirst();
        if (former.isPresent()) {
            if (due.contains(former.get()) && canSpare(former.get())) {
                deletions.add(former.get().deletion());
                return waiting(turn);
            }
        } else if (nodes.containsKey(turn.node()) && !isBack(turn.node())) {
            return waiting(turn);
        }
        return next(due);
    }

    /**
     * Selects the next pod to replace. The operator's own pod is never the first to try a new image, because no operator would be left to roll back a broken image.
     */
    private Move next(List<AgentPod> due) {
        due.sort(
                Comparator.comparing(this::hasItsTemplate)
                        .thenComparing(AgentPod::isOfCloud)
                        .thenComparing(AgentPod::node));
        boolean isTried =
                pods.stream().allMatch(AgentPod::isOfCloud)
                        || pods.stream()
                                .anyMatch(
                                        pod -> pod.phase() == Phase.RUNNING && hasItsTemplate(pod));
        var next =
                due.stream()
                        .filter(pod -> isTried || !pod.isOfCloud())
                        .filter(this::canSpare)
                        .findFirst();
        if (next.isPresent()) {
            return waiting(new Turn(next.get().node(), next.get().uid()));
        }
        return due.isEmpty()
                ? new Move(Turn.NOBODYS, deletions, "all pods are as wanted", false)
                : new Move(
                        Turn.NOBODYS,
                        deletions,
                        ("rolling update paused: %d agent pods are on unhealthy" + " nodes (first: %s); run 'selvedge doctor' for details")
                                .formatted(due.size(), due.getFirst().node()),
                        true);
    }

    private Move waiting(Turn turn) {
        return new Move(
                turn,
                deletions,
                ("replacing the pod on %s and waiting for that node to become" + " healthy; %s; to continue without waiting, delete this ConfigMap")
                        .formatted(turn.node(), why(turn)),
                true);
    }

    private String why(Turn turn) {
        var pod =
                pods.stream()
                        .filter(each -> each.node().equals(turn.node()))
                        .findFirst()
                        .orElse(null);
        if (pod == null || pod.uid().equals(turn.pod())) {
            return "the new pod has not been created yet";
        }
        if (pod.phase() != Phase.RUNNING) {
            return pod.complaint().isEmpty()
                    ? "the new pod is starting"
                    : "the new pod is not running (%s)".formatted(pod.complaint());
        }
        return word.apply(turn.node()) == Word.NONE
                ? ("the new pod is running but not responding: see 'kubectl -n" + " selvedge logs %s'")
                        .formatted(pod.name())
                : "the new pod is running but its tunnels are not healthy yet: see" + " 'kubectl selvedge doctor'";
    }

    /**
     * Returns whether an outdated pod can be deleted immediately because it serves no traffic. This includes a replacement pod at which the update is stuck, once the desired template has changed again.
     */
    private boolean isNoLoss(AgentPod pod, Turn turn) {
        if (pod.phase() == Phase.UNPLACED) {
            return true;
        }
        var node = nodeOf(pod);
        boolean isSuccessor = pod.node().equals(turn.node()) && !pod.uid().equals(turn.pod());
        return node.heard()
                && (isSuccessor
                        || (pod.phase() != Phase.RUNNING && word.apply(pod.node()) == Word.NONE));
    }

    private boolean canSpare(AgentPod pod) {
        return nodeOf(pod).heard() && word.apply(pod.node()) == Word.CARRIES;
    }

    private boolean isBack(String node) {
        var own = pods.stream().filter(pod -> pod.node().equals(node)).toList();
        return own.size() == 1
                && own.getFirst().phase() == Phase.RUNNING
                && !isStale(own.getFirst())
                && Set.of(Word.CARRIES, Word.CARRIES_TO_LIVING).contains(word.apply(node));
    }

    private boolean isStale(AgentPod pod) {
        return !hasItsTemplate(pod)
                || (!pod.isOfCloud() && !pod.arguments().equals(AgentArguments.of(nodeOf(pod))));
    }

    private boolean hasItsTemplate(AgentPod pod) {
        return pod.hash().equals(hash.apply(pod));
    }

    private NodeFacts nodeOf(AgentPod pod) {
        return Objects.requireNonNull(nodes.get(pod.node()));
    }
}
