// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.manifest.ManifestReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Checks that every field in the spec of every CRD is either implemented or reported. A field is
 * implemented if removing it from a sample changes the declaration or the operator's pods. It is
 * reported if the sample gets an error for the field, for its parent or for the whole kind.
 */
class CrdFieldsTest {
  private static final String SAMPLE_SPECS =
      """
      Community:
        members: [beijing.edge1]
        keepConnected: true
        nodeSelector: { matchLabels: { tier: shop }, matchExpressions: [{ key: ring, operator: In, values: [a] }] }
      Community with splitBy: { splitBy: shop }
      Cluster: { cidrs: [10.245.0.0/16], exportNamespaces: [shop], translateCIDRs: true, token: secret, endpoints: [{ name: a }], endPoints: [{ name: a }] }
      GlobalService: {}
      Fabric:
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        fabricCIDR: 100.71.0.0/16
        podPools: [{ cidr: 10.244.128.0/17, maskSize: 24 }]
        connectorPort: 4501
        connectorTCPPort: 443
        connectorWorkers: true
        joinOnTCPPort: true
        requirePostQuantum: true
        cloudCNI: flannel
        networkPolicy: { enabled: false }
        zone: pudong
        region: east
        nodeCIDRs: { cloud: [10.0.0.0/24], edges: [192.168.0.0/16] }
        revokeAfterOffline: 30d
        remoteCIDRs: [11.0.0.0/8, 10.0.0.0/8]
        translationPool: [10.128.0.0/10]
        connectors: [{ node: cloud1, publicAddresses: [203.0.113.2], drain: true }]
        dns:
          stubDomains: { corp.example: [10.0.0.53] }
          upstreamServers: [10.0.0.54]
          redirectKubeDNS: false
        workloads:
          image: agent
          strongswanImage: strongswan
          imagePullSecrets: [registry]
          arguments: { log-level: "5" }
          nodeSettings: [{ nodeSelector: { node-role.kubernetes.io/edge: "" }, settings: { dns.ttl: 5s } }]
          authorityHash: abc
          edges: Pods
          metrics: true
          rollout: { maxUnavailable: 2, maxFailed: 1, canary: { ring: first }, canarySeconds: 1 }
          resources:
            edge: { requests: { cpu: 1 }, limits: { cpu: 2 } }
            cloudAgent: { requests: { cpu: 3 }, limits: { cpu: 4 } }
            connector: { requests: { cpu: 5 }, limits: { cpu: 6 } }
      """;

  /** The fields in the spec of a Cluster that a controller writes, and that configure nothing. */
  private static final Pattern CLUSTER_OUTPUT = Pattern.compile("/spec/(token|end[pP]oints/.*)");

  static List<Path> crds() throws IOException {
    try (var files = Files.list(Path.of("../../deploy/chart/crds"))) {
      return files.toList();
    }
  }

  @ParameterizedTest
  @MethodSource("crds")
  void everyFieldIsImplementedOrReported(Path file) throws IOException {
    var crd = yaml(Files.readString(file)).path("spec");
    var kind = crd.at("/names/kind").asText();
    for (var version : crd.path("versions")) {
      var sample = (ObjectNode) yaml("metadata: { name: beijing }");
      sample
          .put("apiVersion", crd.path("group").asText() + "/" + version.path("name").asText())
          .put("kind", kind)
          .set("spec", yaml(SAMPLE_SPECS).required(kind));
      var other = sample.deepCopy();
      yaml(SAMPLE_SPECS).properties().stream()
          .filter(each -> each.getKey().startsWith(kind + " with "))
          .forEach(each -> other.set("spec", each.getValue()));
      var fields = leaves("/spec", version.at("/schema/openAPIV3Schema/properties/spec"));

      assertThat(fields)
          .isNotEmpty()
          .filteredOn(field -> !kind.equals("Cluster") || !CLUSTER_OUTPUT.matcher(field).matches())
          .filteredOn(field ->
              !isReported(sample, field)
                  && !isImplemented(sample, field)
                  && !isImplemented(other, field))
          .as("fields of %s that are ignored without a warning, or lack a sample", kind)
          .isEmpty();
    }
  }

  /** Returns a JSON pointer for each field of a schema that has no fields of its own. */
  private static List<String> leaves(String pointer, JsonNode schema) {
    if (schema.path("items").has("properties")) {
      return leaves(pointer + "/0", schema.path("items"));
    }
    var leaves = new ArrayList<String>();
    for (var field : schema.path("properties").properties()) {
      leaves.addAll(leaves(pointer + "/" + field.getKey(), field.getValue()));
    }
    return leaves.isEmpty() ? List.of(pointer) : leaves;
  }

  private static boolean isReported(ObjectNode sample, String pointer) {
    return read(sample).rejections().stream()
        .map(rejection -> "/" + rejection.error().field().replace('.', '/') + "/")
        .anyMatch(field -> field.equals("/kind/") || (pointer + "/").startsWith(field));
  }

  private static boolean isImplemented(ObjectNode sample, String pointer) {
    var without = sample.deepCopy();
    int slash = pointer.lastIndexOf('/');
    if (without.at(pointer.substring(0, slash)) instanceof ObjectNode parent) {
      parent.remove(pointer.substring(slash + 1));
    }
    return !effect(without).equals(effect(sample));
  }

  private static List<Object> effect(ObjectNode manifest) {
    var workloads = new OperatorInputs.AgentPodSettings(manifest.at("/spec/workloads"), 0);
    return List.of(
        read(manifest).declarations().stream().map(DeclaredManifestObject::content).toList(),
        PodTemplates.agent(PodTemplates.EDGE, workloads),
        PodTemplates.agent("cloud-agent", workloads),
        PodTemplates.agent(PodTemplates.CONNECTOR, workloads),
        workloads.usesBarePods(),
        workloads.authorityHash(),
        workloads.rollout());
  }

  private static IntentSourceReadResult.Snapshot read(ObjectNode manifest) {
    return ManifestReader.read("objects/beijing", manifest.toString());
  }

  private static JsonNode yaml(String text) {
    return new ObjectMapper()
        .valueToTree(new Load(LoadSettings.builder().build()).loadFromString(text));
  }
}
