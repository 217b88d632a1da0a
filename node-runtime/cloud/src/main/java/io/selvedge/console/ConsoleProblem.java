// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.FabricProblem;
import io.selvedge.node.diagnostics.NodeHealth;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A problem of the fabric as the console lists it.
 *
 * @param details the evidence and the consequences, which the viewer can expand
 * @param command a command that shows more, or null
 * @param nodes the nodes on whose pages the problem is shown
 * @param since the start of the problem, or null if it is unknown
 * @param observed the time at which the problem was last confirmed
 * @param peer the other node, if the problem concerns a tunnel
 */
record ConsoleProblem(
    String id,
    Problem.Severity severity,
    String kind,
    String title,
    List<String> details,
    String remedy,
    @Nullable String command,
    int affectedTunnels,
    List<String> nodes,
    @Nullable Instant since,
    Instant observed,
    @Nullable String node,
    @Nullable String peer,
    @Nullable String site) {

  /** The kind of the problem that the audit log cannot be read. */
  static final String AUDIT = "audit";

  /** Formats the problems and the rejections, errors first. */
  static List<ConsoleProblem> of(FabricHealth health, ConsoleSnapshot snapshot, Instant observed) {
    return Stream.concat(
            health.problems().stream().map(each -> of(each, snapshot, observed)),
            health.rejections().stream().map(each -> of(each, observed)))
        .sorted(Comparator.comparing(ConsoleProblem::severity))
        .toList();
  }

  static ConsoleProblem of(Problem problem, Instant observed) {
    return new ConsoleProblem(
        problem.code() + "-" + problem.message().hashCode(),
        problem.severity(),
        problem.code(),
        problem.message(),
        problem.details(),
        problem.fix(),
        null,
        0,
        List.of(),
        null,
        observed,
        null,
        null,
        null);
  }

  private static ConsoleProblem of(
      FabricProblem problem, ConsoleSnapshot snapshot, Instant observed) {
    var nodes = problem.nodes();
    var row = nodes.isEmpty() ? null : snapshot.node(nodes.getFirst());
    boolean isTunnel = problem.subject().startsWith("tunnels/");
    var ends = isTunnel ? problem.affected() : nodes;
    return new ConsoleProblem(
        problem.code() + "-" + problem.message().hashCode(),
        problem.severity(),
        problem.code(),
        problem.message(),
        problem.details(),
        problem.fix(),
        problem.isOutage() ? "selvedge history " + nodes.getFirst() : null,
        problem.tunnels().size(),
        Stream.concat(
                nodes.stream(), problem.isOutage() ? Stream.of() : problem.affected().stream())
            .toList(),
        row != null && row.state() != NodeHealth.State.HEALTHY ? row.since() : null,
        observed,
        isTunnel || nodes.size() == 1 ? ends.getFirst() : null,
        isTunnel ? ends.getLast() : null,
        row == null ? null : row.site());
  }
}
