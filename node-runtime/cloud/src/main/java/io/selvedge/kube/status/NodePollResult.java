// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The health reports collected in one poll of all nodes.
 *
 * @param nodes the report of every node that has joined, by node name
 * @param communities the members of each Community, according to the node that ran the poll
 */
public record NodePollResult(
        SortedMap<String, NodeReport> nodes, Map<String, Set<String>> communities) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int OK = 200;

    public NodePollResult {
        nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
        communities = Map.copyOf(communities);
    }

    /**
     * The health that one node reports about itself.
     *
     * @param responded whether the node responded
     * @param upToDate whether the node has applied the current desired state
     * @param healthy the number of healthy tunnels
     * @param unreachable the peers that the node cannot reach
     * @param complete whether the list of unreachable peers is complete
     * @param reason the kind of problem, as in {@code checks.schema.json}
     * @param cause the problem that is attributed to the node itself; empty if there is none
     */
    public record NodeReport(
            boolean responded,
            boolean upToDate,
            int healthy,
            Set<String> unreachable,
            boolean complete,
            String reason,
            String cause) {
        /** Creates the report of a node to which no problem is attributed. */
        public NodeReport(
                boolean responded,
                boolean upToDate,
                int healthy,
                Set<String> unreachable,
                boolean complete) {
            this(responded, upToDate, healthy, unreachable, complete, "none", "");
        }

        /** Returns whether the node itself is broken, and not merely affected by a peer. */
        boolean isCulprit() {
            return !cause.isEmpty() && !reason.equals("starting");
        }

        /**
         * Returns whether the report is conclusive, so that every tunnel not listed as unreachable
         * is healthy.
         */
        boolean isConclusive() {
            return responded && upToDate && complete && !reason.equals("starting");
        }

        private static NodeReport of(JsonNode node) {
            var unreachable = texts(node.path("unresponsive"));
            int healthy = node.path("healthy").intValue();
            return new NodeReport(
                    node.path("problem").isNull(),
                    node.path("current").booleanValue(),
                    healthy,
                    unreachable,
                    healthy + unreachable.size() == node.path("tunnels").intValue(),
                    node.path("reason").asText(""),
                    node.path("cause").asText(""));
        }
    }

    /**
     * Parses an API response in the format of {@code checks.schema.json}. Returns empty if the
     * nodes could not be polled.
     */
    public static Optional<NodePollResult> parse(String line) {
        try {
            var response = JSON.readTree(line);
            if (response.path("status").intValue() != OK) {
                return Optional.empty();
            }
            var nodes = new TreeMap<String, NodeReport>();
            response.at("/body/nodes")
                    .forEach(node -> nodes.put(node.path("node").textValue(), NodeReport.of(node)));
            var communities = new HashMap<String, Set<String>>();
            response.at("/body/communities")
                    .properties()
                    .forEach(each -> communities.put(each.getKey(), texts(each.getValue())));
            return Optional.of(new NodePollResult(nodes, communities));
        } catch (JsonProcessingException malformed) {
            throw new IllegalArgumentException(
                    "the response to the node health poll is not valid JSON", malformed);
        }
    }

    private static Set<String> texts(JsonNode array) {
        var texts = new TreeSet<String>();
        array.forEach(text -> texts.add(text.textValue()));
        return texts;
    }
}
