// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfEndpointSlice;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.DeclaredManifestObject.OfService;
import io.selvedge.intent.DeclaredManifestObject.OfServiceExport;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.MemoizingCache;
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
        services.put(service.spec().id(), devices.flag(intent));
      }
    }
    if (!outside.isEmpty()) {
      objects.report(ManifestConflictErrors.outsideServiceCidrs(cidrs, outside));
    }
    memo.retain(services.keySet());
    return services;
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
