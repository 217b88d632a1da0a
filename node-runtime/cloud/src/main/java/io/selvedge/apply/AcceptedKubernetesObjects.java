// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentSourceReadResult.Rejection;
import io.selvedge.intent.IntentSourceReadResult.Snapshot;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestChange;
import io.selvedge.intent.manifest.ManifestReader;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.TreeSet;

/** The Kubernetes objects that the authority last accepted, as the base of a predicted change. */
record AcceptedKubernetesObjects(List<DeclaredManifestObject> objects) {
  AcceptedKubernetesObjects {
    if (objects.isEmpty()) {
      throw CommandException.failed(
          "the authority has not stored any Kubernetes objects yet; for the cause, run:"
              + " selvedge doctor");
    }
  }

  /** Returns the objects after those of the given files were added or have replaced them. */
  Snapshot with(ManifestChange change) {
    var files = new DirectorySnapshot.Complete(change.put(), new TreeSet<>());
    var added =
        Snapshot.concat(
            files.files().keySet().stream()
                .map(file -> ManifestReader.read(file, ManifestInputReader.text(files, file), true))
                .toList());
    var keys = new HashSet<String>();
    added.declarations().forEach(each -> keys.add(each.key()));
    var all = new ArrayList<>(objects);
    all.removeIf(each -> keys.contains(each.key()));
    all.addAll(added.declarations());
    return new Snapshot(
        all, added.rejections().stream().map(AcceptedKubernetesObjects::ignoreOtherKind).toList());
  }

  /** Turns the error for a kind such as Deployment into a warning, as Kubernetes accepts it. */
  private static Rejection ignoreOtherKind(Rejection rejection) {
    var error = rejection.error();
    if (!rejection.key().isEmpty() || error.category() != ManifestError.Category.UNKNOWN_KIND) {
      return rejection;
    }
    var location = new SourceLocation(error.file(), error.line(), error.column(), error.field());
    return new Rejection(
        "",
        location.warning(error.problem(), "the prediction ignores this object"),
        rejection.restriction());
  }
}
