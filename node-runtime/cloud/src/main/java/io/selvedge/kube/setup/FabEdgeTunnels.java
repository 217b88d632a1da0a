// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import java.io.IOException;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * The {@code tunnels.yaml} configuration that FabEdge generates for one of its agents or for its
 * connector.
 *
 * @param name the name of the Node, or {@code connector} for the connector
 */
record FabEdgeTunnels(String name, JsonNode config) {
  static final String CONNECTOR = "connector";
  private static final String AGENT_CONFIG_PREFIX = "fabedge-agent-config-";

  /**
   * Parses the tunnel configuration in a ConfigMap. Returns null if the ConfigMap is not a FabEdge
   * tunnel configuration.
   */
  static @Nullable FabEdgeTunnels fromConfigMap(JsonNode configMap) throws IOException {
    var map = KubeObjects.name(configMap);
    var text = configMap.path("data").path("tunnels.yaml");
    if (!text.isTextual()
        || !(map.startsWith(AGENT_CONFIG_PREFIX) || map.equals("connector-config"))) {
      return null;
    }
    try {
      return new FabEdgeTunnels(
          map.startsWith(AGENT_CONFIG_PREFIX)
              ? map.substring(AGENT_CONFIG_PREFIX.length())
              : CONNECTOR,
          KubeApiClient.JSON.valueToTree(
              new Load(LoadSettings.builder().build()).loadFromString(text.asText())));
    } catch (YamlEngineException | IllegalArgumentException damaged) {
      throw new IOException(
          ("failed to parse tunnels.yaml in ConfigMap %s: it is not in" + " FabEdge's format")
              .formatted(map),
          damaged);
    }
  }

  /** Returns the names of the peers, in the form {@code cluster.node}. */
  SortedSet<String> peers() {
    var peers = new TreeSet<String>();
    config.path("peers").forEach(peer -> peers.add(peer.path("name").asText()));
    return peers;
  }

  SortedSet<String> texts(String field) {
    return new TreeSet<>(KubeObjects.texts(config.path(field)));
  }
}
