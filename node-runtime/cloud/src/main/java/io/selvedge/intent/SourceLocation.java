// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

/**
 * Where something stands in a manifest: lines and columns count from 1, and are 0 in what was never
 * a text.
 *
 * @param field the path from the document's top, as {@code spec.podCIDRs[0]}
 */
public record SourceLocation(String file, int line, int column, String field) {
    private static final int LENGTH_MAX = 300;

    /** How other errors point here. */
    String brief() {
        return line == 0 ? file : file + ":" + line;
    }

    public ManifestError error(String problem, String fix) {
        return new ManifestError(file, line, column, shortened(field), shortened(problem), fix);
    }

    /** Manifests may hold megabytes where a word belongs; errors are read by people. */
    private static String shortened(String text) {
        return text.length() <= LENGTH_MAX ? text : text.substring(0, LENGTH_MAX) + "...";
    }
}
