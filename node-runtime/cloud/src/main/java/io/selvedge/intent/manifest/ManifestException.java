// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ValueWithLocation;

/**
 * Thrown when a manifest document is invalid. Passes the {@link ManifestError} that stopped the
 * parsing up to the reader.
 */
public final class ManifestException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient ManifestError error;

  ManifestException(ManifestError error) {
    super(error.toString(), null, false, false);
    this.error = error;
  }

  ManifestException(ValueWithLocation<?> value, String problem, String fix) {
    this(value.location().error(problem, fix));
  }

  public ManifestError error() {
    return error;
  }
}
