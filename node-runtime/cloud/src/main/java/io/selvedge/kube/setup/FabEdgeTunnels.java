// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.kube.client.ClusterClient;
import java.io.IOException;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * What FabEdge tells one of its agents, or its connector: a {@code tunnels.yaml}.
 *
 * @param name of the Node; {@code connector} for that
 */
record FabEdgeTunnels(String name, JsonNode said) {
    static final String CONNECTOR = "connector";
    private static final String OF_AGENT = "fabedge-agent-config-";

    /** Null for a ConfigMap that is none. */
    static @Nullable FabEdgeTunnels in(JsonNode configMap) throws IOException {
        var map = ClusterClient.name(configMap);
        var text = configMap.path("data").path("tunnels.yaml");
        if (!text.isTextual() || !(map.startsWith(OF_AGENT) || map.equals("connector-config"))) {
            return null;
        }
        try {
            return new FabEdgeTunnels(
                    map.startsWith(OF_AGENT) ? map.substring(OF_AGENT.length()) : CONNECTOR,
                    ClusterClient.JSON.valueToTree(
                            new Load(LoadSettings.builder().build())
                                    .loadFromString(text.asText())));
        } catch (YamlEngineException | IllegalArgumentException damaged) {
            throw new IOException(
                    "tunnels.yaml of the ConfigMap %s is not as FabEdge writes it".formatted(map),
                    damaged);
        }
    }

    /** As {@code cluster.node}. */
    SortedSet<String> peers() {
        var peers = new TreeSet<String>();
        said.path("peers").forEach(peer -> peers.add(peer.path("name").asText()));
        return peers;
    }

    SortedSet<String> texts(String field) {
        var texts = new TreeSet<String>();
        said.path(field).forEach(each -> texts.add(each.asText()));
        return texts;
    }
}
