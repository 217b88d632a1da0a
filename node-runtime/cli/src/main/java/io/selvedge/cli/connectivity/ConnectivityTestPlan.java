// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.connectivity.ConnectivityTestInputs.TestNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The paths that a connectivity test covers.
 *
 * @param known the results that need no pods, such as skipped kinds of path
 */
record ConnectivityTestPlan(List<TestedPath> paths, List<ConnectivityCheckResult> known) {
  /**
   * One direction between two nodes, with the tests that run on it.
   *
   * @param fromPeer on a forbidden path, a node that the client must reach, as a positive control
   * @param toPeer on a forbidden path, a node that must reach the server, as a positive control
   */
  record TestedPath(
      PodToPodPathKind kind,
      TestNode from,
      TestNode to,
      Set<ConnectivityTestKind> tests,
      TestNode fromPeer,
      TestNode toPeer) {
    List<TestNode> hosts() {
      return List.of(from, to, fromPeer, toPeer);
    }
  }

  /** Returns the nodes that run test pods. */
  List<TestNode> hosts() {
    return paths.stream().flatMap(path -> path.hosts().stream()).distinct().toList();
  }

  /** Returns the results of a dry run. */
  List<ConnectivityCheckResult> preview() {
    var results = new ArrayList<ConnectivityCheckResult>();
    for (var path : paths) {
      path.tests()
          .forEach(
              test -> results.add(ConnectivityCheckResult.of(test, path, "", Outcome.PLANNED, "")));
    }
    results.addAll(known);
    return results;
  }
}
