// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ProposedManifestChange;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.dryrun.DryRunResult;
import io.selvedge.dryrun.DryRunResult.HostResourceChange;
import io.selvedge.dryrun.PolicyDiff;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge diff}, which previews the effect of a manifest change without applying
 * it.
 */
@Command(
    name = "diff",
    description =
        "Preview which nodes, tunnels and pod firewall rules a manifest change would add or remove,"
            + " and which connections its network policies would block or allow.",
    footer = {
      "  selvedge diff communities.yaml",
      "  selvedge diff communities.yaml --plan",
      "  selvedge diff --delete community/line-1 -o json"
    })
final class DiffCommand extends CliCommand {
  private static final int MAX_PRINTED_CHANGES = 100;
  private static final int MAX_PRINTED_GROUPS = 8;
  @Mixin private ManifestSourceOptions manifests;

  @Mixin private ManifestPathArgument pathArgument;

  @Option(
      names = "--delete",
      paramLabel = "NAME",
      description = "Preview the deletion of a manifest file, or of one object given as KIND/NAME.")
  private @Nullable String delete;

  @Option(
      names = "--plan",
      description =
          "Also list the tunnels, routes and rules that each host would add or remove, with"
              + " reasons.")
  private boolean plan;

  @Option(
      names = "--only",
      paramLabel = "NODE",
      description = "Like --plan, but only for this node.")
  private @Nullable String only;

  @Mixin private OutputOption output;

  @Override
  public Integer call() throws IOException {

    var proposal = ProposedManifestChange.preview(manifests.location(), pathArgument.get(), delete);
    var forecast = proposal.forecast();
    var notes = TextFormatting.join("", proposal.notes(), "! %s\n"::formatted);
    if (only != null && !proposal.hasNode(only)) {
      throw CommandException.notFound(
          "node '%s' not found; to list the nodes, run: selvedge get node".formatted(only));
    }
    var plans = new TreeMap<>(forecast.resourceChanges());
    plans.keySet().removeIf(node -> only == null ? !plan : !node.equals(only));
    var selections = proposal.selectionChanges();
    var table = new TextTable("COMMUNITY", "SELECTS", "JOINING", "LEAVING");
    selections.forEach(each ->
        table.row(
            each.community(),
            each.selection(),
            String.join(",", each.joining()),
            String.join(",", each.leaving())));
    output.print(
        out(),
        () ->
            notes
                + table.toCompactString()
                + (selections.isEmpty() ? "" : "\n")
                + planText(plans)
                + text(forecast),
        () -> DiffOutput.of(forecast, plans, selections));
    return ExitCode.DONE.code();
  }

  /** Lists the changes, followed by their summary. */
  static String text(DryRunResult forecast) {
    var table = new TextTable("", "KIND", "", "", "REASON");
    for (var node : forecast.nodes()) {
      var details = new ArrayList<String>();
      if (!node.description().isEmpty()) {
        details.add(node.description());
      }
      if (forecast.unenrolled().contains(node.name())) {
        details.add("takes effect after enrollment");
      }
      table.row(node.action().sign(), "node", node.name(), "", String.join("; ", details));
    }
    for (var tunnel : forecast.tunnels()) {
      table.row(tunnel.action().sign(), "tunnel", tunnel.low(), tunnel.high(), tunnel.reason());
    }
    for (var pair : forecast.pairs()) {
      table.row(
          pair.action().sign(),
          "filter",
          "%s %s".formatted(pair.low(), pair.lowPods()),
          "%s %s".formatted(pair.high(), pair.highPods()),
          pair.reason());
    }
    boolean hasChanges =
        !(forecast.nodes().isEmpty() && forecast.tunnels().isEmpty() && forecast.pairs().isEmpty());
    var problems = new StringBuilder();
    forecast.problems().forEach(each -> problems.append("! %s\n".formatted(each)));
    forecast.policies().notes().forEach(each -> problems.append("! %s\n".formatted(each)));
    return "%s%s%s%s\n"
        .formatted(
            problems,
            hasChanges ? table : "",
            connections(forecast.policies().changes()),
            forecast.summary());
  }

  private static String planText(Map<String, List<HostResourceChange>> plans) {
    var text = new StringBuilder();
    plans.forEach((name, changes) -> {
      var table = new TextTable("", "COMPONENT", "RESOURCE", "REASON");
      for (var change : changes) {
        var records = change.records();
        table.row(
            change.action().sign(),
            change.part(),
            change.resource(),
            records.isEmpty()
                ? change.reason()
                : "%s (%s)".formatted(change.reason(), String.join(", ", records)));
      }
      text.append("%s\n%s\n".formatted(name, table));
    });
    return text.toString();
  }

  private static String connections(List<PolicyDiff.ConnectionChange> changes) {
    var text = new StringBuilder();
    for (var change : changes.subList(0, Math.min(changes.size(), MAX_PRINTED_CHANGES))) {
      text.append(
          "%s %s on %s\n    from    %s\n    to      %s\n    reason  %s\n"
              .formatted(
                  change.action().sign(),
                  change.action() == DryRunResult.ChangeKind.ADD ? "allowed" : "blocked",
                  change.ports(),
                  groups(change.clients()),
                  groups(change.servers()),
                  change.reason()));
    }
    if (changes.size() > MAX_PRINTED_CHANGES) {
      text.append(
          "%d more traffic flows change; use -o json to list them\n"
              .formatted(changes.size() - MAX_PRINTED_CHANGES));
    }
    return text.toString();
  }

  /** Shortens a long list in the middle, because it has pods first and addresses last. */
  private static String groups(List<String> names) {
    int half = MAX_PRINTED_GROUPS / 2;
    return names.size() <= MAX_PRINTED_GROUPS
        ? String.join("; ", names)
        : "%s; ... (%d more); %s"
            .formatted(
                groups(names.subList(0, half)),
                names.size() - MAX_PRINTED_GROUPS,
                groups(names.subList(names.size() - half, names.size())));
  }
}
