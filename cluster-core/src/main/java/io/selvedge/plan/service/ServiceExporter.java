// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.ExportedService;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import io.selvedge.paths.PathHealth;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.service.ServiceExportLimitCheck;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes the Services that a connector exports to other clusters, from the trusted Services, the
 * nodes' reports about their pods and the connector's probe results. Only the Services whose inputs
 * have changed are computed again. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class ServiceExporter {
  /**
   * The time after startup within which a node that has not answered a probe yet is assumed to be
   * in the state that the previous process exported. The node must first re-establish its tunnel.
   */
  static final long STARTUP_GRACE_MILLIS = 30_000;

  private static final int MAX_DETAILS = 20;

  private final long graceEnd;

  /** The names of the parts of each exported Service. */
  private final Map<String, Set<String>> exported = new HashMap<>();

  /** The reason why other clusters cannot use each of the affected Services. */
  private final NavigableMap<String, String> rejected = new TreeMap<>();

  private final Set<RecordSubjectId> answered = new HashSet<>();
  private TrustedServices parts = TrustedServices.NONE;
  private Set<RecordSubjectId> unconfirmed = Set.of();
  private @Nullable ServiceFrontendPlanner planner;
  private @Nullable TrustedMemberCluster cluster;

  public ServiceExporter(long now) {
    this.graceEnd = now + STARTUP_GRACE_MILLIS;
  }

  /** Returns the next time at which the exports can change without new input. */
  public long due() {
    return unconfirmed.isEmpty() ? Long.MAX_VALUE : graceEnd;
  }

  /** Returns a warning about the Services that export nothing, or null. */
  public @Nullable Problem warning() {
    var first = rejected.firstEntry();
    if (first == null) {
      return null;
    }
    var others = rejected.tailMap(first.getKey(), false);
    return Problem.warning(
            "Service %s exports nothing, because %s%s"
                .formatted(
                    first.getKey(),
                    first.getValue(),
                    others.isEmpty()
                        ? ""
                        : " (nor do %s)".formatted(TextFormatting.abbreviate(others.keySet(), 3))),
            "correct this, or remove its ServiceExport and the label fabedge.io/global-service")
        .withDetails(
            others.entrySet().stream()
                .limit(MAX_DETAILS)
                .map(each -> each.getKey() + ": " + each.getValue())
                .toArray(String[]::new));
  }

  /**
   * Returns all exports, or null if they have not changed since the last call. A node that is not a
   * connector of an admitted cluster exports nothing.
   */
  public @Nullable TrustedServices next(
      ServiceDnsSnapshot inputs,
      Map<RecordSubjectId, PeerHealthFlapDamper.ProbeResult> probes,
      long now) {
    var own = inputs.view().clusterSet().own();
    var grant = inputs.view().nodeGrant(inputs.plan().self());
    if (own == null || own.profile() == null || grant == null || !grant.isConnector()) {
      return stop();
    }
    var waiting = unconfirmedPeers(inputs.plan(), probes, now);
    var links = new HashMap<>(inputs.links());
    links.keySet().removeAll(waiting);
    var locality =
        EndpointReachabilitySnapshot.forDns(
            inputs.view(), inputs.plan(), links, planner == null ? null : planner.locality());
    if (locality == null) {
      return stop();
    }
    boolean isFirst = planner == null;
    var touched = new TreeSet<String>();
    if (planner == null) {
      planner = new ServiceFrontendPlanner(inputs.services(), locality);
      inputs.services().names().forEach(touched::add);
    } else {
      var before = planner.services();
      var narrowed = planner.advance(inputs.services(), locality);
      touched.addAll(narrowed == null ? inputs.services().changedSince(before) : narrowed);
      if (narrowed == null || !own.equals(cluster) || !waiting.equals(unconfirmed)) {
        touched.addAll(exported.keySet());
        touched.addAll(rejected.keySet());
      }
    }
    cluster = own;
    unconfirmed = waiting;
    var previous = inputs.exports().of(own.name(), grant.name());
    var change = parts.toBuilder();
    for (var id : touched) {
      exported.getOrDefault(id, Set.of()).forEach(part -> change.put(part, null));
      var export = export(id, planner, own, previous);
      exported.compute(id, (_, _) -> export == null ? null : Set.copyOf(export.keySet()));
      if (export != null) {
        export.forEach((name, part) -> change.put(name, part.spec()));
      }
    }
    var before = parts;
    parts = change.build();
    return isFirst || !parts.changedPartsSince(before).isEmpty() ? parts : null;
  }

  private @Nullable TrustedServices stop() {
    boolean hadExports = !exported.isEmpty();
    exported.clear();
    rejected.clear();
    unconfirmed = Set.of();
    planner = null;
    parts = TrustedServices.NONE;
    return hadExports ? parts : null;
  }

  private Set<RecordSubjectId> unconfirmedPeers(
      NodeNetworkPlan plan,
      Map<RecordSubjectId, PeerHealthFlapDamper.ProbeResult> probes,
      long now) {
    if (now >= graceEnd) {
      answered.clear();
      return Set.of();
    }
    probes.forEach((peer, probe) -> {
      if (probe.health() == PathHealth.HEALTHY || probe.health() == PathHealth.DEGRADED) {
        answered.add(peer);
      }
    });
    var waiting = new HashSet<>(plan.peers().keySet());
    waiting.removeAll(answered);
    return waiting;
  }

  /** Returns the parts of one Service's export by name, or null if it is not exported. */
  private @Nullable Map<String, ExportedService> export(
      String id, ServiceFrontendPlanner from, TrustedMemberCluster own, TrustedServices previous) {
    var trusted = from.services().get(id);
    rejected.remove(id);
    if (trusted == null || !ExportedService.isExported(trusted.spec())) {
      return null;
    }
    var spec = trusted.spec();
    var export = ExportedService.of(spec, endpoints(spec, from, own, previous.get(id)));
    var violation = ServiceExportLimitCheck.violation(export.spec(), own.admission());
    if (violation != null) {
      rejected.put(id, violation);
      return null;
    }
    return own.admission().communities().isEmpty()
        ? Map.of()
        : new ExportedService(own.admission().translation().toExposed(export.spec())).parts();
  }

  /** An endpoint at the address that other clusters use, with the state of the link to it. */
  private record ExportableEndpoint(
      ServiceSpec.Pod pod, IpAddress address, boolean lastResort, FlapDampedLinkState.State link) {
    /** Returns the endpoint's rank; lower ranks are preferred. */
    int rank() {
      return (link == FlapDampedLinkState.State.INTERRUPTED ? 8 : 0)
          + (pod.attributes().condition() == ServiceSpec.EndpointCondition.READY ? 0 : 4)
          + (lastResort ? 2 : 0)
          + (link == FlapDampedLinkState.State.FLAPPING ? 1 : 0);
    }
  }

  private List<ServiceSpec.Pod> endpoints(
      ServiceSpec spec,
      ServiceFrontendPlanner from,
      TrustedMemberCluster own,
      TrustedServices.@Nullable TrustedService previous) {
    var locality = from.locality();
    var shared = own.sharedPodCidrs();
    var exportedBefore =
        previous == null
            ? null
            : previous.spec().pods().stream()
                .map(ServiceSpec.Pod::address)
                .collect(Collectors.toSet());
    var usable = new ArrayList<ExportableEndpoint>();
    var obstacle = "it has no ready endpoint";
    boolean mayBeOffline = false;
    for (var each : ServiceEndpointCandidate.of(spec, from.claimsOf(spec.id()), locality)) {
      var address = locality.addressInTunnels(each);
      var node =
          each.pod().node() != null
              ? each.pod().node()
              : locality.view().podCidrOwner(each.address().asCidr());
      var link = locality.link(node).state();
      boolean serves =
          each.pod().attributes().condition() != ServiceSpec.EndpointCondition.UNREADY
              || spec.options().publishNotReady();
      boolean awaitsNode =
          node != null
              && unconfirmed.contains(node)
              && exportedBefore != null
              && !exportedBefore.contains(address);
      if (address == null) {
        obstacle = "its endpoint %s is outside the fabric".formatted(each.address());
      } else if (!address.isWithin(shared)) {
        obstacle =
            "the node of its endpoint %s is in no shared Community".formatted(each.address());
      } else if (link == FlapDampedLinkState.State.DOWN || awaitsNode) {
        mayBeOffline = true; // The outage is a problem of its own.
      } else if (serves && !each.isGone()) {
        usable.add(
            new ExportableEndpoint(
                new ServiceSpec.Pod(null, each.pod().name(), address, each.pod().attributes()),
                address,
                each.lastResort(),
                link));
      }
    }
    if (usable.isEmpty() && !mayBeOffline) {
      rejected.put(
          spec.id(),
          own.admission().communities().isEmpty() ? "this cluster shares no Community" : obstacle);
    }
    // Each pod of a headless Service has its own DNS name, so no pod can replace another.
    return (spec.clusterIps().isEmpty() ? usable : preferred(usable))
        .stream().map(ExportableEndpoint::pod).toList();
  }

  /**
   * Applies the preferences of {@link ServiceEndpointSelector} that importers cannot evaluate,
   * among the endpoints with the same IP family and ports. A working endpoint that is not preferred
   * is exported as draining, so that existing UDP flows to it may continue.
   */
  private static List<ExportableEndpoint> preferred(List<ExportableEndpoint> usable) {
    var kept = new ArrayList<ExportableEndpoint>();
    var groups =
        usable.stream()
            .collect(
                Collectors.groupingBy(
                    each -> List.of(each.address().isV6(), each.pod().attributes().targets())));
    for (var group : groups.values()) {
      int best = group.stream().mapToInt(ExportableEndpoint::rank).min().orElse(0);
      for (var each : group) {
        var attributes = each.pod().attributes();
        if (each.rank() == best || attributes.condition() != ServiceSpec.EndpointCondition.READY) {
          kept.add(each);
        } else if (each.link() != FlapDampedLinkState.State.INTERRUPTED) {
          kept.add(
              new ExportableEndpoint(
                  each.pod()
                      .withAttributes(
                          attributes.withCondition(ServiceSpec.EndpointCondition.DRAINING)),
                  each.address(),
                  each.lastResort(),
                  each.link()));
        }
      }
    }
    return kept;
  }
}
