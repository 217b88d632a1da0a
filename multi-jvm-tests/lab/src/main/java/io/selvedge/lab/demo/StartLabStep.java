// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The demo step that starts the lab with all direct paths between edge nodes blocked, so that their
 * traffic must use the relay.
 */
record StartLabStep(LabSession session, Path manifests) implements DemoStep {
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
    return "all nodes were healthy %.1f s after they started"
        .formatted(session.sinceStart().toMillis() / 1000.0);
  }

  private static List<String> notRelayed(DemoContext context) {
    var mismatches = new ArrayList<String>();
    for (var pair : context.pairs().direct()) {
      for (var direction : List.of(pair, new DemoNodePairs.Pair(pair.b(), pair.a()))) {
        var path = TunnelPathReader.of(context.lab(), direction);
        if (!path.equals("relay")) {
          mismatches.add("%s %s".formatted(direction, path));
        }
      }
    }
    return mismatches;
  }
}
