// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.Address;
import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * How often a node may ask whether it can join. For each answer Akka walks all its settings, which
 * costs as much as dozens of other messages; who gets none asks again. Goes by the sender that a
 * message names, which {@link ArteryTls} proves. Thread-safe.
 */
final class JoinRateLimiter {
    private final KeyedLimiter<String> requests =
            new KeyedLimiter<>(FloodLimits.CLUSTER_JOINS, FloodLimits.MAX_JOIN_SENDERS);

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
        return isCloud(host) || requests.bucket(host).tryTakeWhole(Instant.EPOCH.plusNanos(nanos));
    }
}
