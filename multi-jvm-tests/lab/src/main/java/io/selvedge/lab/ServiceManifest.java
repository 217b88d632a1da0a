// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Generates the manifest of a global Service backed by lab pods, together with the EndpointSlice
 * that a controller would create for the pods' current addresses. Both are in the pods' namespace.
 *
 * @param clusterIp the cluster IP, or {@code None} for a headless Service
 * @param annotations the annotations of the Service, as single-line YAML
 * @param spec additional spec fields, as single-line YAML
 */
public record ServiceManifest(
    String name, String clusterIp, String annotations, String spec, List<String> pods) {
  public String text(Lab lab) {
    var endpoints =
        lab.topology().pods().stream()
            .filter(pod -> pods.contains(pod.name()))
            .map(pod ->
                "{ addresses: ['%s'], nodeName: %s, targetRef: { kind: Pod, name: %s } }"
                    .formatted(lab.podAddress(pod.name()), pod.node(), pod.name()))
            .collect(Collectors.joining(", "));
    return """
    apiVersion: v1
    kind: Service
    metadata: { name: %1$s, namespace: %7$s, labels: { fabedge.io/global-service: 'true' }, annotations: { %2$s } }
    spec: { clusterIP: '%3$s', ports: [{ port: 80, targetPort: 8080 }], %4$s }
    ---
    apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: { name: %1$s-1, namespace: %7$s, labels: { kubernetes.io/service-name: %1$s } }
    addressType: %5$s
    ports: [{ name: '', port: 8080 }]
    endpoints: [%6$s]
    """
        .formatted(
            name,
            annotations,
            clusterIp,
            spec,
            lab.podAddress(pods.getFirst()).contains(":") ? "IPv6" : "IPv4",
            endpoints,
            lab.topology().pod(pods.getFirst()).namespace());
  }

  /**
   * Applies the manifest to the lab's API server, or writes it to the manifest directory if the lab
   * has no API server. Does not wait for the nodes.
   */
  public void apply(Lab lab) {
    lab.applyManifest("service-" + name + ".yaml", text(lab));
  }
}
