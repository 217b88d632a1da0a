// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import io.selvedge.plan.service.ServiceEndpointSelector.Verdict;
import java.util.Comparator;
import java.util.List;

/**
 * A Service endpoint with its rank in DNS answers. Unlike {@link ServiceEndpointSelector}, DNS
 * omits only endpoints that are not ready and still lists unreachable ones, because the members of
 * a StatefulSet must find each other during a network partition.
 *
 * <p>An address on a LAN is published only within its site, because sites may use the same range.
 * Elsewhere, a host-network endpoint has its node's gateway address, and a device is omitted.
 *
 * @param nearness the first topology level that the endpoint shares with this node; {@code ALL} if
 *     no topology preference applies
 * @param onLan whether the result depends on the client's site
 * @param omitted whether the endpoint is left out regardless of its verdict
 */
public record DnsRankedEndpoint(
    ServiceEndpointCandidate candidate,
    Verdict verdict,
    TopologyLevel nearness,
    boolean onLan,
    boolean omitted) {
  /**
   * The endpoint selection results in the order in which DNS answers list them, best first. Results
   * that exclude an endpoint from DNS answers come last.
   */
  private static final List<Verdict> RANKS =
      List.of(
          Verdict.CHOSEN,
          Verdict.FLAPPING,
          Verdict.DOWN,
          Verdict.NOT_ALLOWED,
          Verdict.DRAINING,
          Verdict.UNREADY,
          Verdict.STALE);

  /** Orders endpoints from best to worst, by verdict and then by topological distance. */
  public static final Comparator<DnsRankedEndpoint> ORDER =
      Comparator.comparing(DnsRankedEndpoint::omitted)
          .thenComparingInt(each -> RANKS.indexOf(each.verdict))
          .thenComparing(DnsRankedEndpoint::nearness);

  static DnsRankedEndpoint of(
      ServiceEndpointCandidate candidate,
      ServiceSpec spec,
      boolean nearest,
      EndpointReachabilitySnapshot locality) {
    var pod = candidate.pod();
    var steps =
        !spec.options().topologyLevels().isEmpty()
            ? spec.options().topologyLevels()
            : nearest ? List.of(TopologyLevel.values()) : List.<TopologyLevel>of();
    boolean onLan = locality.isOnLan(candidate);
    var address =
        onLan && !locality.shares(TopologyLevel.SITE, pod.node(), "")
            ? locality.addressInTunnels(candidate)
            : candidate.address();
    return new DnsRankedEndpoint(
        address == null ? candidate : candidate.withAddress(address),
        verdict(candidate, spec, locality),
        steps.stream()
            .filter(step ->
                !candidate.isRemote() && locality.shares(step, pod.node(), pod.attributes().zone()))
            .findFirst()
            .orElse(TopologyLevel.ALL),
        onLan,
        address == null);
  }

  DnsRankedEndpoint omit() {
    return new DnsRankedEndpoint(candidate, verdict, nearness, onLan, true);
  }

  /** Returns whether the endpoint is ready and this node can reach it. */
  public boolean isWorking() {
    return verdict == Verdict.CHOSEN || verdict == Verdict.FLAPPING;
  }

  /** Returns whether the endpoint is included in DNS answers. */
  public boolean isPublished() {
    return !omitted && RANKS.indexOf(verdict) <= RANKS.indexOf(Verdict.NOT_ALLOWED);
  }

  private static Verdict verdict(
      ServiceEndpointCandidate candidate, ServiceSpec spec, EndpointReachabilitySnapshot locality) {
    var condition = candidate.pod().attributes().condition();
    if (candidate.isGone()) {
      return Verdict.STALE;
    }
    if (condition != EndpointCondition.READY && !spec.options().publishNotReady()) {
      return condition == EndpointCondition.DRAINING ? Verdict.DRAINING : Verdict.UNREADY;
    }
    var route = locality.route(candidate);
    return route.reach() == EndpointReachabilitySnapshot.Reachability.NONE
        ? Verdict.NOT_ALLOWED
        : switch (route.link().state()) {
          case STABLE -> Verdict.CHOSEN;
          case FLAPPING -> Verdict.FLAPPING;
          case INTERRUPTED, DOWN -> Verdict.DOWN;
        };
  }
}
