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
 * What nodes told at one moment, when all were asked.
 *
 * @param nodes all that have joined, by name
 * @param communities who belongs to each Community, as the node believes that asked
 */
public record NodePollResult(SortedMap<String, Told> nodes, Map<String, Set<String>> communities) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int OK = 200;

    public NodePollResult {
        nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
        communities = Map.copyOf(communities);
    }

    /**
     * A node's own word.
     *
     * @param answers whether it told anything
     * @param current whether it does what it is wanted to do by now
     * @param carrying tunnels that packets pass
     * @param silent the peers that they do not pass to
     * @param whole whether these are all
     */
    public record Told(
            boolean answers, boolean current, int carrying, Set<String> silent, boolean whole) {
        /** Whether a tunnel carries unless it is named. */
        boolean tells() {
            return answers && current && whole;
        }

        private static Told of(JsonNode node) {
            var silent = texts(node.path("silent"));
            int carrying = node.path("carrying").intValue();
            return new Told(
                    node.path("problem").isNull(),
                    node.path("current").booleanValue(),
                    carrying,
                    silent,
                    carrying + silent.size() == node.path("tunnels").intValue());
        }
    }

    /** Reads an answer of {@code checks.schema.json}; empty when nobody could be asked. */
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
            throw new IllegalArgumentException("this is no answer about nodes", senseless);
        }
    }

    private static Set<String> texts(JsonNode array) {
        var texts = new TreeSet<String>();
        array.forEach(text -> texts.add(text.textValue()));
        return texts;
    }
}
