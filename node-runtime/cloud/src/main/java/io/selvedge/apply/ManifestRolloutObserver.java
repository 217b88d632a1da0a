// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.json.Json;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealth;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Reports the progress of a rollout, as seen by the cloud node that reads the manifests. */
public interface ManifestRolloutObserver {
  /**
   * The part of {@code /v1/status} that a rollout needs.
   *
   * @param desired the hash of the desired state that the authority has accepted
   */
  record DesiredStateStatus(String desired, List<Problem> rejections) {}

  DesiredStateStatus status() throws IOException;

  /** Returns the health of all nodes, as reported by the {@code checks} query. */
  FabricHealth checks() throws IOException;

  /** Returns an observer that queries a cloud node through its Unix socket. */
  static ManifestRolloutObserver on(Path socket) {
    return new ManifestRolloutObserver() {
      @Override
      public DesiredStateStatus status() throws IOException {
        return Json.fromTree(
            NodeSocketClient.line(socket, "GET /v1/status"), DesiredStateStatus.class);
      }

      @Override
      public FabricHealth checks() throws IOException {
        return Json.fromTree(NodeSocketClient.line(socket, "GET /v1/checks"), FabricHealth.class);
      }
    };
  }
}
