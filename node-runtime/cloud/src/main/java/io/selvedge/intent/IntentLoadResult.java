// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent;
import java.util.List;

/**
 * The result of reading and assembling the intent. Only a {@link Loaded} result may change the
 * fabric.
 */
public sealed interface IntentLoadResult {
  /**
   * A successfully assembled intent, with the errors for any objects that were rejected.
   *
   * @param errors the errors, sorted by file and line
   * @param good the objects that the intent was assembled from
   */
  record Loaded(Intent intent, List<ManifestError> errors, LastGoodManifestObjects good)
      implements IntentLoadResult {
    public Loaded {
      errors = List.copyOf(errors);
    }
  }

  /**
   * Indicates that no intent could be assembled from the manifests. The errors are sorted by file
   * and line.
   */
  record Rejected(List<ManifestError> errors) implements IntentLoadResult {
    public Rejected {
      errors = errors.stream().sorted().toList();
    }
  }

  /**
   * Indicates that no consistent snapshot of the source could be read, for example because the
   * directory is missing, has no manifests, or changes continuously.
   */
  record Unreadable(String reason) implements IntentLoadResult {}

  /** Returns the errors in the manifests, or an empty list if the source could not be read. */
  default List<ManifestError> errors() {
    return List.of();
  }

  /** Returns a loaded result with additional errors. Other results are returned unchanged. */
  default IntentLoadResult with(List<ManifestError> more) {
    return this instanceof Loaded(var intent, var errors, var good)
        ? new Loaded(intent, ImmutableCopies.concat(errors, more), good)
        : this;
  }

  /** Returns the errors for which validation fails, which are all errors except warnings. */
  default List<ManifestError> validationErrors() {
    return errors().stream().filter(error -> !error.isWarning()).toList();
  }

  /** Returns this result, or a {@link Rejected} result if a loaded intent has validation errors. */
  default IntentLoadResult strict() {
    return this instanceof Loaded && !validationErrors().isEmpty()
        ? new Rejected(validationErrors())
        : this;
  }
}
