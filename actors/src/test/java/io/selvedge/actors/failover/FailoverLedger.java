// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.persistence.PersistenceIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects the replies and published records that the cloud node processes report, with the arrival
 * time of each reply. Thread-safe.
 */
final class FailoverLedger {
  private static final String FABRIC_PREFIX = PersistenceIds.prefix(EntityKind.FABRIC);

  /** A continuous stream of requests from the clients on one node to one entity. */
  record RequestStream(String node, String entity) {}

  private final Map<RequestStream, List<Long>> replies = new HashMap<>();
  private final Map<String, Integer> decided = new TreeMap<>();
  private final Map<String, Set<Long>> revisions = new TreeMap<>();
  private final Set<CloudProcessMessage.Published> published = new HashSet<>();

  synchronized void add(String node, CloudProcessMessage message) {
    switch (message) {
      case CloudProcessMessage.State _ -> {}
      case CloudProcessMessage.Reply(var entity, int events, long revision) -> {
        decided.merge(entity, events, Integer::sum);
        if (revision > 0) {
          revisions.computeIfAbsent(entity, _ -> new HashSet<>()).add(revision);
        }
        if (revision > 0 || entity.startsWith(FABRIC_PREFIX)) {
          replies
              .computeIfAbsent(new RequestStream(node, entity), _ -> new ArrayList<>())
              .add(System.nanoTime());
        }
      }
      case CloudProcessMessage.Published record -> published.add(record);
    }
  }

  /** Returns the number of events that were acknowledged to clients, by entity. */
  synchronized Map<String, Integer> decided() {
    return new TreeMap<>(decided);
  }

  /** Returns the declared revisions that were acknowledged to clients, by entity. */
  synchronized Map<String, Set<Long>> revisions() {
    var copy = new TreeMap<String, Set<Long>>();
    revisions.forEach((entity, known) -> copy.put(entity, Set.copyOf(known)));
    return copy;
  }

  synchronized Set<CloudProcessMessage.Published> published() {
    return Set.copyOf(published);
  }

  /** Removes the request streams of a node whose process has exited. */
  synchronized void processExited(String node) {
    replies.keySet().removeIf(stream -> stream.node().equals(node));
  }

  /**
   * Returns the number of replies that the clients on a node received after {@code since}, a {@link
   * System#nanoTime} value.
   */
  synchronized int replies(String node, long since) {
    return (int)
        replies.entrySet().stream()
            .filter(stream -> stream.getKey().node().equals(node))
            .flatMap(stream -> stream.getValue().stream())
            .filter(time -> time > since)
            .count();
  }

  /**
   * Returns the request streams of the given nodes that have had no reply after {@code since}. A
   * node that has no stream yet is represented by a placeholder.
   */
  synchronized Set<RequestStream> unanswered(Set<String> nodes, long since) {
    var pending = new HashSet<RequestStream>();
    for (var node : nodes) {
      pending.add(new RequestStream(node, "all"));
    }
    replies.forEach((stream, times) -> {
      pending.remove(new RequestStream(stream.node(), "all"));
      if (nodes.contains(stream.node()) && times.getLast() <= since) {
        pending.add(stream);
      }
    });
    return pending;
  }

  /**
   * Returns the longest interval without a reply for each request stream of the given nodes, from
   * {@code from} until now.
   */
  synchronized Map<RequestStream, Duration> longestGaps(Set<String> nodes, long from) {
    var longestGaps = new HashMap<RequestStream, Duration>();
    replies.forEach((stream, times) -> {
      if (nodes.contains(stream.node())) {
        longestGaps.put(stream, longestGap(times, from, System.nanoTime()));
      }
    });
    return longestGaps;
  }

  private static Duration longestGap(List<Long> times, long from, long to) {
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
