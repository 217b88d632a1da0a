// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.util.List;
import java.util.function.Function;

/** The remote clusters, as one node sees them. */
public record RemoteClustersReply(List<RemoteClusterReport> clusters) {
  /** Returns the remote clusters, or none while the node has no configuration. */
  public static List<RemoteClusterReport> query(
      Function<DiagnosticsRequest, ApiResponse> diagnostics) {
    return diagnostics
        .apply(new DiagnosticsRequest.Clusters())
        .replyIfOk(RemoteClustersReply.class)
        .map(RemoteClustersReply::clusters)
        .orElse(List.of());
  }
}
