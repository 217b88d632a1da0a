// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabLifecycleManager;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The demo step that starts the lab with all direct paths between edge nodes blocked, so that their
 * traffic must use the relay.
 */
record StartLabDemoStep(LabLifecycleManager session, Path manifests) implements DemoStep {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @Override
  public String name() {
    return "start the nodes with direct paths between edges blocked";
  }

  @Override
  public String run(DemoContext context) {
    var lab =
        session.up(
            manifests,
            (topology, fabric) ->
                new DemoNodePairs(topology, fabric)
                    .direct().stream().map(DemoNodePairs.Pair::cut).toList(),
            TIMEOUT);
    context.setLab(lab);
    if (!Await.until(
        TIMEOUT, () -> lab.unhealthyNodes().isEmpty() && notRelayed(context).isEmpty())) {
      throw new LabException(
          ("the fabric did not converge within %d s; unhealthy nodes: %s;"
                  + " pairs not using the relay: %s")
              .formatted(TIMEOUT.toSeconds(), lab.unhealthyNodes(), notRelayed(context)));
    }
    return describeStart(session, lab);
  }

  /** Returns how long the nodes took to become healthy, and how they encrypt. */
  static String describeStart(LabLifecycleManager session, Lab lab) {
    double seconds = session.sinceStart().toMillis() / 1000.0;
    var backends =
        lab.statuses().values().stream()
            .filter(Objects::nonNull)
            .map(status ->
                switch (String.valueOf(status.document().get("esp"))) {
                  case "kernel" -> "kernel ESP";
                  case "userspace" -> "the ESP plugin";
                  default ->
                      "the slower libipsec (%s)".formatted(status.document().get("espFallback"));
                })
            .distinct()
            .toList();
    return "all nodes were healthy %.1f s after they started, and encrypt with %s"
        .formatted(seconds, String.join(" and ", backends));
  }

  private static List<String> notRelayed(DemoContext context) {
    var mismatches = new ArrayList<String>();
    for (var pair : context.pairs().direct()) {
      for (var direction : List.of(pair, new DemoNodePairs.Pair(pair.b(), pair.a()))) {
        var path = TunnelPathTypeReader.of(context.lab(), direction);
        if (!path.equals("relay")) {
          mismatches.add("%s %s".formatted(direction, path));
        }
      }
    }
    return mismatches;
  }
}
