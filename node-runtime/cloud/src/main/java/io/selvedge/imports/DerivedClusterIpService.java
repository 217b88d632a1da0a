// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A local Service without a selector, which provides the ClusterIP of a global name.
 *
 * @param families the IP families of the ClusterIPs; never empty
 * @param backends the endpoints to which kube-proxy sends the connections of cloud pods
 */
public record DerivedClusterIpService(
    String namespace,
    String name,
    SortedSet<ServiceSpec.Port> ports,
    int affinitySeconds,
    List<IpFamily> families,
    List<ImportedEndpoint> backends) {

  /** Returns the Service's {@code namespace/name}. */
  public String id() {
    return namespace + "/" + name;
  }

  /** Returns this Service without its endpoints, which change much more often than the rest. */
  public DerivedClusterIpService withoutBackends() {
    return new DerivedClusterIpService(
        namespace, name, ports, affinitySeconds, families, List.of());
  }

  /** Returns the Service as the authority publishes it, with addresses but without endpoints. */
  ServiceSpec spec(List<IpAddress> clusterIps) {
    return new ServiceSpec(
        namespace,
        name,
        clusterIps,
        ports,
        affinitySeconds,
        ServiceSpec.TrafficDistribution.EVEN,
        new TreeSet<>(),
        ServiceSpec.Options.DEFAULT);
  }
}
