// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.List;
import java.util.stream.Collectors;

/** The manifests of one Service in the namespace {@code default} that a lab cluster exports. */
public record ServiceExportManifests(String name) {
  /** Returns the name at which all clusters reach the Service. */
  public String dnsName() {
    return name + ".default.svc.clusterset.local";
  }

  /**
   * Returns the Service and its EndpointSlice. Port 80 leads to the TCP server of lab pods.
   *
   * @param node the node on which all endpoints run
   */
  public String service(String node, List<String> addresses) {
    return """
    ---
    { apiVersion: v1, kind: Service, metadata: { name: %1$s }, spec: { ports: [{ name: web, port: 80, targetPort: 8080 }] } }
    ---
    { apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: { name: %1$s, labels: { kubernetes.io/service-name: %1$s } },
      addressType: IPv4, ports: [{ name: web, port: 8080 }], endpoints: %2$s }
    """
        .formatted(name, endpoints(node, addresses));
  }

  /** Returns the ServiceExport. */
  public String export() {
    return "---\n{ apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceExport, metadata: { name: %s } }\n"
        .formatted(name);
  }

  /** Returns the field {@code endpoints} of an EndpointSlice as JSON. */
  public static String endpoints(String node, List<String> addresses) {
    return addresses.stream()
        .map(each -> "{\"addresses\":[\"%s\"],\"nodeName\":\"%s\"}".formatted(each, node))
        .collect(Collectors.joining(",", "[", "]"));
  }
}
