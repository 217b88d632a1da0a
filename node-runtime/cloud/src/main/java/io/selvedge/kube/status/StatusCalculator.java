// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.intent.ManifestError;
import io.selvedge.kube.status.NodePollResult.NodeReport;
import io.selvedge.kube.status.StatusCondition.Status;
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
 * Computes the status conditions of Kubernetes objects from the intent and the nodes' health
 * reports, without side effects.
 *
 * <p>A node without a conclusive report has an unknown status. So do its tunnels, unless a peer
 * reports them as down.
 *
 * @param locations the locations of all existing objects, such as {@code nodes/edge1}
 * @param poll the nodes' health reports; null if the nodes could not be polled
 */
record StatusCalculator(
        ClusterIntent desired, Set<String> locations, @Nullable NodePollResult poll) {
    private static final int MAX_LISTED_NAMES = 5;

    /**
     * The maximum length of a message. It is below the limit for conditions, so that the message
     * also fits in an Event.
     */
    private static final int LENGTH_MAX = 1_000;

    /**
     * The name that represents all connectors of a Community when its tunnels are counted.
     * Connectors are treated as one member, because each node needs only one tunnel to the group.
     */
    private static final String CONNECTORS = "the connectors";

    private static final StatusCondition NOT_POLLED =
            new StatusCondition(
                    Status.UNKNOWN,
                    "NotPolled",
                    "the nodes cannot be polled for their health at the moment");

    /** Two endpoints that should be able to reach each other, ordered by name. */
    private record EndpointPair(String low, String high) implements Comparable<EndpointPair> {
        static EndpointPair of(String one, String other) {
            return one.compareTo(other) < 0
                    ? new EndpointPair(one, other)
                    : new EndpointPair(other, one);
        }

        @Override
        public int compareTo(EndpointPair other) {
            int byLow = low.compareTo(other.low);
            return byLow != 0 ? byLow : high.compareTo(other.high);
        }

        @Override
        public String toString() {
            return low + " and " + high;
        }
    }

    /**
     * Returns the conditions of an object. Returns none if the intent does not reflect the object's
     * current content yet, or if Selvedge writes no status for its kind.
     */
    SortedMap<ConditionType, StatusCondition> of(ObservedKubeObject object) {
        var conditions = new TreeMap<ConditionType, StatusCondition>();
        if (!desired.reflects(object)) {
            return conditions;
        }
        switch (object.kind()) {
            case FABRIC -> {
                conditions.put(ConditionType.ACCEPTED, accepted(object, true));
                conditions.put(ConditionType.READY, poll == null ? NOT_POLLED : fabric(poll));
            }
            case COMMUNITY -> {
                conditions.put(ConditionType.ACCEPTED, accepted(object, false));
                conditions.put(ConditionType.READY, community(object.name()));
            }
            case NODE -> {
                // Set the Accepted condition on a Node only while it has an error, because other
                // tools treat extra Node conditions as problems.
                var accepted = accepted(object, false);
                if (accepted.status() != Status.TRUE) {
                    conditions.put(ConditionType.ACCEPTED, accepted);
                }
                conditions.put(
                        ConditionType.READY, poll == null ? NOT_POLLED : node(object.name(), poll));
            }
            case CLUSTER -> conditions.put(ConditionType.ACCEPTED, accepted(object, false));
            case SERVICE, ENDPOINTS, SERVICE_CIDR, POOL, BLOCK -> {}
        }
        return conditions;
    }

    /**
     * Computes the Accepted condition of an object.
     *
     * @param includeUnowned whether to also include errors that belong to no existing object
     */
    private StatusCondition accepted(ObservedKubeObject object, boolean includeUnowned) {
        var errors =
                desired.errors().stream()
                        .filter(error ->
                                error.file().equals(object.location())
                                        || (includeUnowned && !locations.contains(error.file())))
                        .toList();
        return errors.isEmpty()
                ? new StatusCondition(Status.TRUE, "Accepted", "the spec is valid and in effect")
                : new StatusCondition(
                        Status.FALSE,
                        "Rejected",
                        truncate(
                                errors.stream()
                                        .map(error -> message(error, object.location()))
                                        .collect(Collectors.joining("\n"))));
    }

    private static String message(ManifestError error, String location) {
        var text = error.toString();
        return error.file().equals(location)
                ? text.substring(location.length() + ": ".length())
                : text;
    }

    private static String truncate(String text) {
        return text.length() <= LENGTH_MAX ? text : text.substring(0, LENGTH_MAX - 3) + "...";
    }

    private static StatusCondition fabric(NodePollResult poll) {
        var unreachable = new TreeSet<String>();
        poll.nodes().values().forEach(node -> unreachable.addAll(node.unreachable()));
        var inconclusive =
                poll.nodes().entrySet().stream()
                        .filter(node -> !node.getValue().isConclusive())
                        .map(node -> node.getKey())
                        .toList();
        return !unreachable.isEmpty()
                ? new StatusCondition(
                        Status.FALSE,
                        "TunnelsDegraded",
                        "some nodes cannot reach %s; run 'selvedge doctor' for details"
                                .formatted(abbreviate(unreachable)))
                : inconclusive.isEmpty() ? allHealthy(null) : inconclusive(inconclusive, null);
    }

    private static StatusCondition node(String name, NodePollResult poll) {
        var report = poll.nodes().get(name);
        if (report == null) {
            return notJoined(List.of(name), null);
        }
        // Ignore peers that did not respond to the poll. They are offline, so failing to reach them
        // is not a problem of this node.
        var unreachable =
                report.unreachable().stream()
                        .filter(peer -> responded(poll.nodes().get(peer)))
                        .toList();
        if (!unreachable.isEmpty()) {
            return new StatusCondition(
                    Status.FALSE,
                    "TunnelsDegraded",
                    "the node cannot reach %s; run 'selvedge why-not %s %s' for details"
                            .formatted(abbreviate(unreachable), name, unreachable.getFirst()));
        }
        if (!report.isConclusive()) {
            return inconclusive(List.of(name), null);
        }
        return report.healthy() == 0 && !report.unreachable().isEmpty()
                ? new StatusCondition(Status.FALSE, "TunnelsDown", "the node cannot reach any peer")
                : allHealthy(null);
    }

    private static boolean responded(@Nullable NodeReport node) {
        return node != null && node.responded();
    }

    private StatusCondition community(String name) {
        var intent = desired.intent();
        var community = intent == null ? null : intent.communities().get(name);
        if (poll == null) {
            return NOT_POLLED;
        }
        return intent == null || community == null
                ? new StatusCondition(
                        Status.FALSE,
                        "NotAccepted",
                        "the Community was not accepted and has no effect")
                : community(community, intent, poll);
    }

    private static StatusCondition community(
            CommunityIntent desired, Intent intent, NodePollResult poll) {
        var members = new TreeSet<String>();
        desired.members().forEach(each -> members.add(each.substring(each.indexOf('.') + 1)));
        var connectors = intent.fabric().connectors().keySet();
        var endpoints = new TreeSet<String>();
        members.forEach(each -> endpoints.add(connectors.contains(each) ? CONNECTORS : each));
        if (endpoints.size() < 2) {
            return new StatusCondition(
                    Status.FALSE,
                    "NoTunnels",
                    "no tunnels are needed: the Community has fewer than two members",
                    new TunnelCount(0, 0));
        }

        var unreachable = new TreeSet<EndpointPair>();
        poll.nodes()
                .forEach((node, report) -> {
                    var endpoint = connectors.contains(node) ? CONNECTORS : node;
                    for (var peer :
                            endpoints.contains(endpoint)
                                    ? report.unreachable()
                                    : Set.<String>of()) {
                        var other = connectors.contains(peer) ? CONNECTORS : peer;
                        if (endpoints.contains(other) && !other.equals(endpoint)) {
                            unreachable.add(EndpointPair.of(endpoint, other));
                        }
                    }
                });
        unreachable.addAll(unreachableViaConnector(endpoints, intent, poll));
        var reporting = new TreeSet<String>();
        for (var endpoint : endpoints) {
            var report = poll.nodes().get(endpoint);
            if (endpoint.equals(CONNECTORS) || (report != null && report.isConclusive())) {
                reporting.add(endpoint);
            }
        }
        long reportedDown =
                unreachable.stream()
                        .filter(pair ->
                                reporting.contains(pair.low()) && reporting.contains(pair.high()))
                        .count();
        var tunnels =
                new TunnelCount(
                        pairs(endpoints.size()),
                        pairs(reporting.size()) - Math.toIntExact(reportedDown));

        var missingMembers = new TreeSet<>(members);
        missingMembers.removeAll(poll.nodes().keySet());
        if (!missingMembers.isEmpty()) {
            return notJoined(missingMembers, tunnels);
        }
        if (!unreachable.isEmpty()) {
            return new StatusCondition(
                    Status.FALSE,
                    "TunnelsDegraded",
                    "no connectivity between %s; run 'selvedge doctor' for details"
                            .formatted(abbreviate(unreachable)),
                    tunnels);
        }
        var known = poll.communities().getOrDefault(desired.name(), Set.of());
        if (!known.equals(members)) {
            return new StatusCondition(
                    Status.UNKNOWN,
                    "NotPropagated",
                    "the Community has not been propagated to the nodes yet",
                    new TunnelCount(tunnels.planned(), 0));
        }
        var inconclusive = new TreeSet<>(endpoints);
        inconclusive.removeAll(reporting);
        return inconclusive.isEmpty() ? allHealthy(tunnels) : inconclusive(inconclusive, tunnels);
    }

    private static int pairs(int endpoints) {
        return endpoints * (endpoints - 1) / 2;
    }

    private static StatusCondition allHealthy(@Nullable TunnelCount tunnels) {
        return new StatusCondition(
                Status.TRUE, "TunnelsHealthy", "all tunnels are healthy", tunnels);
    }

    private static StatusCondition notJoined(
            Collection<String> nodes, @Nullable TunnelCount tunnels) {
        return new StatusCondition(
                Status.FALSE,
                "NotJoined",
                "no host has joined as %s; run 'selvedge doctor' to see the next step"
                        .formatted(abbreviate(nodes)),
                tunnels);
    }

    private static StatusCondition inconclusive(
            Collection<String> nodes, @Nullable TunnelCount tunnels) {
        return new StatusCondition(
                Status.UNKNOWN,
                "NodeUnresponsive",
                ("no current health report from %s: the node is offline, overloaded"
                                + " or disconnected, or has not received the latest change yet")
                        .formatted(abbreviate(nodes)),
                tunnels);
    }

    private static String abbreviate(Collection<?> names) {
        var first =
                names.stream()
                        .limit(MAX_LISTED_NAMES)
                        .map(Objects::toString)
                        .collect(Collectors.joining(", "));
        return names.size() <= MAX_LISTED_NAMES
                ? first
                : first + " and %d more".formatted(names.size() - MAX_LISTED_NAMES);
    }

    /**
     * Returns the pairs of cloud node and edge that cannot communicate because one of the two
     * cannot reach a connector. This applies if the cloud uses Flannel or Calico: cloud nodes then
     * have no tunnels to edges, and their traffic passes through the connector.
     */
    private static List<EndpointPair> unreachableViaConnector(
            Set<String> endpoints, Intent intent, NodePollResult poll) {
        var cloud = intent.fabric().cloud();
        if (cloud == null || cloud.cni() == Cni.SELVEDGE) {
            return List.of();
        }
        Predicate<String> lostConnector =
                endpoint ->
                        Stream.ofNullable(poll.nodes().get(endpoint))
                                .anyMatch(report ->
                                        !Collections.disjoint(
                                                report.unreachable(),
                                                intent.fabric().connectors().keySet()));
        var members =
                endpoints.stream()
                        .flatMap(endpoint -> Stream.ofNullable(intent.nodes().get(endpoint)))
                        .toList();
        return members.stream()
                .filter(node -> !node.roles().contains(Role.EDGE))
                .flatMap(node ->
                        members.stream()
                                .filter(edge ->
                                        edge.roles().contains(Role.EDGE)
                                                && (lostConnector.test(node.name())
                                                        || lostConnector.test(edge.name())))
                                .map(edge -> EndpointPair.of(node.name(), edge.name())))
                .toList();
    }
}
