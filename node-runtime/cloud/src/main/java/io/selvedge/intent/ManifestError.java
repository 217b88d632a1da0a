// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.Comparator;

/**
 * One reason why manifests are refused, and what to do about it. Lines and columns count from 1;
 * what was never a text has none.
 */
public record ManifestError(
        String file, int line, int column, String field, String problem, String fix)
        implements Comparable<ManifestError> {
    /** Stands in a fix for the name of the cluster, which one object does not know. */
    public static final String CLUSTER = "CLUSTER";

    private static final Comparator<ManifestError> ORDER =
            Comparator.comparing(ManifestError::file)
                    .thenComparingInt(ManifestError::line)
                    .thenComparingInt(ManifestError::column)
                    .thenComparing(ManifestError::field)
                    .thenComparing(ManifestError::problem);

    ManifestError in(String cluster) {
        return new ManifestError(
                file, line, column, field, problem, fix.replace(CLUSTER + ".", cluster + "."));
    }

    @Override
    public int compareTo(ManifestError other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        String where = field.isEmpty() ? "" : field + ": ";
        String at = line == 0 ? file : file + ":" + line + ":" + column;
        return at + ": " + where + problem + "; " + fix;
    }
}
