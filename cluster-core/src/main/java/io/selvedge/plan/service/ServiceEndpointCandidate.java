// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import io.selvedge.replication.service.GlobalService;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A Service endpoint as reported by the Kubernetes API, with any correction published by the node
 * that runs the pod.
 *
 * @param pod the pod, with its effective address and readiness
 * @param claim the correction from the pod's node; null if the node's report changes nothing
 * @param lastResort whether the pod's readiness is unconfirmed, so that the pod is used only if no
 *     other endpoint is ready
 * @param exporter the cluster that contributes the endpoint to a global Service; null for an
 *     ordinary Service
 */
public record ServiceEndpointCandidate(
    ServiceSpec.Pod pod,
    IpAddress address,
    LocalServicePods.@Nullable Entry claim,
    boolean lastResort,
    GlobalService.@Nullable Exporter exporter) {

  /** Creates an endpoint of an ordinary Service. */
  public ServiceEndpointCandidate(
      ServiceSpec.Pod pod,
      IpAddress address,
      LocalServicePods.@Nullable Entry claim,
      boolean lastResort) {
    this(pod, address, claim, lastResort, null);
  }

  ServiceEndpointCandidate exportedBy(GlobalService.Exporter cluster, ServiceSpec.Pod exported) {
    return new ServiceEndpointCandidate(exported, address, claim, lastResort, cluster);
  }

  ServiceEndpointCandidate withAddress(IpAddress other) {
    return new ServiceEndpointCandidate(pod, other, claim, lastResort, exporter);
  }

  /** Returns whether the endpoint is in another cluster. */
  public boolean isRemote() {
    return exporter != null && exporter.isRemote();
  }

  public GlobalService.Proximity proximity() {
    return exporter == null ? GlobalService.Proximity.CLUSTER : exporter.proximity();
  }

  public boolean isGone() {
    return claim != null && claim.claim() == LocalServicePods.ReportedState.GONE;
  }

  /**
   * Returns all endpoints of a Service, including those whose pods no longer exist according to
   * their nodes.
   */
  static List<ServiceEndpointCandidate> of(
      ServiceSpec spec,
      Map<RecordSubjectId, List<LocalServicePods.Entry>> claims,
      EndpointReachabilitySnapshot locality) {
    var all = new ArrayList<ServiceEndpointCandidate>();
    for (var pod : spec.pods()) {
      var reported =
          pod.node() == null
              ? List.<LocalServicePods.Entry>of()
              : claims.getOrDefault(pod.node(), List.of());
      var own = reported.stream().filter(entry -> matches(pod, entry, locality)).toList();
      if (own.isEmpty() && pod.address() != null) {
        all.add(listed(pod, pod.address(), locality));
      }
      own.forEach(entry -> all.add(corrected(pod, entry, locality)));
    }
    claims.forEach((node, reported) -> {
      for (var entry : reported) {
        if (entry.claim() != LocalServicePods.ReportedState.READY) {
          continue;
        }
        var sameName =
            spec.pods().stream()
                .filter(pod -> node.equals(pod.node()) && pod.name().equals(entry.pod()))
                .toList();
        boolean leftOut = entry.listed() && sameName.isEmpty();
        if (!leftOut
            && sameName.stream().noneMatch(pod -> matches(pod, entry, locality))
            && mayAdd(spec, node, locality)) {
          all.add(added(spec, node, entry, locality));
        }
      }
    });
    return all;
  }

  /**
   * Returns whether an entry describes a listed pod. A node may report only addresses in its pod
   * CIDRs, so it reports a failed host-network pod under its gateway address.
   */
  private static boolean matches(
      ServiceSpec.Pod pod, LocalServicePods.Entry entry, EndpointReachabilitySnapshot locality) {
    return pod.name().equals(entry.pod())
        && (pod.address() == null
            || pod.address().equals(entry.address())
            || (entry.claim() == LocalServicePods.ReportedState.UNREADY
                && locality.isGatewayOf(pod.node(), entry.address())));
  }

  /**
   * Returns a listed endpoint to which its node has no correction. A pod that Kubernetes marked as
   * not ready only because its Node is Unknown remains in use while the node can be reached.
   */
  private static ServiceEndpointCandidate listed(
      ServiceSpec.Pod pod, IpAddress address, EndpointReachabilitySnapshot locality) {
    var attributes = pod.attributes();
    if (!attributes.unreadyByOutage() || !locality.mayBeRunning(pod.node(), address)) {
      return new ServiceEndpointCandidate(pod, address, null, false);
    }
    return new ServiceEndpointCandidate(
        pod.withAttributes(attributes.withCondition(servingCondition(attributes))),
        address,
        null,
        attributes.has(EndpointFlag.NODE_RETURNED) || !locality.isProbed(pod.node()));
  }

  /** Returns the condition of a pod that serves. A node cannot undo the deletion of a pod. */
  private static EndpointCondition servingCondition(ServiceSpec.PodAttributes attributes) {
    return attributes.terminating() ? EndpointCondition.DRAINING : EndpointCondition.READY;
  }

  private static ServiceEndpointCandidate corrected(
      ServiceSpec.Pod pod, LocalServicePods.Entry entry, EndpointReachabilitySnapshot locality) {
    var address = Objects.requireNonNullElse(pod.address(), entry.address());
    var listed =
        listed(
            new ServiceSpec.Pod(pod.node(), pod.name(), address, pod.attributes()),
            address,
            locality);
    var attributes = listed.pod().attributes();
    var condition =
        switch (entry.claim()) {
          case RUNNING -> attributes.condition();
          case READY -> servingCondition(attributes);
          case UNREADY, GONE -> EndpointCondition.UNREADY;
        };
    boolean differs =
        condition != attributes.condition() || entry.claim() == LocalServicePods.ReportedState.GONE;
    return new ServiceEndpointCandidate(
        listed.pod().withAttributes(attributes.withCondition(condition)),
        address,
        differs ? entry : null,
        listed.lastResort() && entry.claim() == LocalServicePods.ReportedState.RUNNING);
  }

  /**
   * Returns whether a node may add an endpoint that the API does not list. A remote node may do so
   * only if the Service already has a pod in the same site; otherwise one compromised edge could
   * impersonate any Service in its Community.
   */
  private static boolean mayAdd(
      ServiceSpec spec, RecordSubjectId node, EndpointReachabilitySnapshot locality) {
    var claimant = locality.grant(node);
    return node.equals(locality.self())
        || (claimant != null
            && spec.pods().stream()
                .map(pod -> locality.grant(pod.node()))
                .anyMatch(other -> other != null && other.site().equals(claimant.site())));
  }

  /**
   * Builds the endpoint that the API is expected to list for a new pod. It gets topology hints if
   * the other endpoints have them, and the hostname and target ports of a listed pod with the same
   * name.
   */
  private static ServiceEndpointCandidate added(
      ServiceSpec spec,
      RecordSubjectId node,
      LocalServicePods.Entry entry,
      EndpointReachabilitySnapshot locality) {
    var grant =
        Objects.requireNonNull(locality.grant(node), "the node that reports the pod has no grant");
    var template =
        spec.pods().stream()
            .filter(pod -> pod.name().equals(entry.pod()))
            .findFirst()
            .map(ServiceSpec.Pod::attributes)
            .orElse(ServiceSpec.PodAttributes.DEFAULT);
    boolean forNodes = spec.pods().stream().anyMatch(pod -> !pod.attributes().forNodes().isEmpty());
    boolean forZones =
        !grant.zone().isEmpty()
            && spec.pods().stream().anyMatch(pod -> !pod.attributes().forZones().isEmpty());
    var attributes =
        new ServiceSpec.PodAttributes(
            entry.listed() ? servingCondition(template) : EndpointCondition.READY,
            grant.zone(),
            template.hostname(),
            forNodes ? List.of(grant.name()) : List.of(),
            forZones ? List.of(grant.zone()) : List.of(),
            template.targets(),
            Collections.emptySortedSet());
    return new ServiceEndpointCandidate(
        new ServiceSpec.Pod(node, entry.pod(), entry.address(), attributes),
        entry.address(),
        entry,
        false);
  }
}
