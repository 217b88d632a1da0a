// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The active faults of a node, with at most one message per component. The messages describe what a user can do. A component keeps retrying while it has a fault, and clears the fault when it recovers. Thread-safe.
 */
public final class Faults {
    private static final Logger LOG = LoggerFactory.getLogger(Faults.class);

    private final ConcurrentSkipListMap<String, String> standing = new ConcurrentSkipListMap<>();
    private volatile Listener listener = (_, _, _) -> {};

    /**
     * A listener that is called when a fault is raised, changed or cleared. Must not block.
     */
    @FunctionalInterface
    public interface Listener {
        void changed(String part, String words, boolean mended);
    }

    /**
     * Sets the listener, replacing any previous listener.
     */
    public void tell(Listener told) {
        listener = told;
    }

    /**
     * Raises or updates the fault of a component. A repeated identical message is not logged again.
     */
    public void say(String part, @Nullable String what) {
        var words = what == null ? "failed without an error message" : what;
        if (!words.equals(standing.put(part, words))) {
            LOG.atWarn().addKeyValue("part", part).log("{}", words);
            listener.changed(part, words, false);
        }
    }

    /**
     * Clears the fault of a component, if it has one.
     */
    public void clear(String part) {
        var words = standing.remove(part);
        if (words != null) {
            listener.changed(part, words, true);
            LOG.atInfo().addKeyValue("part", part).log("fault cleared");
        }
    }

    /**
     * Returns a snapshot of the active faults, by component.
     */
    public SortedMap<String, String> standing() {
        return Collections.unmodifiableSortedMap(new TreeMap<>(standing));
    }
}
