// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.persistence.EntityNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects the replies and published records that the cloud node processes report, with the arrival time of each reply. Thread-safe.
 */
final class FailoverLedger {
    private static final String CLUSTER = EntityNames.prefix(EntityKind.CLUSTER);

    /**
     * A continuous stream of requests from the clients on one node to one entity.
     */
    record Way(String node, String entity) {}

    private final Map<Way, List<Long>> answers = new HashMap<>();
    private final Map<String, Integer> decided = new TreeMap<>();
    private final Map<String, Set<Long>> revisions = new TreeMap<>();
    private final Set<Word.Published> published = new HashSet<>();

    synchronized void enter(String node, Word word) {
        switch (word) {
            case Word.State _ -> {}
            case Word.Told(var entity, int events, long revision) -> {
                decided.merge(entity, events, Integer::sum);
                if (revision > 0) {
                    revisions.computeIfAbsent(entity, _ -> new HashSet<>()).add(revision);
                }
                if (revision > 0 || entity.startsWith(CLUSTER)) {
                    answers.computeIfAbsent(new Way(node, entity), _ -> new ArrayList<>())
                            .add(System.nanoTime());
                }
            }
            case Word.Published record -> published.add(record);
        }
    }

    /**
     * Returns the number of events that were acknowledged to clients, by entity.
     */
    synchronized Map<String, Integer> decided() {
        return new TreeMap<>(decided);
    }

    /**
     * Returns the declared revisions that were acknowledged to clients, by entity.
     */
    synchronized Map<String, Set<Long>> revisions() {
        var copy = new TreeMap<String, Set<Long>>();
        revisions.forEach((entity, known) -> copy.put(entity, Set.copyOf(known)));
        return copy;
    }

    synchronized Set<Word.Published> published() {
        return Set.copyOf(published);
    }

    /**
     * Removes the request streams of a node whose process has exited.
     */
    synchronized void ended(String node) {
        answers.keySet().removeIf(way -> way.node().equals(node));
    }

    /**
     * Returns the number of replies that the clients on a node received after {@code since}, a {@link System#nanoTime} value.
     */
    synchronized int answers(String node, long since) {
        return (int)
                answers.entrySet().stream()
                        .filter(way -> way.getKey().node().equals(node))
                        .flatMap(way -> way.getValue().stream())
                        .filter(time -> time > since)
                        .count();
    }

    /**
     * Returns the request streams of the given nodes that have had no reply after {@code since}. A node that has no stream yet is represented by a placeholder.
     */
    synchronized Set<Way> unanswered(Set<String> nodes, long since) {
        var open = new HashSet<Way>();
        for (var node : nodes) {
            open.add(new Way(node, "all"));
        }
        answers.forEach((way, times) -> {
            open.remove(new Way(way.node(), "all"));
            if (nodes.contains(way.node()) && times.getLast() <= since) {
                open.add(way);
            }
        });
        return open;
    }

    /**
     * Returns the longest interval without a reply for each request stream of the given nodes, from {@code from} until now.
     */
    synchronized Map<Way, Duration> silences(Set<String> nodes, long from) {
        var silences = new HashMap<Way, Duration>();
        answers.forEach((way, times) -> {
            if (nodes.contains(way.node())) {
                silences.put(way, longestSilence(times, from, System.nanoTime()));
            }
        });
        return silences;
    }

    private static Duration longestSilence(List<Long> times, long from, long to) {
        long longest = 0;
        long last = from;
        for (long time : times) {
            if (time > from) {
                longest = Math.max(longest, time - last);
                last = time;
            }
        }
        return Duration.ofNanos(Math.max(longest, to - last));
    }
}
