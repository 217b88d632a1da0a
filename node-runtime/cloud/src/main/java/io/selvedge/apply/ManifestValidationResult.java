// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.directory.ManifestChange;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/**
 * The result of validating manifests.
 *
 * @param errors the errors, sorted by file and line
 * @param successMessage the message to show if there are no errors
 * @param notes warnings about content that is valid but may be unintended
 */
public record ManifestValidationResult(
    List<String> errors, String successMessage, List<String> notes) {
  /**
   * The address to which every DNS host name resolves during offline validation. Real lookups are
   * skipped, because the names only have to resolve on the authority's host.
   */
  private static final IpAddress PLACEHOLDER_ADDRESS = IpAddress.parse("203.0.113.1");

  public ManifestValidationResult {
    errors = List.copyOf(errors);
    notes = List.copyOf(notes);
  }

  /**
   * Validates manifests on their own, without an authority. Consistency between objects is checked
   * only if the manifests include a Fabric.
   */
  public static ManifestValidationResult standalone(Path path) throws IOException {

    var files = ManifestInputReader.standalone(path);
    if (!(new ManifestDirectoryReader(path).declared(files)
        instanceof IntentSourceReadResult.Snapshot whole)) {
      throw new IllegalStateException(
          "internal error: the manifest files were read, but parsing them returned no"
              + " set of objects to validate");
    }
    var nodes =
        whole.declarations().stream()
            .filter(OfNode.class::isInstance)
            .map(node -> ((OfNode) node).node())
            .toList();
    var notes = UnlabelledNodeWarning.warnings(List.of(), nodes);
    boolean fabric = whole.declarations().stream().anyMatch(OfFabric.class::isInstance);
    if (!fabric) {
      return of(
          whole.rejections().stream().map(each -> each.error()).toList(),
          "%s is valid on its own; use --config to check it against the other manifests"
              .formatted(ManifestInputReader.name(path)),
          notes);
    }
    var name = String.valueOf(path.getFileName());
    var result =
        EffectiveIntentBuilder.assembleWithoutFallback(
            name, whole, _ -> List.of(PLACEHOLDER_ADDRESS));
    return of(
        result.errors(),
        ManifestInputReader.name(path) + " is a valid fabric configuration",
        notes);
  }

  /** Validates a proposed change in the same way as the authority would. */
  public static ManifestValidationResult of(ProposedManifestChange proposal) {
    return new ManifestValidationResult(
        format(proposal.errors()),
        "the change is valid; the authority would accept it",
        proposal.notes());
  }

  /** Validates the manifests that the authority currently reads. */
  public static ManifestValidationResult of(LocalAuthorityPaths location) {
    var proposal = ProposedManifestChange.of(location, ManifestChange.NONE);
    return of(
        proposal.current().errors(),
        "all manifests in %s are valid".formatted(location.directories().intent()),
        List.of());
  }

  /** Returns a result that lists the warnings among the given errors as notes. */
  private static ManifestValidationResult of(
      List<ManifestError> errors, String successMessage, List<String> notes) {
    var allNotes =
        ImmutableCopies.concat(
            notes, format(errors.stream().filter(ManifestError::isWarning).toList()));
    return new ManifestValidationResult(
        format(errors.stream().filter(error -> !error.isWarning()).toList()),
        successMessage,
        allNotes);
  }

  private static List<String> format(Collection<ManifestError> errors) {
    return errors.stream().sorted().map(ManifestError::toString).toList();
  }
}
