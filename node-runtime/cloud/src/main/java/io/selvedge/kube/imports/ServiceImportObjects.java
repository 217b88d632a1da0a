// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.imports.ImportedGlobalService.Problem;
import io.selvedge.imports.PlannedServiceImport;
import io.selvedge.imports.PlannedServiceImport.Endpoint;
import io.selvedge.imports.PlannedServiceImport.Location;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Builds the desired Kubernetes objects of the Multi-Cluster Services API (KEP-1645). A field whose
 * value is null must be absent from the live object.
 */
final class ServiceImportObjects {
  /** The label of an EndpointSlice that kube-proxy ignores. */
  private static final String HEADLESS_LABEL = "service.kubernetes.io/headless";

  private ServiceImportObjects() {}

  /** The properties that all endpoints of an EndpointSlice share. */
  private record EndpointSliceKey(
      String cluster, IpFamily family, SortedMap<ServiceSpec.Port, Integer> targets) {}

  /** Returns the ServiceImport of a Service, its derived Service and its EndpointSlices. */
  static Map<ImportObjectKey, ObjectNode> of(PlannedServiceImport service) {
    var objects = new TreeMap<ImportObjectKey, ObjectNode>();
    var properties = service.properties();
    if (service.derived() != null) {
      var derived = GlobalServiceObjects.addService(objects, service.derived());
      GlobalServiceObjects.labels(derived).put(IntentObjectKind.MCS_SERVICE_LABEL, service.name());
      putPortsAndPolicy(derived.withObject("/spec"), properties);
    }
    addSlices(objects, service);
    var object =
        GlobalServiceObjects.add(
            objects, ImportObjectKind.SERVICE_IMPORT, service.namespace(), service.name());
    ExportedMetadataCopier.copy(properties, object);
    spec(object.putObject("spec"), service);
    status(object.putObject("status"), service);
    objects
        .values()
        .forEach(each ->
            GlobalServiceObjects.labels(each).put(IntentObjectKind.IMPORT_LABEL, service.name()));
    return objects;
  }

  private static void spec(ObjectNode spec, PlannedServiceImport service) {
    var properties = service.properties();
    spec.put("type", properties.headless() ? "Headless" : "ClusterSetIP");
    var ips = spec.putArray("ips");
    service.ips().forEach(address -> ips.add(address.toCanonicalString()));
    var families = spec.putArray("ipFamilies");
    service.families().forEach(family -> families.add(family.apiName()));
    putPortsAndPolicy(spec, properties);
    GlobalServiceObjects.putAffinity(spec, properties.affinitySeconds());
    spec.put("trafficDistribution", GlobalServiceObjects.orNull(properties.trafficDistribution()));
  }

  private static void putPortsAndPolicy(
      ObjectNode spec, PlannedServiceImport.MergedExportProperties properties) {
    var ports = spec.putArray("ports");
    properties.ports().keySet().forEach(port -> addPort(ports, properties, port, port.port()));
    spec.put("internalTrafficPolicy", properties.internalLocal() ? "Local" : "Cluster");
  }

  private static void addPort(
      ArrayNode ports,
      PlannedServiceImport.MergedExportProperties properties,
      ServiceSpec.Port port,
      int number) {
    GlobalServiceObjects.addPort(ports, port, number)
        .put("appProtocol", GlobalServiceObjects.orNull(properties.ports().getOrDefault(port, "")));
  }

  private static void status(ObjectNode status, PlannedServiceImport service) {
    status.put("endpointSliceObjects", "Present");
    var clusters = status.putArray("clusters");
    service.clusters().forEach(cluster -> clusters.addObject().put("cluster", cluster));
    var details =
        Objects.requireNonNullElseGet(
            service.notReady(), () -> new Problem("Ready", "the Service is imported"));
    GlobalServiceObjects.addCondition(
        status.putArray("conditions"),
        "Ready",
        service.notReady() == null,
        new Problem(
            details.reason(),
            details.message() + ExportedMetadataCopier.describeOmitted(service.properties())));
  }

  /**
   * Adds the slices of each source cluster. Slices without a derived Service have other names, so
   * that a change of the type replaces the slices.
   */
  private static void addSlices(
      Map<ImportObjectKey, ObjectNode> objects, PlannedServiceImport service) {
    var groups = new LinkedHashMap<EndpointSliceKey, List<Endpoint>>();
    for (var endpoint : service.endpoints()) {
      groups
          .computeIfAbsent(
              new EndpointSliceKey(
                  endpoint.cluster(), IpFamily.of(endpoint.address()), endpoint.targets()),
              _ -> new ArrayList<>())
          .add(endpoint);
    }
    var counts = new HashMap<String, Integer>();
    groups.forEach((group, all) -> {
      var prefix =
          "%s-%s-%s-%s"
              .formatted(
                  DerivedServiceNames.clusterSet(service.name()),
                  group.cluster(),
                  group.family() == IpFamily.IPV6 ? "v6" : "v4",
                  service.derived() == null ? "pods-" : "");
      for (var endpoints :
          all.stream()
              .gather(Gatherers.windowFixed(GlobalServiceObjects.MAX_SLICE_ENDPOINTS))
              .toList()) {
        var name = prefix + (counts.merge(prefix, 1, Integer::sum) - 1);
        fillSlice(
            GlobalServiceObjects.add(objects, ImportObjectKind.SLICE, service.namespace(), name),
            service,
            group,
            endpoints);
      }
    });
  }

  private static void fillSlice(
      ObjectNode slice,
      PlannedServiceImport service,
      EndpointSliceKey group,
      List<Endpoint> endpoints) {
    // CoreDNS builds reverse records from every slice, and needs a Service name for them.
    GlobalServiceObjects.labels(slice)
        .put(
            GlobalServiceObjects.SERVICE_NAME_LABEL, DerivedServiceNames.clusterSet(service.name()))
        .put(HEADLESS_LABEL, service.derived() == null ? "" : null)
        .put(GlobalServiceObjects.SLICE_MANAGED_BY_LABEL, ImportObjectKind.MANAGER)
        .put(IntentObjectKind.MCS_SERVICE_LABEL, service.name())
        .put(IntentObjectKind.MCS_CLUSTER_LABEL, group.cluster());
    slice.put("addressType", group.family().apiName());
    var ports = slice.putArray("ports");
    group.targets().forEach((port, target) -> addPort(ports, service.properties(), port, target));
    var items = slice.putArray("endpoints");
    for (var endpoint : endpoints) {
      var hostname = service.properties().headless() ? endpoint.hostname() : "";
      var item =
          items
              .addObject()
              .put("hostname", GlobalServiceObjects.orNull(hostname))
              .put("nodeName", GlobalServiceObjects.orNull(endpoint.location().node()))
              .put("zone", GlobalServiceObjects.orNull(endpoint.location().zone()));
      putHints(item, service.properties(), endpoint.location());
      item.putArray("addresses").add(endpoint.address().toCanonicalString());
      item.putObject("conditions")
          .put("ready", endpoint.ready())
          .put("serving", endpoint.serving());
    }
  }

  /**
   * Adds the hints with which kube-proxy applies the traffic distribution within this cluster. The
   * ready endpoints of a port are either all local or all remote, so remote ones need none.
   */
  private static void putHints(
      ObjectNode endpoint,
      PlannedServiceImport.MergedExportProperties properties,
      Location location) {
    var distribution = properties.headless() ? "" : properties.trafficDistribution();
    var zone = distribution.isEmpty() ? "" : location.zone();
    var node = distribution.equals(ServiceExportSettings.PREFER_SAME_NODE) ? location.node() : "";
    if (zone.isEmpty() && node.isEmpty()) {
      endpoint.putNull("hints");
    } else {
      putHint(endpoint.withObject("/hints"), "forZones", zone);
      putHint(endpoint.withObject("/hints"), "forNodes", node);
    }
  }

  private static void putHint(ObjectNode hints, String field, String name) {
    if (name.isEmpty()) {
      hints.putNull(field);
    } else {
      hints.putArray(field).addObject().put("name", name);
    }
  }

  /** Returns whether an object is an EndpointSlice that exists without its derived Service. */
  static boolean isHeadlessSlice(JsonNode object) {
    return object.at("/metadata/labels").hasNonNull(HEADLESS_LABEL);
  }

  /** Returns whether a desired ServiceImport lists the source cluster of an EndpointSlice. */
  static boolean listsSourceOf(JsonNode serviceImport, JsonNode slice) {
    var source = slice.at("/metadata/labels").path(IntentObjectKind.MCS_CLUSTER_LABEL);
    return serviceImport
        .at("/status/clusters")
        .valueStream()
        .anyMatch(each -> each.path("cluster").equals(source));
  }

  /** Returns whether an update would remove the ClusterSet IPs only because they are unknown. */
  static boolean forgetsAddresses(JsonNode existing, JsonNode desired) {
    return !existing.at("/spec/ips").isEmpty() && isPending(desired);
  }

  /** Returns whether a ServiceImport is desired, but its ClusterSet IPs are not known yet. */
  static boolean isPending(@Nullable JsonNode desired) {
    return desired != null && desired.at("/status/conditions/0/reason").asText().equals("Pending");
  }

  /** Removes the labels that attach a desired Service or EndpointSlice to a ServiceImport. */
  static void detach(ObjectNode object) {
    GlobalServiceObjects.labels(object)
        .putNull(IntentObjectKind.MCS_SERVICE_LABEL)
        .putNull(IntentObjectKind.MCS_CLUSTER_LABEL);
  }
}
