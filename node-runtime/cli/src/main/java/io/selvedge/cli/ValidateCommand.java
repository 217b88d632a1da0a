// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ManifestValidationResult;
import io.selvedge.apply.ProposedManifestChange;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.ExitCode;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Implements {@code selvedge validate}, which checks manifests for errors without applying them.
 */
@Command(
    name = "validate",
    description = {
      "Check manifests and print each error with its file, line, field and suggested fix.",
      "With --config, also check the given manifests against the authority's manifests."
          + " Without a PATH, check only the authority's manifests."
    },
    footer = {
      "  selvedge validate examples/demo",
      "  selvedge validate communities.yaml --config /etc/selvedge/node.conf"
    })
final class ValidateCommand extends CliCommand {
  @Mixin private ManifestSourceOptions manifests;

  @Mixin private ManifestPathArgument pathArgument;

  @Override
  public Integer call() throws IOException {
    var validation = validation();

    validation.errors().forEach(out()::println);
    if (validation.errors().isEmpty()) {
      out().println(validation.successMessage());
    }
    CommandResultPrinter.printNextSteps(out(), validation.notes().toArray(String[]::new));
    return (validation.errors().isEmpty() ? ExitCode.DONE : ExitCode.FAILED).code();
  }

  private ManifestValidationResult validation() throws IOException {
    var path = pathArgument.get();
    if (path == null) {
      return ManifestValidationResult.of(manifests.location());
    }
    return manifests.isSpecified()
        ? ManifestValidationResult.of(
            ProposedManifestChange.preview(manifests.location(), path, null))
        : ManifestValidationResult.standalone(path);
  }
}
