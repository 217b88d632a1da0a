// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.intent.ManifestError;
import io.selvedge.kube.status.NodePollResult.Told;
import io.selvedge.kube.status.StatusCondition.Truth;
import io.selvedge.kube.status.StatusCondition.TunnelCount;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Role;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the status conditions of Kubernetes objects from the intent and the nodes' health reports, without side effects.
 * <p>A node without a conclusive report has an unknown status. So do its tunnels, unless a peer reports them as down.
 * @param places the locations of all existing objects, such as {@code nodes/edge1}
 * @param asked the nodes' health reports; null if the nodes could not be polled
 */
record StatusCalculator(ClusterIntent wanted, Set<String> places, @Nullable NodePollResult asked) {
    private static final int NAMED = 5;

    /**
     * The maximum length of a message. It is below the limit for conditions, so that the message also fits in an Event.
     */
    private static final int LENGTH_MAX = 1_000;

    /**
     * The single endpoint that represents all connectors in a Community, because each node has one tunnel to the connectors as a group.
     */
    private static final String CONNECTORS = "the connectors";

    private static final StatusCondition NOBODY_ASKED =
            new StatusCondition(Truth.UNKNOWN, "NotPolled", "the nodes cannot be polled at the moment");

    /**
     * Two endpoints that should be able to reach each other, ordered by name.
     */
    private record Pair(String low, String high) implements Comparable<Pair> {
        static Pair of(String one, String other) {
            return one.compareTo(other) < 0 ? new Pair(one, other) : new Pair(other, one);
        }

        @Override
        public int compareTo(Pair other) {
            int byLow = low.compareTo(other.low);
            return byLow != 0 ? byLow : high.compareTo(other.high);
        }

        @Override
        public String toString() {
            return low + " and " + high;
        }
    }

    /**
     * Returns the conditions of an object. Returns none if the intent does not reflect the object's current content yet, or if Selvedge writes no status for its kind.
     */
    SortedMap<ConditionType, StatusCondition> of(ObservedObject object) {
        var findings = new TreeMap<ConditionType, StatusCondition>();
        if (!wanted.heeds(object)) {
            return findings;
        }
        switch (object.kind()) {
            case FABRIC -> {
                findings.put(ConditionType.ACCEPTED, accepted(object, true));
                findings.put(ConditionType.CARRIES, asked == null ? NOBODY_ASKED : fabric(asked));
            }
            case COMMUNITY -> {
                findings.put(ConditionType.ACCEPTED, accepted(object, false));
                findings.put(ConditionType.CARRIES, community(object.name()));
            }
            case NODE -> {
                // Other tools treat extra Node conditions as problems, so set this one only while
                // there is an error.
                var accepted = accepted(object, false);
                if (accepted.truth() != Truth.TRUE) {
                    findings.put(ConditionType.ACCEPTED, accepted);
                }
                findings.put(
                        ConditionType.CARRIES,
                        asked == null ? NOBODY_ASKED : node(object.name(), asked));
            }
            case CLUSTER -> findings.put(ConditionType.ACCEPTED, accepted(object, false));
            case SERVICE, ENDPOINTS, SERVICE_CIDR, POOL, BLOCK -> {}
        }
        return findings;
    }

    /**
     * Computes the Accepted condition of an object.
     * @param all whether to also include errors that belong to no existing object
     */
    private StatusCondition accepted(ObservedObject object, boolean all) {
        var wrong =
                wanted.errors().stream()
                        .filter(error ->
                                error.file().equals(object.place())
                                        || (all && !places.contains(error.file())))
                        .toList();
        return wrong.isEmpty()
                ? new StatusCondition(Truth.TRUE, "Accepted", "the spec is valid and in effect")
                : new StatusCondition(
                        Truth.FALSE,
                        "Rejected",
                        shortened(
                                wrong.stream()
                                        .map(error -> says(error, object.place()))
                                        .collect(Collectors.joining("\n"))));
    }

    private static String says(ManifestError error, String place) {
        var sentence = error.toString();
        return error.file().equals(place)
                ? sentence.substring(place.length() + ": ".length())
                : sentence;
    }

    private static String shortened(String text) {
        return text.length() <= LENGTH_MAX ? text : text.substring(0, LENGTH_MAX - 3) + "...";
    }

    private static StatusCondition fabric(NodePollResult asked) {
        var missed = new TreeSet<String>();
        asked.nodes().values().forEach(node -> missed.addAll(node.silent()));
        var untold =
                asked.nodes().entrySet().stream()
                        .filter(node -> !node.getValue().tells())
                        .map(node -> node.getKey())
                        .toList();
        return !missed.isEmpty()
                ? new StatusCondition(
                        Truth.FALSE,
                        "TunnelsDegraded",
                        "some nodes cannot reach %s; run 'selvedge doctor' for details"
                                .formatted(some(missed)))
                : untold.isEmpty() ? allCarry(null) : untold(untold, null);
    }

    private static StatusCondition node(String name, NodePollResult asked) {
        var told = asked.nodes().get(name);
        if (told == null) {
            return notJoined(List.of(name), null);
        }
        // An offline peer does not make the nodes that cannot reach it unhealthy.
        var missed =
                told.silent().stream().filter(peer -> answers(asked.nodes().get(peer))).toList();
        if (!missed.isEmpty()) {
            return new StatusCondition(
                    Truth.FALSE,
                    "TunnelsDegraded",
                    "the node cannot reach %s; run 'selvedge why-not %s %s' for details"
                            .formatted(some(missed), name, missed.getFirst()));
        }
        if (!told.tells()) {
            return untold(List.of(name), null);
        }
        return told.carrying() == 0 && !told.silent().isEmpty()
                ? new StatusCondition(Truth.FALSE, "TunnelsDown", "the node cannot reach any peer")
                : allCarry(null);
    }

    private static boolean answers(@Nullable Told node) {
        return node != null && node.answers();
    }

    private StatusCondition community(String name) {
        var intent = wanted.intent();
        var community = intent == null ? null : intent.communities().get(name);
        if (asked == null) {
            return NOBODY_ASKED;
        }
        return intent == null || community == null
                ? new StatusCondition(Truth.FALSE, "NotAccepted", "the Community was not accepted and has no effect")
                : community(community, intent, asked);
    }

    private static StatusCondition community(
            CommunityIntent wanted, Intent intent, NodePollResult asked) {
        var members = new TreeSet<String>();
        wanted.members().forEach(each -> members.add(each.substring(each.indexOf('.') + 1)));
        var connectors = intent.fabric().connectors().keySet();
        var ends = new TreeSet<String>();
        members.forEach(each -> ends.add(connectors.contains(each) ? CONNECTORS : each));
        if (ends.size() < 2) {
            return new StatusCondition(
                    Truth.FALSE,
                    "NoTunnels",
                    "no tunnels are needed: the Community has fewer than two members",
                    new TunnelCount(0, 0));
        }

        var missed = new TreeSet<Pair>();
        asked.nodes()
                .forEach((node, told) -> {
                    var end = connectors.contains(node) ? CONNECTORS : node;
                    for (var peer : ends.contains(end) ? told.silent() : Set.<String>of()) {
                        var other = connectors.contains(peer) ? CONNECTORS : peer;
                        if (ends.contains(other) && !other.equals(end)) {
                            missed.add(Pair.of(end, other));
                        }
                    }
                });
        missed.addAll(missedBehindConnector(ends, intent, asked));
        var telling = new TreeSet<String>();
        for (var end : ends) {
            var told = asked.nodes().get(end);
            if (end.equals(CONNECTORS) || (told != null && told.tells())) {
                telling.add(end);
            }
        }
        long missedByTelling =
                missed.stream()
                        .filter(pair ->
                                telling.contains(pair.low()) && telling.contains(pair.high()))
                        .count();
        var tunnels =
                new TunnelCount(
                        pairs(ends.size()),
                        pairs(telling.size()) - Math.toIntExact(missedByTelling));

        var strangers = new TreeSet<>(members);
        strangers.removeAll(asked.nodes().keySet());
        if (!strangers.isEmpty()) {
            return notJoined(strangers, tunnels);
        }
        if (!missed.isEmpty()) {
            return new StatusCondition(
                    Truth.FALSE,
                    "TunnelsDegraded",
                    "no connectivity between %s; run 'selvedge doctor' for details"
                            .formatted(some(missed)),
                    tunnels);
        }
        var known = asked.communities().getOrDefault(wanted.name(), Set.of());
        if (!known.equals(members)) {
            return new StatusCondition(
                    Truth.UNKNOWN,
                    "NotPropagated",
                    "the Community has not been propagated to the nodes yet",
                    new TunnelCount(tunnels.planned(), 0));
        }
        var untold = new TreeSet<>(ends);
        untold.removeAll(telling);
        return untold.isEmpty() ? allCarry(tunnels) : untold(untold, tunnels);
    }

    private static int pairs(int ends) {
        return ends * (ends - 1) / 2;
    }

    private static StatusCondition allCarry(@Nullable TunnelCount tunnels) {
        return new StatusCondition(Truth.TRUE, "TunnelsHealthy", "all tunnels are healthy", tunnels);
    }

    private static StatusCondition notJoined(
            Collection<String> nodes, @Nullable TunnelCount tunnels) {
        return new StatusCondition(
                Truth.FALSE,
                "NotJoined",
                "no host has joined as %s; run 'selvedge invite' to invite one".formatted(some(nodes)),
                tunnels);
    }

    private static StatusCondition untold(Collection<String> nodes, @Nullable TunnelCount tunnels) {
        return new StatusCondition(
                Truth.UNKNOWN,
                "NodeUnresponsive",
                ("no current health report from %s: the node is offline, overloaded" + " or disconnected, or has not received the latest change yet")
                        .formatted(some(nodes)),
                tunnels);
    }

    private static String some(Collection<?> names) {
        var first =
                names.stream()
                        .limit(NAMED)
                        .map(Objects::toString)
                        .collect(Collectors.joining(", "));
        return names.size() <= NAMED
                ? first
                : first + " and %d more".formatted(names.size() - NAMED);
    }

    /**
     * Returns the pairs of cloud node and edge that cannot communicate because one of them cannot reach a connector. A member whose pods use another CNI has no tunnels to edges and reaches them through the connector.
     */
    private static List<Pair> missedBehindConnector(
            Set<String> ends, Intent intent, NodePollResult asked) {
        var cloud = intent.fabric().cloud();
        if (cloud == null || cloud.cni() == Cni.SELVEDGE) {
            return List.of();
        }
        Predicate<String> isCut =
                end ->
                        Stream.ofNullable(asked.nodes().get(end))
                                .anyMatch(told ->
                                        !Collections.disjoint(
                                                told.silent(),
                                                intent.fabric().connectors().keySet()));
        var members =
                ends.stream().flatMap(end -> Stream.ofNullable(intent.nodes().get(end))).toList();
        return members.stream()
                .filter(node -> !node.roles().contains(Role.EDGE))
                .flatMap(node ->
                        members.stream()
                                .filter(edge ->
                                        edge.roles().contains(Role.EDGE)
                                                && (isCut.test(node.name())
                                                        || isCut.test(edge.name())))
                                .map(edge -> Pair.of(node.name(), edge.name())))
                .toList();
    }
}
