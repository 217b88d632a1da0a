// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import io.selvedge.model.Intent.ServiceIntent;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Splits a service that has too many pods for one record into parts. The first part has the
 * service's name, and the others are named {@code name#1} and so on. Adding or removing a pod moves
 * at most one other pod to another part, so a node that has only some of the updated parts still
 * has a nearly complete pod list.
 */
public final class ServiceRecordSplitter {
    /** The number of pods in the first part. */
    static final int FIRST_PART_PODS = 40;

    private static final int MAX_EXTRA_PARTS = 63;
    private static final String SUBJECT_PREFIX = "service:";

    private ServiceRecordSplitter() {}

    /** Returns the name of the service that a part belongs to. */
    public static String serviceOf(String part) {
        int number = part.indexOf('#');
        return number < 0 ? part : part.substring(0, number);
    }

    /** Returns the record subject for a service part. */
    public static Subject subject(String cluster, String part) {
        return new Subject(cluster, SUBJECT_PREFIX + part);
    }

    /**
     * Returns the name of the service part for a record subject, or null if the subject is not a
     * service part.
     */
    public static @Nullable String of(Subject subject) {
        return subject.uid().startsWith(SUBJECT_PREFIX)
                ? subject.uid().substring(SUBJECT_PREFIX.length())
                : null;
    }

    /** Splits a service and returns its parts by name. */
    static SortedMap<String, ServiceIntent> split(String id, ServiceIntent whole) {
        var parts = new TreeMap<String, SortedMap<String, SortedSet<ServiceSpec.Pod>>>();
        int placed = 0;
        for (var node : whole.podsByNode().entrySet()) {
            for (var pod : node.getValue()) {
                int hash = Objects.hash(node.getKey(), pod.name(), String.valueOf(pod.address()));
                var part =
                        placed++ < FIRST_PART_PODS
                                ? id
                                : id + "#" + (1 + Math.floorMod(hash, MAX_EXTRA_PARTS));
                parts.computeIfAbsent(part, _ -> new TreeMap<>())
                        .computeIfAbsent(node.getKey(), _ -> new TreeSet<>())
                        .add(pod);
            }
        }
        var split = new TreeMap<String, ServiceIntent>();
        parts.forEach((part, pods) -> split.put(part, new ServiceIntent(whole.spec(), pods)));
        return split;
    }
}
