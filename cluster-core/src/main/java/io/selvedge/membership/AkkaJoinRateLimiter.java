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
 * Rate-limits Akka cluster join requests ({@code InitJoin}) per node. Akka compares its whole
 * configuration for each request, which costs as much as dozens of other messages. A node whose
 * request is dropped retries. Nodes are identified by the message's sender, which {@link
 * AkkaArteryTlsProvider} authenticates. Thread-safe.
 */
final class AkkaJoinRateLimiter {
  private final KeyedLimiter<String> requests =
      new KeyedLimiter<>(FloodLimits.CLUSTER_JOINS, FloodLimits.MAX_JOIN_SENDERS);

  private Set<String> cloud = Set.of();

  /**
   * Exempts the given cloud nodes from the limit on join requests. The authority's entities wait
   * for these nodes to join, so a delayed join would delay the entities too.
   */
  synchronized void exempt(List<IpAddress> nodes) {
    cloud = nodes.stream().map(AkkaAddressConverter::of).collect(Collectors.toSet());
  }

  synchronized boolean isCloud(String host) {
    return cloud.contains(host);
  }

  synchronized boolean allows(Address node, long nanos) {
    var host = node.getHost().orElse("");
    return isCloud(host) || requests.bucket(host).tryTakeWhole(Instant.EPOCH.plusNanos(nanos));
  }
}
