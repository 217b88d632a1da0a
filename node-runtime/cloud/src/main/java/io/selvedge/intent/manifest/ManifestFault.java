// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.Located;
import io.selvedge.intent.ManifestError;

/**
 * Thrown when a manifest document is invalid. Passes the {@link ManifestError} that stopped the parsing up to the reader.
 */
public final class ManifestFault extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient ManifestError error;

    ManifestFault(ManifestError error) {
        super(error.toString(), null, false, false);
        this.error = error;
    }

    ManifestFault(Located<?> value, String problem, String fix) {
        this(value.place().error(problem, fix));
    }

    public ManifestError error() {
        return error;
    }
}
