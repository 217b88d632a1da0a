// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ManifestRollout;
import io.selvedge.apply.ManifestRolloutObserver;
import io.selvedge.apply.ProposedManifestChange;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.Terminal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Base class for commands that change the manifests and wait until the affected nodes have applied
 * the change.
 */
abstract sealed class AbstractManifestChangeCommand extends CliCommand {
  @Mixin private ManifestSourceOptions manifests;
  @Mixin private DryRunOption dryRun;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "60s",
      converter = DurationArgument.TimeoutConverter.class,
      description =
          "How long to wait for nodes to apply the change; 0 means do not wait"
              + " (default: ${DEFAULT-VALUE}).")
  private Duration timeout = Duration.ZERO;

  abstract ProposedManifestChange proposal(LocalAuthorityPaths location) throws IOException;

  @Override
  public final Integer call() throws IOException, InterruptedException {
    var location = manifests.location();

    var rollout =
        new ManifestRollout(ManifestRolloutObserver.on(location.socket()), timeout, err());
    var proposal = proposal(location);
    if (dryRun.isSet()) {
      out().print(Terminal.wrap(DiffCommand.text(proposal.forecast())));
      var details = Stream.concat(proposal.edits().stream(), proposal.notes().stream());
      return dryRun.report(out(), "would accept the change", details.toArray(String[]::new));
    }
    var outcome = rollout.apply(proposal);
    var next = new ArrayList<>(proposal.edits());
    next.addAll(proposal.notes());
    next.addAll(outcome.problems());
    next.add("to list the current objects, run: selvedge get");
    return done(outcome.message(), next);
  }

  /** Implements {@code selvedge apply}, which adds or replaces manifests. */
  @Command(
      name = "apply",
      description = {
        "Add or replace manifest files, and wait until all affected nodes have applied the change.",
        "If the authority rejects the change, the manifests are rolled back. Exits with"
            + " 1 if some nodes have not applied the change before the timeout."
      },
      footer = {
        "  selvedge apply -f communities.yaml",
        "  selvedge apply -f manifests --config /etc/selvedge/node.conf --timeout 2m"
      })
  static final class Apply extends AbstractManifestChangeCommand {
    @Option(
        names = {"-f", "--file", "--filename"},
        required = true,
        paramLabel = "PATH",
        description =
            "Manifest file, or directory of manifests. A file replaces the existing file with the"
                + " same name.")
    private Path path = Path.of("");

    @Override
    ProposedManifestChange proposal(LocalAuthorityPaths location) throws IOException {

      return ProposedManifestChange.of(location, path, null);
    }
  }

  /** Implements {@code selvedge delete}, which removes a manifest file. */
  @Command(
      name = "delete",
      description =
          "Delete a manifest file, and wait until all affected nodes have applied the change.",
      footer = {"  selvedge delete communities.yaml", "  selvedge delete line-3.yaml --dry-run"})
  static final class Delete extends AbstractManifestChangeCommand {
    @Parameters(
        paramLabel = "FILE",
        description = "Name of a file in the authority's directory of manifests.")
    private String file = "";

    @Override
    ProposedManifestChange proposal(LocalAuthorityPaths location) throws IOException {
      return ProposedManifestChange.of(location, null, file);
    }
  }
}
