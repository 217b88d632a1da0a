// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Shows the series on which the alerts are based, for tests in other packages. */
public final class HealthMetricsView {
  private HealthMetricsView() {}

  public static List<String> series(FabricHealth health, String metric) {
    var status = new NodeStatusRegistry();
    status.publish(health.summary());
    var metrics =
        new NodeMetrics(
            status,
            new DriverOperationCounter(),
            new ProbeCounts(),
            Map::of,
            new CertificateDates(Path.of("no-certificates")),
            TreeMap::new);
    return metrics.text().lines().filter(line -> line.startsWith(metric + "{")).toList();
  }
}
