// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.cli.support.TextTable;
import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.CheckResult;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply;
import io.selvedge.node.diagnostics.PathExplanation;
import java.util.List;
import java.util.Set;

/** Formats the checks of the path between two pods for {@code selvedge why-not}. */
final class PathCheckFormatter {
  /**
   * The steps of a path (firewall and route) whose failures must be fixed on the node that reports
   * them. The output names that node, because the failure message only refers to "this host".
   */
  private static final Set<Requirement> HOST_LOCAL_LINKS =
      Set.of(Requirement.FILTER, Requirement.ROUTE);

  private PathCheckFormatter() {}

  /** Formats the first broken link and its fix. */
  static String verdict(ConnectivityExplanationReply answer) {
    var broken = answer.broken();
    // The first line is the verdict, so a broken path comes before the policies.
    boolean pathIsBroken = broken != null && broken.link() != Requirement.POLICY;
    var text = new StringBuilder(pathIsBroken ? "" : policyText(answer));
    boolean hasPolicy = answer.policy() != null;
    if (hasPolicy
        && !pathIsBroken
        && answer.paths().stream()
            .allMatch(path -> path.links().isEmpty() && path.problem() == null)) {
      // The connection stays on one node or leaves the fabric, so it has no tunnel.
      return text.toString();
    }
    if (broken == null || broken.link() == Requirement.POLICY) {
      var both = answer.from() + " and " + answer.to();
      text.append(
          answer.isComplete()
              ? (hasPolicy
                      ? "no failed check was found on the path between %s\n"
                      : "no failed check was found between %s; the probes do not"
                          + " test rules for individual pods or ports\n")
                  .formatted(both)
              : (answer.pending().isEmpty()
                      ? "cannot determine what is wrong between %s\n"
                      : "the checks between %s are incomplete\n")
                  .formatted(both));
    } else {
      var link = broken.link();
      text.append(
          "the path from %s to %s fails the %s check%s: %s\n"
              .formatted(
                  broken.from(),
                  broken.to(),
                  lower(link),
                  HOST_LOCAL_LINKS.contains(link) ? " on " + broken.from() : "",
                  broken.message()));
      var fix = broken.fix();
      text.append(fix.isEmpty() ? "" : "  - %s\n".formatted(fix));
    }
    for (var direction : answer.paths()) {
      var problem = direction.problem();
      text.append(problem == null ? "" : "  - %s\n".formatted(problem));
      for (var link : direction.links()) {
        if (link.link() == Requirement.TRANSLATION) {
          text.append("  - addresses are translated: %s\n".formatted(link.message()));
        }
        if (link.link() == Requirement.PROBES
            && link.state() == CheckOutcome.UNKNOWN
            && answer.pending().isEmpty()) {
          text.append("  - %s\n".formatted(link.message()));
        }
        text.append(
            link.state() == CheckOutcome.DEGRADED
                ? "  - the path from %s is degraded at the %s link: %s\n"
                    .formatted(title(direction), lower(link.link()), link.message())
                : "");
      }
    }
    return text + selections(answer) + (pathIsBroken ? policyText(answer) : "");
  }

  /** Formats all links of both directions. */
  static String allLinks(ConnectivityExplanationReply answer) {
    var text = new StringBuilder();
    for (var direction : answer.paths()) {
      var links = direction.links();
      var problem = direction.problem();
      if (!links.isEmpty() || problem != null) {
        text.append(text.isEmpty() ? "" : "\n").append(title(direction)).append('\n');
        text.append(links.isEmpty() ? "" : table(links));
        text.append(problem == null ? "" : "! " + problem + "\n");
      }
    }
    text.append(selections(answer));
    var policy = policyText(answer);
    return text + (text.isEmpty() || policy.isEmpty() ? "" : "\n") + policy;
  }

  private static String selections(ConnectivityExplanationReply answer) {
    return TextFormatting.join("", answer.selections(), "  - %s\n"::formatted);
  }

  private static String table(List<CheckResult> links) {
    var table = new TextTable("LINK", "STATE", "REASON", "RECORDS").optional("RECORDS");
    var fixes = new StringBuilder();
    for (var link : links) {
      table.row(
          lower(link.link()),
          lower(link.state()),
          link.message(),
          String.join(",", link.records()));
      var fix = link.fix();
      fixes.append(fix.isEmpty() ? "" : "  - %s: %s\n".formatted(lower(link.link()), fix));
    }
    return table.toString() + fixes;
  }

  /**
   * Formats the decisions of the network policies, or returns an empty string if the response has
   * none.
   */
  private static String policyText(ConnectivityExplanationReply answer) {
    var policy = answer.policy();
    var service = answer.service();
    if (service == null) {
      return policy == null ? "" : connectionText(policy);
    }
    var checked = service.policies();
    long backends = service.backends();
    var text =
        new StringBuilder(
            "Service %s on %s has %d usable backend%s%s\n"
                .formatted(
                    service.name(),
                    service.port(),
                    backends,
                    backends == 1 ? "" : "s",
                    checked.size() < backends
                        ? "; %d were checked, starting with any that policies probably deny"
                            .formatted(checked.size())
                        : ""));
    checked.forEach(each -> text.append(connectionText(each)));
    return text.toString();
  }

  private static String connectionText(ConnectivityExplanationReply.PolicyDecision policy) {
    var summary =
        switch (policy.verdict()) {
          case DENIED -> "network policies deny %s";
          case ALLOWED -> "no network policy blocks %s";
          case PARTIAL -> "network policies restrict %s; use --port to check one port";
          default -> "cannot determine whether network policies allow %s";
        };
    var port = policy.port();
    var connection =
        "%s from %s to %s%s"
            .formatted(
                port.isEmpty() ? "connections" : "the connection",
                policy.client(),
                policy.server(),
                port.isEmpty() ? "" : " on " + port);
    var text = new StringBuilder(summary.formatted(connection)).append('\n');
    for (var check : policy.checks()) {
      text.append(
          "  %s on %s: %s: %s%s\n"
              .formatted(
                  lower(check.direction()),
                  check.node(),
                  lower(check.state()),
                  check.message(),
                  check.ageSeconds() == null
                      ? ""
                      : " (policies published %s ago)"
                          .formatted(TextFormatting.age(check.ageSeconds()))));
      var fix = check.fix();
      text.append(fix.isEmpty() ? "" : "    - %s\n".formatted(fix));
    }
    return text.toString();
  }

  private static String title(PathExplanation direction) {
    return direction.from() + " to " + direction.to();
  }
}
