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
 * The active faults of a node, with at most one message per component. The messages describe what a
 * user can do. A component keeps retrying while it has a fault, and clears the fault when it
 * recovers. Thread-safe.
 */
public final class ActiveFaults {
    private static final Logger LOG = LoggerFactory.getLogger(ActiveFaults.class);

    private final ConcurrentSkipListMap<String, String> active = new ConcurrentSkipListMap<>();
    private volatile Listener listener = (_, _, _) -> {};

    /** A listener that is called when a fault is raised, changed or cleared. Must not block. */
    @FunctionalInterface
    public interface Listener {
        void changed(String component, String message, boolean cleared);
    }

    /** Sets the listener, replacing any previous listener. */
    public void setListener(Listener newListener) {
        listener = newListener;
    }

    /**
     * Raises or updates the fault of a component. A repeated identical message is not logged again.
     */
    public void raise(String component, @Nullable String description) {
        var message = description == null ? "failed without an error message" : description;
        if (!message.equals(active.put(component, message))) {
            LOG.atWarn().addKeyValue("part", component).log("{}", message);
            listener.changed(component, message, false);
        }
    }

    /** Raises the fault of a component, or clears it if the message is null. */
    public void set(String component, @Nullable String message) {
        if (message == null) {
            clear(component);
        } else {
            raise(component, message);
        }
    }

    /** Clears the fault of a component, if it has one. */
    public void clear(String component) {
        var message = active.remove(component);
        if (message != null) {
            listener.changed(component, message, true);
            LOG.atInfo().addKeyValue("part", component).log("fault cleared");
        }
    }

    /** Returns a snapshot of the active faults, by component. */
    public SortedMap<String, String> active() {
        return Collections.unmodifiableSortedMap(new TreeMap<>(active));
    }
}
