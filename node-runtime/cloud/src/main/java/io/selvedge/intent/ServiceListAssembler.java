// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfEndpointSlice;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.DeclaredManifestObject.OfService;
import io.selvedge.intent.DeclaredManifestObject.OfServiceExport;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.MemoizingCache;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import io.selvedge.model.ServiceSpec.Pod;
import java.util.ArrayList;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the Services among the given objects with their EndpointSlices and ServiceExports. The
 * result for a Service does not depend on other Services, so the objects may be those of one.
 *
 * @param nodes returns the Node with a given name, or null if there is none
 */
record ServiceListAssembler(
    EffectiveManifestObjects objects,
    OfFabric fabric,
    Function<String, @Nullable OfNode> nodes,
    MemoizingCache<ServiceAssembler.Inputs, ServiceIntent> memo) {
  /**
   * Returns the services that the fabric can serve: headless services, and services with a cluster
   * IP in one of the Fabric's service CIDRs.
   */
  SortedMap<String, ServiceIntent> assemble() {
    var cidrs = new FabricCidrCheck(fabric);
    var pods =
        new ServiceAssembler(
            objects.inKeyOrder(OfEndpointSlice.class),
            name ->
                Optional.ofNullable(nodes.apply(name)).map(node -> node.node().zone()).orElse(""),
            memo);
    var devices =
        new LanDeviceEndpointDetector(ValueWithLocation.values(fabric.clusterCidrs()), nodes);
    var services = new TreeMap<String, ServiceIntent>();
    var outside = new ArrayList<OfService>();
    var exports =
        objects.inKeyOrder(OfServiceExport.class).isEmpty()
            ? null
            : new ServiceExportAssembler(objects, fabric);
    if (exports != null) {
      exports.reportIneffective();
    }
    for (var service : objects.inKeyOrder(OfService.class)) {
      var inside = service.spec().clusterIps().stream().filter(cidrs::isInServiceCidr).toList();
      if (inside.size() < service.clusterIps().size()) {
        outside.add(service);
      }
      var intent =
          pods.intent(service, inside, exports == null ? null : exports.exportOf(service, inside));
      boolean isHeadless = service.clusterIps().isEmpty();
      if (isHeadless || !inside.isEmpty()) {
        intent = devices.flag(intent);
        services.put(service.spec().id(), intent);
        warnAboutKubeProxy(intent);
      }
    }
    if (!outside.isEmpty()) {
      objects.report(ManifestConflictErrors.outsideServiceCidrs(cidrs, outside));
    }
    memo.retain(services.keySet());
    return services;
  }

  /**
   * Reports a Service with an edge's device if the cloud has its own kube-proxy and CoreDNS, which
   * know no sites. With local traffic policies, kube-proxy in the cloud uses no such endpoint.
   */
  private void warnAboutKubeProxy(ServiceIntent service) {
    var spec = service.spec();
    boolean isLocal =
        spec.options().internalLocal()
            && !spec.clusterIps().isEmpty()
            && (spec.options().externalLocal()
                || (!spec.hasExposure()
                    && spec.ports().stream().allMatch(port -> port.nodePort() == 0)));
    if (fabric.cni() == Cni.SELVEDGE || isLocal) {
      return;
    }
    service.podsByNode().entrySet().stream()
        .flatMap(each -> each.getValue().stream().filter(pod -> isAtEdge(each.getKey(), pod)))
        .findFirst()
        .ifPresent(device ->
            report(
                spec.id(),
                new ServiceExternalAddressFilter.UnservedAddressOrPort(
                    "spec",
                    "the endpoint %s is on a site's LAN, so kube-proxy and CoreDNS in the cloud send its clients outside the tunnels"
                        .formatted(device.address()),
                    "use a gateway pod, or a ClusterIP with local traffic policies"
                        + " (docs/how-to/devices.md)")));
  }

  /**
   * Without a {@code nodeName}, only the Fabric's node CIDRs reveal that an address is a site's.
   */
  private boolean isAtEdge(String nodeName, Pod pod) {
    var address = pod.address();
    if (nodeName.isEmpty()) {
      return address != null
          && address.isWithin(fabric.nodeCidrs().edges())
          && !address.isWithin(fabric.nodeCidrs().cloud());
    }
    var node = pod.attributes().has(EndpointFlag.LAN_DEVICE) ? nodes.apply(nodeName) : null;
    return node != null && node.isEdge();
  }

  /** Replaces each service that has too many endpoints with a smaller version. */
  void limitSizes(SortedMap<String, ServiceIntent> services) {
    services.replaceAll(
        (id, service) -> ServiceSizeLimit.apply(service, finding -> report(id, finding)));
  }

  void report(String service, ServiceExternalAddressFilter.UnservedAddressOrPort finding) {
    var at =
        Objects.requireNonNull(objects.get(DeclaredManifestObject.key("Service", service)))
            .location();
    objects.report(
        new SourceLocation(at.file(), at.line(), at.column(), finding.field())
            .warning("Service " + service + ": " + finding.problem(), finding.fix()));
  }
}
