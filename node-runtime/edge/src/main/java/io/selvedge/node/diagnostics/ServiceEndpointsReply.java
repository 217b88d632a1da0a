// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.util.List;

/**
 * The endpoints to which a node sends the connections to a Service, from {@code selvedge service}.
 *
 * @param service the Service as {@code namespace/name}
 * @param from the node that made the choices
 * @param version the version of the Service's record; empty if the node has none
 * @param podSource where the node gets the list of its own pods; empty if it has no source
 */
public record ServiceEndpointsReply(
    String service,
    String from,
    String version,
    String podSource,
    List<String> notes,
    List<PortEndpoints> ports) {
  /**
   * The choice for one address and port.
   *
   * @param external whether the choice applies to connections from outside the cluster
   * @param rule the topology rule that selected the endpoints. If none is usable: {@code refused},
   *     {@code kube-proxy} or {@code untranslated}.
   * @param more the number of endpoints that are not listed
   * @param endpoints the selected endpoints, followed by the others
   */
  public record PortEndpoints(
      String at,
      boolean external,
      String rule,
      int more,
      List<EndpointSelectionVerdict> endpoints) {}
}
