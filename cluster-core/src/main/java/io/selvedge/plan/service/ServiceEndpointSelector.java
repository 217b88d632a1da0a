// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import io.selvedge.model.ServiceSpec.TrafficDistribution;
import io.selvedge.plan.service.EndpointReachabilitySnapshot.Reachability;
import io.selvedge.replication.service.GlobalService;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;

/**
 * Selects the Service endpoints that receive new connections on one node, and records why each
 * other endpoint is excluded. It first removes endpoints that cannot or must not be used. It then
 * applies each preference in turn, skipping a preference that would leave no endpoint. An endpoint
 * that is known to be down is therefore never selected while a working one is reachable.
 */
public final class ServiceEndpointSelector {
  /**
   * The number of latency classes by which an endpoint must be slower than the nearest endpoint to
   * be excluded. Each class doubles the round-trip time, so 2 means about four times as slow.
   */
  static final int FAR = 2;

  private final ServiceSpec spec;
  private final EndpointReachabilitySnapshot locality;
  private final List<EvaluatedEndpoint> evaluations = new ArrayList<>();
  private final List<EvaluatedEndpoint> remaining = new ArrayList<>();
  private SelectionRule rule = SelectionRule.ALL;

  /**
   * The outcome of endpoint selection: {@code CHOSEN}, or the reason why the endpoint receives no
   * new connections.
   */
  public enum Verdict {
    CHOSEN,
    STALE,
    UNREADY,
    NOT_ALLOWED,
    NOT_LOCAL,
    DOWN,
    DRAINING,
    UNCONFIRMED,
    UNENCRYPTED,
    FLAPPING,
    FAR,
    NOT_NEAREST;

    /** Returns whether existing flows to an excluded endpoint may continue. */
    boolean keepsExistingFlows() {
      return switch (this) {
        case DRAINING, UNCONFIRMED, UNENCRYPTED, FLAPPING, FAR, NOT_NEAREST -> true;
        case CHOSEN, STALE, UNREADY, NOT_ALLOWED, NOT_LOCAL, DOWN -> false;
      };
    }
  }

  /** The traffic policy, topology hint or topology level that determined the selection. */
  public enum SelectionRule {
    LOCAL_POLICY,
    NODE_HINTS,
    ZONE_HINTS,
    NODE,
    SITE,
    ZONE,
    REGION,
    ALL,
    /** The own cluster has no usable endpoint, but a cluster in the same zone has. */
    CLUSTER_ZONE,
    CLUSTER_REGION,
    ALL_CLUSTERS,
    /** A ClusterSet IP without a traffic distribution uses the endpoints of every cluster. */
    CLUSTER_SET
  }

  /**
   * An endpoint with its route and the outcome of the selection.
   *
   * @param to the destination address for packets to the endpoint
   */
  public record EvaluatedEndpoint(
      ServiceEndpointCandidate candidate,
      Reachability reach,
      IpAddress to,
      FlapDampedLinkState link,
      Verdict verdict) {
    private ServiceSpec.PodAttributes attributes() {
      return candidate.pod().attributes();
    }
  }

  /**
   * Runs the selection.
   *
   * @param local whether only endpoints on the local node may be selected
   */
  ServiceEndpointSelector(
      ServiceSpec spec,
      List<ServiceEndpointCandidate> candidates,
      boolean local,
      EndpointReachabilitySnapshot locality) {
    this.spec = spec;
    this.locality = locality;
    for (var candidate : candidates) {
      var route = locality.route(candidate);
      remaining.add(
          new EvaluatedEndpoint(
              candidate, route.reach(), route.to(), route.link(), Verdict.CHOSEN));
    }
    var ready = remaining.stream().filter(each -> isReady(each) && !isRemote(each)).toList();
    require(each -> !each.candidate().isGone(), Verdict.STALE);
    require(each -> each.attributes().condition() != EndpointCondition.UNREADY, Verdict.UNREADY);
    require(each -> each.reach() != Reachability.NONE, Verdict.NOT_ALLOWED);
    // A global Service applies its traffic policy only in the own cluster, unlike a
    // ServiceImport.
    var export = spec.options().export();
    require(
        each -> !local || (isRemote(each) && export == null) || each.reach() == Reachability.LOCAL,
        Verdict.NOT_LOCAL);
    boolean nearest = spec.distribution() == TrafficDistribution.NEAREST && !local;
    require(
        each ->
            !nearest || isRemote(each) || levels().stream().anyMatch(level -> shares(level, each)),
        Verdict.NOT_NEAREST);
    require(each -> each.link().state() != FlapDampedLinkState.State.DOWN, Verdict.DOWN);
    prefer(each -> each.link().state() != FlapDampedLinkState.State.INTERRUPTED, Verdict.DOWN);
    prefer(ServiceEndpointSelector::isReady, Verdict.DRAINING);
    prefer(each -> !each.candidate().lastResort(), Verdict.UNCONFIRMED);
    var proximity =
        export != null && export.trafficDistribution().isEmpty()
            ? GlobalService.Proximity.CLUSTER
            : preferNearestClusters();
    prefer(each -> each.reach() != Reachability.UNDERLAY, Verdict.UNENCRYPTED);
    prefer(each -> each.link().state() == FlapDampedLinkState.State.STABLE, Verdict.FLAPPING);
    if (proximity != GlobalService.Proximity.CLUSTER) {
      rule =
          switch (proximity) {
            case ZONE -> SelectionRule.CLUSTER_ZONE;
            case REGION -> SelectionRule.CLUSTER_REGION;
            case CLUSTER, ALL -> SelectionRule.ALL_CLUSTERS;
          };
    } else if (remaining.stream().anyMatch(ServiceEndpointSelector::isRemote)) {
      rule = SelectionRule.CLUSTER_SET;
    } else if (local) {
      rule = SelectionRule.LOCAL_POLICY;
    } else if (nearest) {
      preferNearest();
    } else if (remaining.stream().allMatch(ServiceEndpointSelector::isReady)) {
      preferHinted(ready);
    }
    evaluations.addAll(0, remaining);
  }

  public SelectionRule rule() {
    return rule;
  }

  /** Returns all endpoints with their verdicts, the selected ones first. */
  public List<EvaluatedEndpoint> evaluations() {
    return Collections.unmodifiableList(evaluations);
  }

  private List<TopologyLevel> levels() {
    var levels = spec.options().topologyLevels();
    return levels.isEmpty() ? List.of(TopologyLevel.values()) : levels;
  }

  /** Keeps the first non-empty set of: own cluster, clusters in its zone, in its region, all. */
  private GlobalService.Proximity preferNearestClusters() {
    for (var proximity : GlobalService.Proximity.values()) {
      if (prefer(each -> each.candidate().proximity() == proximity, Verdict.NOT_NEAREST)) {
        return proximity;
      }
    }
    return GlobalService.Proximity.CLUSTER;
  }

  private static boolean isRemote(EvaluatedEndpoint each) {
    return each.candidate().isRemote();
  }

  private void preferNearest() {
    preferLowLatency();
    for (var level : levels()) {
      if (prefer(each -> shares(level, each), Verdict.NOT_NEAREST)) {
        rule = SelectionRule.valueOf(level.name());
        return;
      }
    }
  }

  /**
   * Applies topology hints as specified in KEP-3015. Node or zone hints are used only if every
   * ready endpoint has them and at least one hint matches this node.
   */
  private void preferHinted(List<EvaluatedEndpoint> ready) {
    if (ready.stream().noneMatch(each -> each.attributes().forNodes().isEmpty())
        && prefer(
            each -> each.attributes().forNodes().contains(locality.own().name()),
            Verdict.NOT_NEAREST)) {
      rule = SelectionRule.NODE_HINTS;
    } else if (ready.stream().noneMatch(each -> each.attributes().forZones().isEmpty())
        && prefer(
            each -> each.attributes().forZones().contains(locality.own().zone()),
            Verdict.NOT_NEAREST)) {
      rule = SelectionRule.ZONE_HINTS;
    }
  }

  private void preferLowLatency() {
    int nearest = remaining.stream().mapToInt(each -> each.link().distance()).min().orElse(0);
    prefer(each -> each.link().distance() < nearest + FAR, Verdict.FAR);
  }

  private boolean shares(TopologyLevel level, EvaluatedEndpoint each) {
    return locality.shares(level, each.candidate().pod().node(), each.attributes().zone());
  }

  private static boolean isReady(EvaluatedEndpoint each) {
    return each.attributes().condition() == EndpointCondition.READY;
  }

  private boolean prefer(Predicate<EvaluatedEndpoint> better, Verdict otherwise) {
    for (var each : remaining) {
      if (better.test(each)) {
        require(better, otherwise);
        return true;
      }
    }
    return false;
  }

  private void require(Predicate<EvaluatedEndpoint> needed, Verdict otherwise) {
    for (var all = remaining.iterator(); all.hasNext(); ) {
      var each = all.next();
      if (!needed.test(each)) {
        all.remove();
        evaluations.add(
            new EvaluatedEndpoint(
                each.candidate(), each.reach(), each.to(), each.link(), otherwise));
      }
    }
  }
}
