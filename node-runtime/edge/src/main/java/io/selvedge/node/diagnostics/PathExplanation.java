// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.ConnectivityExplanation;
import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.CheckResult;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.model.IpAddress;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply.FailedCheck;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One node's explanation of its path to another node, with the state of each link that the traffic
 * depends on.
 *
 * @param problem the reason why that node provided no explanation, or null if it did
 */
public record PathExplanation(
    String from, String to, List<CheckResult> links, @Nullable String problem) {
  public PathExplanation {
    links = links.stream().limit(Requirement.values().length).toList();
  }

  static PathExplanation of(ConnectivityExplanation explanation) {
    return new PathExplanation(explanation.from(), explanation.to(), explanation.links(), null);
  }

  /**
   * Replaces each "unknown peer" failure (the grant check) with the cloud node's explanation of why
   * the two nodes may not communicate. A node that has no records of its peer cannot determine the
   * reason itself.
   */
  static List<PathExplanation> withIsolation(
      List<PathExplanation> directions, Optional<CheckResult> isolation) {
    return directions.stream()
        .map(direction ->
            direction.mapLinks(link ->
                link.link() == Requirement.GRANT && isBroken(link) ? isolation.orElse(link) : link))
        .toList();
  }

  /**
   * Corrects both explanations with the result of a live echo test, which is more recent than the
   * periodic probes.
   *
   * @param answered whether an echo request was answered, or empty if none could be sent
   */
  static List<PathExplanation> withEchoResult(
      List<PathExplanation> directions, Optional<Boolean> answered) {
    if (answered.isEmpty()) {
      return directions;
    }
    if (answered.get()) {
      return directions.stream()
          .map(direction ->
              direction.links().stream().anyMatch(PathExplanation::isProbeFailure)
                  ? direction.mapLinks(link -> isBroken(link) ? link.asPassed() : link)
                  : direction)
          .toList();
    }
    return directions.stream()
            .flatMap(direction -> direction.links().stream())
            .anyMatch(PathExplanation::isBroken)
        ? directions
        : directions.stream()
            .map(direction ->
                direction.mapLinks(
                    link -> link.link() == Requirement.PROBES ? link.asFailed() : link))
            .toList();
  }

  /**
   * Marks the probe link as broken because the given pod does not respond, although the nodes' own
   * probes succeed.
   */
  PathExplanation withUnresponsivePod(IpAddress pod) {
    return mapLinks(link ->
        link.link() == Requirement.PROBES
            ? new CheckResult(
                Requirement.PROBES,
                CheckOutcome.FAILED,
                ("the pod %s does not answer pings, although its"
                        + " node %s does: the problem is in that pod")
                    .formatted(pod, to),
                link.records(),
                "check that the pod is running and has this"
                    + " address, and that its routes and firewall allow"
                    + " ping")
            : link);
  }

  /**
   * Returns a copy in which a passed health probe check is marked as unknown. Used while a live
   * ping is still unanswered, because the earlier probe results may be out of date.
   */
  PathExplanation unconfirmed() {
    return mapLinks(link ->
        link.link() == Requirement.PROBES && link.state() == CheckOutcome.OK
            ? new CheckResult(
                Requirement.PROBES,
                CheckOutcome.UNKNOWN,
                "waiting for an echo reply; previous result: " + link.message(),
                link.records(),
                "")
            : link);
  }

  boolean lacksTunnel() {
    return links.stream().anyMatch(link -> link.link() == Requirement.PATH && isBroken(link));
  }

  /**
   * Returns whether a check result is a failure of the health probes, as opposed to a failure of
   * another step such as the route or the firewall.
   */
  private static boolean isProbeFailure(CheckResult link) {
    return link.link() == Requirement.PROBES && isBroken(link);
  }

  private PathExplanation mapLinks(UnaryOperator<CheckResult> mapper) {
    return new PathExplanation(from, to, links.stream().map(mapper).toList(), problem);
  }

  /** Returns the failed check that is the root cause of the others, or null if none has failed. */
  static @Nullable FailedCheck broken(List<PathExplanation> directions) {
    return directions.stream()
        .flatMap(path ->
            path.links.stream()
                .filter(PathExplanation::isBroken)
                .map(link -> Map.entry(link, path)))
        .min(Map.Entry.comparingByKey(ConnectivityExplanation.BY_CAUSE))
        .map(worst -> worst.getValue().failure(worst.getKey()))
        .orElse(null);
  }

  private FailedCheck failure(CheckResult link) {
    return new FailedCheck(
        from, to, link.link(), link.state(), link.message(), link.records(), link.fix());
  }

  private static boolean isBroken(CheckResult reached) {
    return reached.state() == CheckOutcome.FAILED;
  }
}
