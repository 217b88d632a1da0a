// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.dryrun.DryRun;
import io.selvedge.dryrun.DryRunResult;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestChange;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Problem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A manifest change that has not been written yet. It is validated against the existing manifests
 * in the same way as the authority would validate it.
 *
 * @param before the current manifest files
 * @param current the intent that results from the current manifests
 * @param proposed the intent that would result from the change
 */
public record ProposedManifestChange(
    LocalAuthorityPaths location,
    DirectorySnapshot before,
    ManifestChange change,
    IntentLoadResult current,
    IntentLoadResult proposed) {
  /** The maximum number of errors to print. The first errors usually explain the rest. */
  private static final int MAX_LISTED_ERRORS = 20;

  private static final String KUBERNETES = "Kubernetes";

  /**
   * Proposes to add or to remove manifest files. Exactly one of {@code put} and {@code remove} must
   * be non-null.
   *
   * @param put a file or a directory of files, which replace the files with the same names
   * @param remove the name of a file to delete
   */
  public static ProposedManifestChange of(
      LocalAuthorityPaths location, @Nullable Path put, @Nullable String remove)
      throws IOException {
    var before = location.manifests().snapshot();
    requireOne(put, remove);
    if (put != null) {
      if (ManifestInputReader.isPiped(put)) {
        throw CommandException.usage(
            "standard input cannot be applied, because the name of a file decides which manifests"
                + " it replaces; save it to a file first");
      }
      return of(location, before, ManifestChange.adding(put));
    }
    var file = String.valueOf(Path.of(Objects.requireNonNull(remove)).getFileName());
    if (before instanceof DirectorySnapshot.Complete(var files, var tooLong)
        && !files.containsKey(file)
        && !tooLong.contains(file)) {
      throw CommandException.notFound(
          "manifest file %s not found; the existing files are: %s. To delete a single object, remove it from its file and apply that file"
              .formatted(file, String.join(", ", files.keySet())));
    }
    return of(location, before, ManifestChange.removing(file));
  }

  /**
   * Proposes a change that is only predicted and never written. If the source is Kubernetes, the
   * change is applied to the objects that the authority last accepted from the API server.
   *
   * @param put a file, a directory, or {@code -} for standard input
   * @param remove the name of a file, or one object as {@code KIND/NAME}
   */
  public static ProposedManifestChange preview(
      LocalAuthorityPaths location, @Nullable Path put, @Nullable String remove)
      throws IOException {
    requireOne(put, remove);
    var change = put == null ? ManifestChange.NONE : ManifestInputReader.of(put);
    var effective = location.effectiveIntent();
    var name = KUBERNETES;
    IntentSourceReadResult before;
    IntentSourceReadResult after;
    if (location.directories().cluster() != null) {
      var stored = new AcceptedKubernetesObjects(effective.accepted());
      before = stored.with(ManifestChange.NONE);
      after = remove == null ? stored.with(change) : without(before, remove);
    } else if (remove == null) {
      return of(location, change);
    } else if (ObjectKindNames.canonical(remove.split("/", 2)[0]) == null) {
      return of(location, null, remove);
    } else {
      name = location.manifests().name();
      before = location.manifests().declared();
      after = without(before, remove);
    }
    return new ProposedManifestChange(
        location,
        DirectorySnapshot.Complete.EMPTY,
        change,
        location.preview(effective, name, before),
        location.preview(effective, name, after));
  }

  /** Returns the objects without the one that is given as {@code KIND/NAME}. */
  private static IntentSourceReadResult without(IntentSourceReadResult objects, String target) {
    var parts = target.split("/", 2);
    var kind = ObjectKindNames.canonical(parts[0]);
    if (kind != null
        && objects instanceof IntentSourceReadResult.Snapshot(var all, var rejections)) {
      var key = DeclaredManifestObject.key(kind, parts[parts.length - 1]);
      var rest = all.stream().filter(each -> !each.key().equals(key)).toList();
      if (rest.size() < all.size()) {
        return new IntentSourceReadResult.Snapshot(rest, rejections);
      }
    }
    throw CommandException.notFound(
        "%s not found among the valid objects; use KIND/NAME or KIND/NAMESPACE/NAME"
            .formatted(target));
  }

  private static void requireOne(@Nullable Path put, @Nullable String remove) {
    if ((put == null) == (remove == null)) {
      throw CommandException.usage(
          "specify either manifests to apply or something to delete, but not both");
    }
  }

  public static ProposedManifestChange of(LocalAuthorityPaths location, ManifestChange change) {
    return of(location, location.manifests().snapshot(), change);
  }

  private static ProposedManifestChange of(
      LocalAuthorityPaths location, DirectorySnapshot before, ManifestChange change) {
    var effective = location.effectiveIntent();
    var manifests = location.manifests();
    return new ProposedManifestChange(
        location,
        before,
        change,
        location.preview(effective, manifests.name(), manifests.declared(before)),
        location.preview(effective, manifests.name(), manifests.declared(change.preview(before))));
  }

  /** Returns whether a node with this name exists before or after the change. */
  public boolean hasNode(String node) {
    return Stream.of(current, proposed)
        .map(ProposedManifestChange::intent)
        .anyMatch(intent -> intent != null && intent.nodes().containsKey(node));
  }

  /**
   * Returns one line per file that lists the objects that the change creates, replaces or deletes.
   */
  public List<String> edits() {
    var manifests = location.manifests();
    return ManifestEditSummary.describe(
        manifests.declared(before), manifests.declared(change.preview(before)));
  }

  /** Returns warnings about parts of the change that are valid but may be unintended. */
  public List<String> notes() {
    var warnings = new ArrayList<>(UnlabelledNodeWarning.warnings(nodes(current), nodes(proposed)));
    if (location.directories().cluster() != null) {
      selectionChanges().stream()
          .filter(each -> !each.warning().isEmpty())
          .forEach(
              each -> warnings.add("Community %s: %s".formatted(each.community(), each.warning())));
    }
    var now = intent(current);
    if (location.directories().cluster() != null && now != null && !now.policies().enabled()) {
      warnings.add(
          "the authority does not watch Pods and network policies while enforcement is"
              + " disabled, so the predicted connections may be incomplete");
    }
    return Stream.concat(
            warnings.stream(),
            proposed.errors().stream()
                .filter(error -> error.isWarning() && change.touches(error.file()))
                .map(ManifestError::toString))
        .toList();
  }

  /**
   * A change of a Community that selects its members by labels.
   *
   * @param selection empty for a part of a split Community, and if the selection is removed
   * @param warning empty unless a Kubernetes node could select itself
   */
  public record SelectionChange(
      String community,
      String selection,
      List<String> joining,
      List<String> leaving,
      String warning) {}

  /** Returns the changes of the selectors, and of the members of the Communities that have one. */
  public List<SelectionChange> selectionChanges() {
    var old = communities(current);
    var now = communities(proposed);
    var none = new CommunityIntent("", new TreeSet<>());
    var changes = new ArrayList<SelectionChange>();
    for (var name : now.changedKeys(old)) {
      var from = old.getOrDefault(name, none);
      var to = now.getOrDefault(name, none);
      if (name.contains("=") || !from.selection().isNone() || !to.selection().isNone()) {
        changes.add(
            new SelectionChange(
                name,
                to.selection().toString(),
                difference(to, from),
                difference(from, to),
                to.selection().warning()));
      }
    }
    return changes;
  }

  private static PersistentSortedMap<String, CommunityIntent> communities(IntentLoadResult result) {
    var intent = intent(result);
    return PersistentSortedMap.copyOf(intent == null ? new TreeMap<>() : intent.communities());
  }

  private static List<String> difference(CommunityIntent one, CommunityIntent other) {
    return one.members().stream()
        .filter(each -> !other.members().contains(each))
        .map(each -> each.substring(each.indexOf('.') + 1))
        .toList();
  }

  private static Collection<NodeIntent> nodes(IntentLoadResult result) {
    var intent = intent(result);
    return intent == null ? List.of() : intent.nodes().values();
  }

  /**
   * Returns the errors that the change is responsible for: all errors in the files that it touches,
   * and new errors in other files.
   */
  public List<ManifestError> errors() {
    return proposed.validationErrors().stream()
        .filter(error -> change.touches(error.file()) || !current.errors().contains(error))
        .toList();
  }

  /**
   * Returns the intent that would result from the change.
   *
   * @throws CommandException if the change is rejected
   */
  public IntentLoadResult.Loaded desired() throws IOException {
    var errors = errors();
    if (!errors.isEmpty()) {
      boolean onlyInOtherFiles = errors.stream().noneMatch(error -> change.touches(error.file()));
      throw CommandException.refused(
          "the change was rejected and not applied%s:%s"
              .formatted(
                  onlyInOtherFiles ? ", because it would make other files invalid" : "",
                  lines(errors)));
    }
    return switch (proposed) {
      case IntentLoadResult.Unreadable(var reason) ->
          throw CommandException.refused(
              "the change was rejected, because the authority would"
                  + " ignore the resulting manifests: "
                  + reason);
      case IntentLoadResult.Rejected(var before) ->
          throw CommandException.refused(
              "the change cannot take effect until these existing errors are fixed:"
                  + lines(before));
      case IntentLoadResult.Loaded loaded -> loaded;
    };
  }

  private static String lines(List<ManifestError> errors) {
    var lines =
        errors.stream()
            .limit(MAX_LISTED_ERRORS)
            .map(error -> "\n  " + error)
            .collect(Collectors.joining());
    return errors.size() <= MAX_LISTED_ERRORS
        ? lines
        : lines + "\n  and %d more".formatted(errors.size() - MAX_LISTED_ERRORS);
  }

  /**
   * Computes the effect of the change on the fabric with a dry run.
   *
   * @throws CommandException if the change is rejected
   */
  public DryRunResult forecast() throws IOException {
    var desired = desired().intent();
    var registered = location.registered();
    var snapshot = location.fabricSnapshot(registered);
    if (!desired.fabric().cluster().equals(snapshot.cluster())) {
      throw CommandException.refused(
          ("the change would rename the Fabric to %s, but this authority"
                  + " belongs to fabric %s; restore the original name")
              .formatted(desired.fabric().cluster(), snapshot.cluster()));
    }
    var before = intent(current);
    return DryRun.of(
        snapshot,
        before == null ? null : registered.withoutRevoked(before),
        registered.withoutRevoked(desired),
        location.node()::hostConfig);
  }

  private static @Nullable Intent intent(IntentLoadResult result) {
    return result instanceof IntentLoadResult.Loaded(var intent, _, _) ? intent : null;
  }

  /**
   * Returns whether a problem that the authority reports refers to a file that this change wrote.
   */
  boolean isCauseOf(Problem problem) {
    return change.put().containsKey(problem.subject())
        && proposed.errors().stream()
            .noneMatch(error ->
                error.isWarning()
                    && error.file().equals(problem.subject())
                    && error.fix().equals(problem.fix()));
  }

  void write() throws IOException {
    change.applyTo(location.manifests().directory());
  }

  void undo() throws IOException {
    if (before instanceof DirectorySnapshot.Complete whole) {
      change.inverse(whole).applyTo(location.directories().intent());
    }
  }
}
