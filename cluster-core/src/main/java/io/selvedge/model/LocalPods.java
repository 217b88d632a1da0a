// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.Comparator;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The pods of services that a node really runs, by the node itself, and where the API is wrong
 * about them. It overrules the API only where it says so: what a node said before it fell silent
 * hides no pod that came later.
 *
 * @param unheard whether the node has been cut off for so long that the API takes it for dead
 */
public record LocalPods(SortedSet<Entry> entries, boolean unheard) implements Payload {
    public static final LocalPods NONE = new LocalPods(new TreeSet<>(), false);

    public LocalPods {
        entries = Collections.unmodifiableSortedSet(new TreeSet<>(entries));
    }

    /** What the node says against the API. */
    public enum Claim {
        /** Nothing: it runs, and whether it is ready the API knows. */
        RUNNING,
        READY,
        UNREADY,
        /** Nothing of that name runs at that address. */
        GONE
    }

    /**
     * One address of a pod, for one service. Their order tells all apart that differ, so that sets
     * of them are equal only where they say the same.
     *
     * @param service as {@code namespace/name}
     * @param basis the version of the service that the API has to go beyond to have the last word
     * @param since when the claim was made, in seconds of the node's wall clock
     */
    public record Entry(
            String service, String pod, IpAddress address, Claim claim, Version basis, long since)
            implements Comparable<Entry> {
        /** By what they speak of, whatever they say. */
        public static final Comparator<Entry> BY_POD =
                Comparator.comparing(Entry::service)
                        .thenComparing(Entry::pod)
                        .thenComparing(Entry::address);

        private static final Comparator<Entry> ORDER =
                BY_POD.thenComparing(Entry::claim)
                        .thenComparing(Entry::basis)
                        .thenComparingLong(Entry::since);

        @Override
        public int compareTo(Entry other) {
            return ORDER.compare(this, other);
        }
    }

    @Override
    public RecordType type() {
        return RecordType.LOCAL_PODS;
    }
}
