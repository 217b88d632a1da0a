// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject;
import java.util.Collection;
import java.util.stream.Collectors;

/** Small YAML manifests for tests. */
public final class SampleManifests {
  private SampleManifests() {}

  public static String fabric() {
    return """
    apiVersion: selvedge.io/v1alpha1
    kind: Fabric
    metadata: { name: beijing }
    spec:
      clusterCIDRs: [10.244.0.0/16]
      serviceCIDRs: [10.96.0.0/16]
      connectors: [{ node: node0, publicAddresses: [10.99.1.2] }]
    """;
  }

  /** Returns a Node manifest. Node 0 is the connector, and all other nodes are edges. */
  public static String node(int number) {
    return """
    apiVersion: v1
    kind: Node
    metadata:
      name: node%d
      labels: { node-role.kubernetes.io/%s: "" }
    spec: { podCIDRs: [10.244.%d.0/24] }
    """
        .formatted(number, number == 0 ? "connector" : "edge", number);
  }

  public static String fabricOf(int edges) {
    var all = new StringBuilder(fabric());
    for (int i = 0; i <= edges; i++) {
      all.append("---\n").append(node(i));
    }
    return all.toString();
  }

  /** Returns the manifests of a Service with one pod on node1. */
  public static String service(String pod) {
    return """
    apiVersion: v1
    kind: Service
    metadata: { name: till }
    spec: { clusterIP: 10.96.3.5, ports: [{ port: 80 }] }
    ---
    apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: { name: till-1, labels: { kubernetes.io/service-name: till } }
    addressType: IPv4
    ports: [{ name: "", port: 8080, protocol: TCP }]
    endpoints: [{ addresses: [10.244.1.7], nodeName: node1, targetRef: { kind: Pod, name: %s } }]
    """
        .formatted(pod);
  }

  /** Returns the stored manifests of some declarations as the text of one file. */
  static String storedText(Collection<DeclaredManifestObject> declarations) {
    return declarations.stream()
        .map(each -> "--- " + each.manifest().text() + "\n")
        .collect(Collectors.joining());
  }
}
