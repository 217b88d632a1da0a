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
 * How a service with more pods than a record holds is cut: the first part bears its name, the
 * others {@code name#1} and so on. A pod that comes or goes moves at most one other, so that the
 * parts may arrive in any order.
 */
public final class ServiceParts {
    /** The pods of the first part. */
    static final int FIRST = 40;

    private static final int OTHERS = 63;
    private static final String SUBJECT = "service:";

    private ServiceParts() {}

    /** The service that a part is of. */
    public static String serviceOf(String part) {
        int number = part.indexOf('#');
        return number < 0 ? part : part.substring(0, number);
    }

    /** What the records of a part are about. */
    public static Subject subject(String cluster, String part) {
        return new Subject(cluster, SUBJECT + part);
    }

    /** The part that a record is about; null for a subject that is none. */
    public static @Nullable String of(Subject subject) {
        return subject.uid().startsWith(SUBJECT) ? subject.uid().substring(SUBJECT.length()) : null;
    }

    /** All parts, by their names. */
    static SortedMap<String, ServiceIntent> cut(String id, ServiceIntent whole) {
        var parts = new TreeMap<String, SortedMap<String, SortedSet<ServiceSpec.Pod>>>();
        int placed = 0;
        for (var node : whole.podsByNode().entrySet()) {
            for (var pod : node.getValue()) {
                int hash = Objects.hash(node.getKey(), pod.name(), String.valueOf(pod.address()));
                var part = placed++ < FIRST ? id : id + "#" + (1 + Math.floorMod(hash, OTHERS));
                parts.computeIfAbsent(part, _ -> new TreeMap<>())
                        .computeIfAbsent(node.getKey(), _ -> new TreeSet<>())
                        .add(pod);
            }
        }
        var cut = new TreeMap<String, ServiceIntent>();
        parts.forEach((part, pods) -> cut.put(part, new ServiceIntent(whole.spec(), pods)));
        return cut;
    }
}
