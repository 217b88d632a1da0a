// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static io.selvedge.kube.client.KubeApiClient.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;

/** Evaluates whether a DaemonSet runs on a Node, and builds the patch that excludes the edges. */
record DaemonSetPlacement(JsonNode daemonSet) {
  private static final String POD = "/spec/template/spec";
  private static final String REQUIRED =
      POD + "/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution";

  /** Returns whether the DaemonSet runs on a Node once that Node has the edge label. */
  boolean runsOnEdge(JsonNode node) {
    var labels = JSON.createObjectNode().put(NodeManifestParser.EDGE, "");
    KubeObjects.labels(node).forEachEntry(labels::set);
    var fields = JSON.createObjectNode().put("metadata.name", KubeObjects.name(node));
    var terms = daemonSet.at(REQUIRED + "/nodeSelectorTerms");
    return daemonSet
            .at(POD + "/nodeSelector")
            .propertyStream()
            .allMatch(each -> each.getValue().equals(labels.path(each.getKey())))
        && (terms.isEmpty()
            || terms
                .valueStream()
                .anyMatch(term ->
                    matches(term.path("matchExpressions"), labels)
                        && matches(term.path("matchFields"), fields)))
        && node.at("/spec/taints").valueStream().allMatch(this::tolerates);
  }

  private static boolean matches(JsonNode requirements, JsonNode labels) {
    return requirements
        .valueStream()
        .allMatch(each -> {
          var label = labels.path(each.path("key").asText());
          boolean listed = each.path("values").valueStream().anyMatch(label::equals);
          return switch (each.path("operator").asText()) {
            case "In" -> listed;
            case "NotIn" -> !listed;
            case "DoesNotExist" -> label.isMissingNode();
            default -> !label.isMissingNode();
          };
        });
  }

  /** The taints under {@code node.kubernetes.io} describe temporary states, and are ignored. */
  private boolean tolerates(JsonNode taint) {
    var key = taint.path("key").asText();
    var effect = taint.path("effect").asText();
    return key.startsWith("node.kubernetes.io/")
        || effect.equals("PreferNoSchedule")
        || daemonSet
            .at(POD + "/tolerations")
            .valueStream()
            .anyMatch(each ->
                each.path("key").asText(key).equals(key)
                    && each.path("effect").asText(effect).equals(effect)
                    && (each.path("operator").asText().equals("Exists")
                        || each.path("value").asText().equals(taint.path("value").asText())));
  }

  /** Returns a JSON merge patch that excludes the edges and retains the existing node affinity. */
  ObjectNode patch() {
    var patch = JSON.createObjectNode();
    var terms = patch.withObject(REQUIRED).putArray("nodeSelectorTerms");
    daemonSet
        .at(REQUIRED + "/nodeSelectorTerms")
        .forEach(term -> terms.add(term.<JsonNode>deepCopy()));
    if (terms.isEmpty()) {
      terms.addObject();
    }
    for (var term : terms) {
      term.withArrayProperty("matchExpressions")
          .addObject()
          .put("key", NodeManifestParser.EDGE)
          .put("operator", "DoesNotExist");
    }
    return patch;
  }

  /** Returns whether an operator owns the DaemonSet, and would therefore revert a patch. */
  boolean isOwnedByCalicoOperator() {
    return daemonSet.at("/metadata/ownerReferences/0/kind").asText().equals("Installation");
  }

  String patchCommand() {
    if (isOwnedByCalicoOperator()) {
      var patch = JSON.createObjectNode();
      patch.withObject("/spec/calicoNodeDaemonSet").setAll(patch());
      return "kubectl patch installation.operator.tigera.io %s --type=merge -p '%s'"
          .formatted(daemonSet.at("/metadata/ownerReferences/0/name").asText(), patch);
    }
    return "kubectl -n %s patch daemonset %s --type=merge -p '%s'"
        .formatted(KubeObjects.namespace(daemonSet), KubeObjects.name(daemonSet), patch());
  }
}
