// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import java.util.Collections;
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
    @Nullable DerivedClusterIpService derived,
    List<String> clusters,
    List<ImportedEndpoint> endpoints,
    List<ServiceExportConditionReason> conflicts,
    @Nullable ServiceExportConditionReason notReady,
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
      Map<String, String> annotations) {
    /** The properties of a global service, which takes none of them from its exports. */
    public static final MergedExportProperties NONE =
        new MergedExportProperties(
            false, Collections.emptySortedMap(), 0, false, "", Map.of(), Map.of());
  }
}
