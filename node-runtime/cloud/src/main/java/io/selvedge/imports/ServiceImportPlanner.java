// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.imports.ImportedEndpoint.Location;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ServiceEndpointCandidate;
import io.selvedge.replication.service.ClusterSetService;
import io.selvedge.replication.service.GlobalService;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes the ServiceImport of one Service, and selects its endpoints for kube-proxy as the node
 * agents select them for their own rules.
 *
 * @param working the working endpoints of the local Service of that name
 */
record ServiceImportPlanner(
    ClusterSetService service, List<ServiceEndpointCandidate> working, ServiceImportInputs inputs) {

  /** Returns the exporting clusters, sorted by name. */
  List<String> clusters() {
    return service.exporters().stream().map(GlobalService.Exporter::cluster).sorted().toList();
  }

  /**
   * Returns the Service that would provide the ClusterSet IPs, or null if none is needed. It has
   * all IP families of this cluster, because Kubernetes cannot remove the primary family of a
   * Service without changing the other address.
   */
  @Nullable DerivedClusterIpService derivedService() {
    return service.isHeadless() || commonFamilies().isEmpty()
        ? null
        : new DerivedClusterIpService(
            service.namespace(),
            DerivedServiceNames.clusterSet(service.name()),
            service.ports(),
            service.affinitySeconds(),
            inputs.families,
            List.of());
  }

  private List<IpFamily> supportedFamilies() {
    return service.isHeadless() ? inputs.headlessFamilies : inputs.families;
  }

  private List<IpFamily> commonFamilies() {
    return supportedFamilies().stream().filter(service.families()::contains).toList();
  }

  /**
   * Returns the import.
   *
   * @param derived the {@link #derivedService}, or null if it exceeds the limit
   */
  PlannedServiceImport plan(@Nullable DerivedClusterIpService derived) {
    var common = commonFamilies();
    var ips = service.addresses(derived == null ? null : inputs.local(derived.id()));
    return new PlannedServiceImport(
        service.namespace(),
        service.name(),
        new PlannedServiceImport.MergedExportProperties(
            service.isHeadless(),
            new TreeMap<>(service.appProtocols()),
            service.affinitySeconds(),
            service.internalLocal(),
            service.trafficDistribution(),
            service.labels(),
            service.annotations()),
        ips.isEmpty() ? common : ips.stream().map(IpFamily::of).toList(),
        ips,
        derived,
        clusters(),
        common.stream().flatMap(family -> endpoints(family).stream()).toList(),
        service.conflicts(),
        notReady(derived, ips),
        service.exporters().stream().anyMatch(each -> !each.isRemote()));
  }

  private @Nullable ServiceExportConditionReason notReady(
      @Nullable DerivedClusterIpService derived, List<IpAddress> ips) {
    if (commonFamilies().isEmpty()) {
      return new ServiceExportConditionReason(
          "IPFamilyNotSupported",
          "no export has an IP family of this cluster: add %s to spec.ipFamilies of an exported Service"
              .formatted(supportedFamilies().getFirst().apiName()));
    }
    if (service.isHeadless() || !ips.isEmpty()) {
      return null;
    }
    return new ServiceExportConditionReason(
        "Pending",
        derived == null
            ? "the import has no ClusterSet IP, because the limit of derived Services is reached:"
                + " export fewer Services"
            : "Service %s has no ClusterIP yet; run 'selvedge doctor' if this persists"
                .formatted(derived.id()));
  }

  /** Returns the endpoints of one IP family, in an order that conflicts do not affect. */
  private List<ImportedEndpoint> endpoints(IpFamily family) {
    var ports = service.ports();
    var all =
        service.endpoints().stream()
            .filter(each -> IpFamily.of(each.address()) == family)
            .filter(inputs::isSharedWithCloud)
            .sorted(Comparator.comparing(each -> each.exporter().cluster()))
            .toList();
    boolean prefersNearest = !service.isHeadless() && !service.trafficDistribution().isEmpty();
    var chosen = inputs.select(all, List.of(family), ports, prefersNearest);
    var locations = localLocations();
    var endpoints = new ArrayList<ImportedEndpoint>();
    for (var each : all) {
      var chosenPorts = chosen.getOrDefault(each, Set.of());
      boolean serving =
          !chosenPorts.isEmpty()
              || (ServiceImportInputs.isServing(each) && inputs.isReachable(each));
      var byReadiness = new TreeMap<Boolean, SortedMap<ServiceSpec.Port, Integer>>();
      for (var port : ports) {
        if (each.target(port) != 0) {
          byReadiness
              .computeIfAbsent(chosenPorts.contains(port), _ -> new TreeMap<>())
              .put(port, each.target(port));
        }
      }
      if (byReadiness.isEmpty() && service.isHeadless()) {
        byReadiness.put(serving, new TreeMap<>());
      }
      byReadiness.forEach((ready, targets) ->
          endpoints.add(
              new ImportedEndpoint(
                  each.exporter().cluster(),
                  each.address(),
                  each.pod().attributes().hostname(),
                  each.exporter().isRemote()
                      ? Location.UNKNOWN
                      : locations.getOrDefault(each.address(), Location.UNKNOWN),
                  targets,
                  serving,
                  ready)));
    }
    return endpoints;
  }

  /** Returns the node and zone of each local endpoint, for the traffic settings of kube-proxy. */
  private Map<IpAddress, Location> localLocations() {
    var locations = new HashMap<IpAddress, Location>();
    for (var each : working) {
      var node = each.pod().node();
      var grant = inputs.facts.view().nodeGrant(node);
      var zone = each.pod().attributes().zone();
      locations.put(
          each.address(),
          grant == null
              ? new Location("", zone)
              : new Location(grant.name(), zone.isEmpty() ? grant.zone() : zone));
    }
    return locations;
  }
}
