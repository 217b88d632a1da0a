// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.model.Cidr;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Creates Kubernetes objects as JSON, and reads their common fields. A missing text is empty. */
public final class KubeObjects {
  private KubeObjects() {}

  /** Creates an object with the name {@code NAME} or {@code NAMESPACE/NAME}. */
  public static ObjectNode create(String apiVersion, String kind, String name) {
    var object =
        JsonNodeFactory.instance.objectNode().put("apiVersion", apiVersion).put("kind", kind);
    int slash = name.indexOf('/');
    var metadata = object.putObject("metadata").put("name", name.substring(slash + 1));
    if (slash > 0) {
      metadata.put("namespace", name.substring(0, slash));
    }
    return object;
  }

  public static ObjectNode create(WatchedKubernetesKind kind, String name) {
    return create(kind.apiVersion(), kind.kindName(), name);
  }

  public static String kind(JsonNode object) {
    return object.path("kind").asText();
  }

  public static String name(JsonNode object) {
    return object.at("/metadata/name").asText();
  }

  public static String namespace(JsonNode object) {
    return object.at("/metadata/namespace").asText();
  }

  public static JsonNode labels(JsonNode object) {
    return object.at("/metadata/labels");
  }

  public static String label(JsonNode object, String key) {
    return labels(object).path(key).asText();
  }

  public static String annotation(JsonNode object, String key) {
    return object.at("/metadata/annotations").path(key).asText();
  }

  public static boolean isTerminating(JsonNode object) {
    return object.path("metadata").hasNonNull("deletionTimestamp");
  }

  /** Returns the status condition of the given type, or a missing node. */
  public static JsonNode condition(JsonNode object, String type) {
    for (var each : object.at("/status/conditions")) {
      if (each.path("type").asText().equals(type)) {
        return each;
      }
    }
    return MissingNode.getInstance();
  }

  public static boolean isTrue(JsonNode object, String conditionType) {
    return condition(object, conditionType).path("status").asText().equals("True");
  }

  /** Returns the names of the Nodes on which the chart runs a Fabric's authority, first to last. */
  public static List<String> authorityNodes(JsonNode fabric) {
    var first = annotation(fabric, "selvedge.io/authority-node");
    var all =
        (first.isEmpty() ? fabric.at("/spec/connectors/0/node").asText() : first)
            + ","
            + annotation(fabric, "selvedge.io/more-authority-nodes");
    return List.of(all.split(",", 0));
  }

  /** Parses CIDRs and omits invalid entries, which the chart or the API server reports. */
  public static List<Cidr> cidrs(Collection<String> texts) {
    var cidrs = new ArrayList<Cidr>();
    for (var text : texts) {
      try {
        cidrs.add(Cidr.parse(text));
      } catch (IllegalArgumentException _) {
        // An invalid entry overlaps nothing.
      }
    }
    return cidrs;
  }

  public static boolean isControlPlane(JsonNode node) {
    return labels(node).has("node-role.kubernetes.io/control-plane")
        || labels(node).has("node-role.kubernetes.io/master");
  }

  /** Returns the items of an array of strings. */
  public static List<String> texts(JsonNode array) {
    return array.valueStream().map(JsonNode::asText).toList();
  }
}
