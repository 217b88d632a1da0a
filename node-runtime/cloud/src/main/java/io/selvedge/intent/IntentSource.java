// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.function.Consumer;

/**
 * A place that intent comes from: a folder of manifests, or the Kubernetes API.
 *
 * <p>Once started, a source tells its listener what is declared first, and then each time that it
 * differs; calls never overlap, and none begins after {@link #close} returned. The listener keeps
 * the last that was good: a source never repeats it, and never invents a deletion when it cannot
 * read.
 */
public interface IntentSource extends AutoCloseable {
    /** Begins; at most once. */
    void start(Consumer<Declared> listener);

    @Override
    void close();
}
