// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.imports.ImportedGlobalService.Problem;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A Service of the Multi-Cluster Services API (KEP-1645), as this cluster presents it in a
 * ServiceImport and its EndpointSlices.
 *
 * @param families the IP families that this cluster shares with an export, in the order of {@code
 *     ips}
 * @param ips the ClusterSet IPs; empty for a headless Service, and until they are allocated
 * @param derived the local Service that provides the ClusterSet IPs, without backends; null for a
 *     headless Service, or if the limit of derived Services is reached
 * @param clusters the exporting clusters, sorted by name
 * @param notReady the reason why clients cannot use the import, or null
 * @param exportedLocally whether this cluster is one of the exporters
 */
public record PlannedServiceImport(
    String namespace,
    String name,
    MergedExportProperties properties,
    List<IpFamily> families,
    List<IpAddress> ips,
    @Nullable DerivedService derived,
    List<String> clusters,
    List<Endpoint> endpoints,
    List<Problem> conflicts,
    @Nullable Problem notReady,
    boolean exportedLocally) {

  /**
   * Returns the problem that an administrator of this cluster must solve, or null. A directory of
   * manifests has no conditions that could show it.
   */
  @Nullable String warning() {
    if (families.isEmpty() && notReady != null) {
      return "ServiceImport %s/%s: %s".formatted(namespace, name, notReady.message());
    }
    return exportedLocally && !conflicts.isEmpty() ? conflicts.getFirst().message() : null;
  }

  /**
   * The properties that result from merging the exports.
   *
   * @param ports the ports, each with its {@code appProtocol} or an empty string
   * @param affinitySeconds the session affinity timeout; 0 disables session affinity
   * @param trafficDistribution the value of that field, or an empty string
   * @param labels the exported labels, which may be hostile
   * @param annotations the exported annotations, which may be hostile
   */
  public record MergedExportProperties(
      boolean headless,
      SortedMap<ServiceSpec.Port, String> ports,
      int affinitySeconds,
      boolean internalLocal,
      String trafficDistribution,
      Map<String, String> labels,
      Map<String, String> annotations) {}

  /**
   * One endpoint address that cloud pods may reach. An address is listed twice if it receives
   * connections on only some of its ports.
   *
   * @param hostname the endpoint's name in DNS, or an empty string
   * @param targets the target port for each port of the import that this entry covers
   * @param serving whether the endpoint works and its cluster is reachable
   * @param ready whether kube-proxy may send new connections to the endpoint
   */
  public record Endpoint(
      String cluster,
      IpAddress address,
      String hostname,
      Location location,
      SortedMap<ServiceSpec.Port, Integer> targets,
      boolean serving,
      boolean ready) {}

  /** The Node and zone of an endpoint in this cluster. Each is an empty string if unknown. */
  public record Location(String node, String zone) {
    /** The location of every endpoint in another cluster. */
    static final Location UNKNOWN = new Location("", "");
  }
}
