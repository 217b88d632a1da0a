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
 * Replaces pods that are not as wanted, one at a time: while their node carries to its peers, and
 * the next when it does so again. Whose turn it is stands in the cluster before anything is
 * deleted, so an operator that starts anew goes on there.
 */
public final class AgentRollingUpdate {

    /** What a node says of itself when it is asked over the fabric. */
    public enum Word {
        CARRIES,
        /** To all peers that answer themselves: enough to be back, and not to be spared. */
        CARRIES_TO_LIVING,
        AILS,
        NONE
    }

    /** The node whose pod is being replaced, and the uid of that pod; both empty between two. */
    record Turn(String node, String pod) {
        static final Turn NOBODYS = new Turn("", "");
    }

    /**
     * What is to be done now.
     *
     * @param says how the roll stands, for people
     * @param waits whether it is not over
     */
    record Move(Turn turn, List<ApiWrite> deletions, String says, boolean waits) {}

    private final Map<String, NodeFacts> nodes;
    private final List<AgentPod> pods;
    private final Function<AgentPod, String> hash;
    private final Function<String, Word> word;
    private final List<ApiWrite> deletions = new ArrayList<>();

    /**
     * @param pods of those nodes
     * @param hash of the template that a pod should be of
     * @param word by a node's name; asked for no more than needed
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
     * The operator's own pod never tries an image first: nobody would be left to take that back.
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
                        "%d pods wait until their nodes carry to their peers, as that of %s: 'selvedge doctor' says why it does not"
                                .formatted(due.size(), due.getFirst().node()),
                        true);
    }

    private Move waiting(Turn turn) {
        return new Move(
                turn,
                deletions,
                "the pod of %s is replaced, and no other until that node carries again; %s; to go on without it, delete this ConfigMap"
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
            return "its successor is yet to come";
        }
        if (pod.phase() != Phase.RUNNING) {
            return pod.complaint().isEmpty()
                    ? "it starts"
                    : "it does not run (%s)".formatted(pod.complaint());
        }
        return word.apply(turn.node()) == Word.NONE
                ? "it runs, and does not answer: see 'kubectl -n selvedge logs %s'"
                        .formatted(pod.name())
                : "it runs, and does not carry yet: see 'kubectl selvedge doctor'";
    }

    /** Whether it serves nobody: also one that the roll has stopped at, once another is wanted. */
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
