// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.Address;
import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * How often a node may ask whether it can join. For each answer Akka walks all its settings, which
 * costs as much as dozens of other messages; who gets none asks again. Goes by the sender that a
 * message names, which {@link ArteryTls} proves. Thread-safe.
 */
final class JoinRateLimiter {
    /** Less than an edge pauses, and than any node waits before it forms a cluster. */
    static final Duration BETWEEN = Duration.ofSeconds(2);

    /** What has waited for a connection comes together. */
    static final int AT_ONCE = 3;

    private static final int NODES_MAX = 4_096;

    /** By host, when all that it asked is paid for. */
    private final LinkedHashMap<String, Long> paidAt = new LinkedHashMap<>();

    private Set<String> cloud = Set.of();

    /** Entities wait for these to join. */
    synchronized void exempt(List<IpAddress> nodes) {
        cloud = nodes.stream().map(AkkaHost::of).collect(Collectors.toSet());
    }

    synchronized boolean isCloud(String host) {
        return cloud.contains(host);
    }

    synchronized boolean allows(Address node, long nanos) {
        var host = node.getHost().orElse("");
        if (isCloud(host)) {
            return true;
        }
        long owed = Math.max(0, paidAt.getOrDefault(host, nanos) - nanos) + BETWEEN.toNanos();
        if (owed > AT_ONCE * BETWEEN.toNanos()) {
            return false;
        }
        paidAt.putLast(host, nanos + owed);
        if (paidAt.size() > NODES_MAX) {
            paidAt.pollFirstEntry();
        }
        return true;
    }
}
