// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.model.KubeletAddress;
import io.selvedge.kube.model.ManagedResourceKind;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.TreeMap;

/**
 * Removes the conditions and annotations that Selvedge wrote to Nodes. The patches name each field,
 * because an empty server-side apply would also remove neighboring fields that have no manager.
 */
public record NodeMetadataCleanup(KubeApiClient cluster) {
  private static final String CONDITION_PREFIX = "Selvedge";
  private static final long PAGE_SIZE = 100;

  /** Cleans all Nodes, and returns the number of Nodes that had fields to remove. */
  public int run() throws IOException {
    return clean(true);
  }

  /** Returns the number of Nodes that have fields to remove, and changes nothing. */
  public int count() throws IOException {
    return clean(false);
  }

  private int clean(boolean write) throws IOException {
    var patches = new TreeMap<String, ObjectNode>();
    var json = cluster.fabric8().getKubernetesSerialization();
    try {
      cluster.list(
          IntentObjectKind.NODE,
          PAGE_SIZE,
          node ->
              patches.put(
                  node.getMetadata().getName(), patchFor(json.convertValue(node, JsonNode.class))));
      patches.values().removeIf(ObjectNode::isEmpty);
      if (write) {
        patches.forEach(this::send);
      }
    } catch (KubernetesClientException failed) {
      throw new IOException(
          "failed to clean the Nodes: "
              + KubeApiConnectionConfig.describe(
                  failed, "use an account that may patch nodes/status"),
          failed);
    }
    return patches.size();
  }

  /** Returns a strategic merge patch. The pod CIDR annotation remains if a user has set it. */
  private static ObjectNode patchFor(JsonNode node) {
    var patch = KubeApiClient.JSON.createObjectNode();
    for (var condition : node.at("/status/conditions")) {
      var type = condition.path("type").asText();
      if (type.startsWith(CONDITION_PREFIX)) {
        patch.withArray("/status/conditions").addObject().put("type", type).put("$patch", "delete");
      }
    }
    for (var owned : node.at("/metadata/managedFields")) {
      if (owned.path("manager").asText().equals(ManagedResourceKind.MANAGER)
          && owned
              .at("/fieldsV1/f:metadata/f:annotations")
              .has("f:" + NodeManifestParser.SUBNETS)) {
        patch.withObject("/metadata/annotations").putNull(NodeManifestParser.SUBNETS);
        if (KubeletAddress.of(node).isTunneled()) {
          // The next installation may give this gateway address to another edge.
          patch
              .withArray("/status/addresses")
              .addObject()
              .put("type", "InternalIP")
              .put("$patch", "delete");
        }
      }
    }
    if (node.at("/metadata/annotations").has(NodeFacts.METRICS_ADDRESS)) {
      patch.withObject("/metadata/annotations").putNull(NodeFacts.METRICS_ADDRESS);
    }
    return patch;
  }

  private void send(String node, ObjectNode patch) {
    var object = KubeObjects.create(IntentObjectKind.NODE, node);
    try {
      var _ =
          cluster
              .resource(IntentObjectKind.NODE, object)
              .subresource("status")
              .patch(PatchContext.of(PatchType.STRATEGIC_MERGE), patch.toString());
    } catch (KubernetesClientException failed) {
      if (failed.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw failed;
      }
    }
  }
}
