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
 * @param nodes the report of every node that has joined, by node name
 * @param communities the members of each Community, according to the node that ran the poll
 */
public record NodePollResult(SortedMap<String, Told> nodes, Map<String, Set<String>> communities) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int OK = 200;

    public NodePollResult {
        nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
        communities = Map.copyOf(communities);
    }

    /**
     * The health that one node reports about itself.
     * @param answers whether the node responded
     * @param current whether the node has applied the current desired state
     * @param healthy the number of healthy tunnels
     * @param unreachable the peers that the node cannot reach
     * @param whole whether the list of unreachable peers is complete
     */
    public record Told(
            boolean answers, boolean current, int carrying, Set<String> silent, boolean whole) {
        /**
         * Returns whether the report is conclusive, so that every tunnel not listed as unreachable is healthy.
         */
        boolean tells() {
            return answers && current && whole;
        }

        private static Told of(JsonNode node) {
            var silent = texts(node.path("unresponsive"));
            int carrying = node.path("healthy").intValue();
            return new Told(
                    node.path("problem").isNull(),
                    node.path("current").booleanValue(),
                    carrying,
                    silent,
                    carrying + silent.size() == node.path("tunnels").intValue());
        }
    }

    /**
     * Parses an API response in the format of {@code checks.schema.json}. Returns empty if the nodes could not be polled.
     */
    public static Optional<NodePollResult> parse(String line) {
        try {
            var answer = JSON.readTree(line);
            if (answer.path("status").intValue() != OK) {
                return Optional.empty();
            }
            var nodes = new TreeMap<String, Told>();
            answer.at("/body/nodes")
                    .forEach(node -> nodes.put(node.path("node").textValue(), Told.of(node)));
            var communities = new HashMap<String, Set<String>>();
            answer.at("/body/communities")
                    .properties()
                    .forEach(each -> communities.put(each.getKey(), texts(each.getValue())));
            return Optional.of(new NodePollResult(nodes, communities));
        } catch (JsonProcessingException senseless) {
            throw new IllegalArgumentException("the response to the node health poll is not valid JSON", senseless);
        }
    }

    private static Set<String> texts(JsonNode array) {
        var texts = new TreeSet<String>();
        array.forEach(text -> texts.add(text.textValue()));
        return texts;
    }
}
