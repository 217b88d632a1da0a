// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.plan.service.ServiceEndpointCandidate;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A node's decision about one endpoint of a Service.
 *
 * @param node empty if the endpoint is on no node of this cluster
 * @param cluster empty unless the endpoint is in another cluster
 * @param verdict {@code chosen} or the kind of reason against the endpoint; in a DNS answer, {@code
 *     included}, {@code fallback} or {@code excluded}
 * @param since the time since which the reason applies; null if only the audit log knows it
 */
public record EndpointSelectionVerdict(
    String pod,
    String node,
    String cluster,
    String address,
    String verdict,
    String why,
    @Nullable Instant since) {
  static EndpointSelectionVerdict of(
      TrustedFabricView view,
      ServiceEndpointCandidate endpoint,
      Object address,
      String verdict,
      String why,
      @Nullable Instant since) {
    var pod = endpoint.pod();
    var grant = pod.node() == null ? null : view.nodeGrant(pod.node());
    var exporter = endpoint.exporter();
    return new EndpointSelectionVerdict(
        pod.name(),
        grant == null ? "" : grant.name(),
        exporter != null && exporter.isRemote() ? exporter.cluster() : "",
        address.toString(),
        verdict,
        why,
        since);
  }

  /** Returns the node of the endpoint, or its cluster if the endpoint is remote. */
  public String location() {
    return cluster.isEmpty() ? node : "cluster " + cluster;
  }
}
