// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfService;
import io.selvedge.intent.DeclaredManifestObject.OfServiceExport;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportSettings;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Combines each ServiceExport with the Service of the same name, and warns about the ServiceExports
 * that have no effect.
 */
record ServiceExportAssembler(EffectiveManifestObjects objects, OfFabric fabric) {
  /**
   * Returns the export of a Service, or null if it has no ServiceExport. A Service that cannot be
   * exported is marked too, so that nodes can explain why it has no name in the cluster set.
   *
   * @param addresses the Service's cluster IPs that are within the Fabric's service CIDRs
   */
  @Nullable ServiceExportSettings exportOf(OfService service, List<IpAddress> addresses) {
    var key = DeclaredManifestObject.key("ServiceExport", service.spec().id());
    if (!(objects.get(key) instanceof OfServiceExport export)) {
      return null;
    }
    var appProtocols = new TreeMap<>(service.exportable().appProtocols());
    if (ServiceExportSettings.size(appProtocols) > ServiceExportSettings.MAX_APP_PROTOCOL_BYTES
        || !appProtocols.values().stream().allMatch(ServiceExportSettings::isQualifiedName)) {
      appProtocols.clear();
      warn(
          export,
          "omits the appProtocol values of its Service, because one is invalid or they have more than %d bytes"
              .formatted(ServiceExportSettings.MAX_APP_PROTOCOL_BYTES),
          "correct or remove spec.ports[].appProtocol of the Service");
    }
    return new ServiceExportSettings(
        export.createdAt(),
        export.labels(),
        export.annotations(),
        appProtocols,
        families(service, addresses),
        service.spec().options().internalLocal(),
        service.exportable().trafficDistribution());
  }

  /** A headless Service in a directory may omit its families, and then has those of the pods. */
  private List<IpFamily> families(OfService service, List<IpAddress> addresses) {
    if (!addresses.isEmpty()) {
      return addresses.stream().map(IpFamily::of).toList();
    }
    var declared = service.exportable().headlessFamilies();
    return !declared.isEmpty()
        ? declared
        : fabric.clusterCidrs().stream()
            .map(cidr -> IpFamily.of(cidr.value().base()))
            .sorted()
            .toList();
  }

  void reportIneffective() {
    for (var export : objects.inKeyOrder(OfServiceExport.class)) {
      if (!(objects.get(DeclaredManifestObject.key("Service", export.id()))
          instanceof OfService service)) {
        warn(
            export,
            "has no effect, because there is no valid Service of that name",
            "create the Service, or delete the ServiceExport");
      } else if (!service.spec().options().externalName().isEmpty()) {
        warn(
            export,
            "has no effect, because an ExternalName Service cannot be exported",
            "delete the ServiceExport");
      } else if (DerivedServiceNames.isDerived(service.spec().name())) {
        warn(
            export,
            "has no effect, because its name is reserved for derived Services",
            "delete the ServiceExport");
      }
    }
  }

  private void warn(OfServiceExport export, String problem, String fix) {
    objects.report(export.location().warning(export.title() + " " + problem, fix));
  }
}
