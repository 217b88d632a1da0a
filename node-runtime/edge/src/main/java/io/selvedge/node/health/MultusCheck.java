// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.cni.MultusConfig;
import io.selvedge.model.Problem;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Warns if Multus uses an outdated conflist, or makes the pods of an edge depend on the cloud. */
record MultusCheck(Path confDir, boolean edge) implements PeriodicHostCheck {
  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return confDir.toFile().lastModified();
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) throws IOException {
    var multus =
        plan.cni().isEmpty() || !Files.isDirectory(confDir) ? null : MultusConfig.find(confDir);
    if (multus != null && multus.outdated()) {
      return Problem.warning(
          "%s contains an outdated copy of Selvedge's CNI configuration"
              .formatted(multus.file().getFileName()),
          "restart the Multus pod on this node");
    }
    return multus == null || !edge
        ? null
        : Problem.warning(
                "Multus %s the API server, so pods may not start while the cloud is unreachable"
                    .formatted(multus.thin() ? "queries" : "may query"),
                "remove Multus from this edge")
            .withDetails("to accept this, add multus to disabled-checks");
  }
}
