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
 * What is true of the objects of a cluster, by what is wanted and what nodes told. A node that
 * tells nothing is unknown, and so is each tunnel of its that nobody misses. Pure.
 *
 * @param places of all objects that there are
 * @param asked null when nobody could be asked
 */
record StatusCalculator(ClusterIntent wanted, Set<String> places, @Nullable NodePollResult asked) {
    private static final int NAMED = 5;

    /** Less than a status may have, so that Events have it too. */
    private static final int LENGTH_MAX = 1_000;

    /** Of a Community's connectors: each node has one tunnel to all of them. */
    private static final String CONNECTORS = "the connectors";

    private static final StatusCondition NOBODY_ASKED =
            new StatusCondition(Truth.UNKNOWN, "NotAsked", "no node can be asked now");

    /** Two that packets should pass between, in order of names. */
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

    /** Nothing for what is yet to be read, or none of ours. */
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
                // Others take any condition of a Node for trouble: it has this one while there is.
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
     * Whether all counts that an object says.
     *
     * @param all whether it also answers for what is wrong with objects that are not there
     */
    private StatusCondition accepted(ObservedObject object, boolean all) {
        var wrong =
                wanted.errors().stream()
                        .filter(error ->
                                error.file().equals(object.place())
                                        || (all && !places.contains(error.file())))
                        .toList();
        return wrong.isEmpty()
                ? new StatusCondition(Truth.TRUE, "Accepted", "all that it says counts")
                : new StatusCondition(
                        Truth.FALSE,
                        "Refused",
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
                        "NotAllCarry",
                        "packets do not pass to %s from everywhere; 'selvedge doctor' tells why"
                                .formatted(some(missed)))
                : untold.isEmpty() ? allCarry(null) : untold(untold, null);
    }

    private static StatusCondition node(String name, NodePollResult asked) {
        var told = asked.nodes().get(name);
        if (told == null) {
            return notJoined(List.of(name), null);
        }
        // What is off is no fault of those that miss it.
        var missed =
                told.silent().stream().filter(peer -> answers(asked.nodes().get(peer))).toList();
        if (!missed.isEmpty()) {
            return new StatusCondition(
                    Truth.FALSE,
                    "NotAllCarry",
                    "packets do not pass to %s; 'selvedge why-not %s %s' tells why"
                            .formatted(some(missed), name, missed.getFirst()));
        }
        if (!told.tells()) {
            return untold(List.of(name), null);
        }
        return told.carrying() == 0 && !told.silent().isEmpty()
                ? new StatusCondition(Truth.FALSE, "NoneCarries", "packets pass to nobody")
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
                ? new StatusCondition(Truth.FALSE, "NotAccepted", "nothing is done for it")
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
                    "there is nobody to talk to: it has less than two members",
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
                    "NotAllCarry",
                    "packets do not pass between %s; 'selvedge doctor' tells why"
                            .formatted(some(missed)),
                    tunnels);
        }
        var known = asked.communities().getOrDefault(wanted.name(), Set.of());
        if (!known.equals(members)) {
            return new StatusCondition(
                    Truth.UNKNOWN,
                    "NotTold",
                    "nodes have yet to hear of it",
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
        return new StatusCondition(Truth.TRUE, "AllCarry", "packets pass as they should", tunnels);
    }

    private static StatusCondition notJoined(
            Collection<String> nodes, @Nullable TunnelCount tunnels) {
        return new StatusCondition(
                Truth.FALSE,
                "NotJoined",
                "no machine has joined as %s; 'selvedge invite' lets one".formatted(some(nodes)),
                tunnels);
    }

    private static StatusCondition untold(Collection<String> nodes, @Nullable TunnelCount tunnels) {
        return new StatusCondition(
                Truth.UNKNOWN,
                "Silent",
                "nothing is known of %s: off, busy, cut off, or yet to hear of the latest change"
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
     * A member whose pods are another CNI's reaches edges by the connector, and has no tunnel to
     * them.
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
