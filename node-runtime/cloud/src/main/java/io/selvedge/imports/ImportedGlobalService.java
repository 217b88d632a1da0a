// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import java.time.Instant;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A global service as this cluster presents it to its users and its cloud pods.
 *
 * @param exporters the clusters that export the service, sorted by name
 * @param derived the local Services whose ClusterIPs the global names resolve to
 * @param exportProblem the reason why other clusters cannot use this cluster's own Service, or null
 */
public record ImportedGlobalService(
    String namespace,
    String name,
    boolean headless,
    SortedSet<ServiceSpec.Port> ports,
    List<Exporter> exporters,
    List<ServiceExportConditionReason> conflicts,
    List<DerivedClusterIpService> derived,
    @Nullable ServiceExportConditionReason exportProblem) {

  /**
   * One cluster that exports the service.
   *
   * @param path the path to the cluster: Local, Direct, Relayed or Down
   * @param staleSince the time at which contact with the cluster was lost, or null if its data is
   *     current or the time is unknown
   * @param clusterIps the ClusterIPs in the importing cluster that lead to this exporter
   * @param endpoints the working endpoints, as last reported by the cluster
   */
  public record Exporter(
      String cluster,
      String zone,
      String region,
      String path,
      @Nullable Instant staleSince,
      List<IpAddress> clusterIps,
      List<ServiceSpec.Pod> endpoints) {
    public static final String LOCAL = "Local";
    public static final String DOWN = "Down";

    public boolean isDown() {
      return path.equals(DOWN);
    }
  }
}
