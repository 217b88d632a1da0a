// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.imports.PlannedServiceImport;
import io.selvedge.imports.PlannedServiceImport.MergedExportProperties;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ServiceExportConditionReason;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds the ServiceImport of the Multi-Cluster Services API (KEP-1645) with {@link
 * ImportedServiceKubeObjects}.
 */
final class ServiceImportObjects {
  private ServiceImportObjects() {}

  /** Returns the ServiceImport of a Service, its derived Service and its EndpointSlices. */
  static Map<ServiceImportObjectKey, ObjectNode> of(PlannedServiceImport service) {
    var objects = new TreeMap<ServiceImportObjectKey, ObjectNode>();
    var properties = service.properties();
    if (service.derived() != null) {
      putTrafficPolicy(
          ImportedServiceKubeObjects.addService(objects, service.derived(), properties.ports())
              .withObject("/spec"),
          properties);
    }
    ImportedServiceKubeObjects.addSlices(
        objects,
        service.namespace(),
        DerivedServiceNames.clusterSet(service.name()),
        service.endpoints(),
        properties,
        service.derived() != null);
    objects
        .values()
        .forEach(each ->
            ImportedServiceKubeObjects.labels(each)
                .put(IntentObjectKind.MCS_SERVICE_LABEL, service.name()));
    var object =
        ImportedServiceKubeObjects.add(
            objects, ServiceImportObjectKind.SERVICE_IMPORT, service.namespace(), service.name());
    ServiceImportMetadataCopier.copy(properties, object);
    spec(object.putObject("spec"), service);
    status(object.putObject("status"), service);
    objects
        .values()
        .forEach(each ->
            ImportedServiceKubeObjects.labels(each)
                .put(IntentObjectKind.IMPORT_LABEL, service.name()));
    return objects;
  }

  private static void spec(ObjectNode spec, PlannedServiceImport service) {
    var properties = service.properties();
    spec.put("type", properties.headless() ? "Headless" : "ClusterSetIP");
    var ips = spec.putArray("ips");
    service.ips().forEach(address -> ips.add(address.toCanonicalString()));
    var families = spec.putArray("ipFamilies");
    service.families().forEach(family -> families.add(family.apiName()));
    ImportedServiceKubeObjects.putPorts(spec, properties.ports().keySet(), properties.ports());
    putTrafficPolicy(spec, properties);
    ImportedServiceKubeObjects.putAffinity(spec, properties.affinitySeconds());
    spec.put(
        "trafficDistribution", ImportedServiceKubeObjects.orNull(properties.trafficDistribution()));
  }

  private static void putTrafficPolicy(ObjectNode spec, MergedExportProperties properties) {
    spec.put("internalTrafficPolicy", properties.internalLocal() ? "Local" : "Cluster");
  }

  private static void status(ObjectNode status, PlannedServiceImport service) {
    status.put("endpointSliceObjects", "Present");
    var clusters = status.putArray("clusters");
    service.clusters().forEach(cluster -> clusters.addObject().put("cluster", cluster));
    var details =
        Objects.requireNonNullElseGet(
            service.notReady(),
            () -> new ServiceExportConditionReason("Ready", "the Service is imported"));
    ImportedServiceKubeObjects.addCondition(
        status.putArray("conditions"),
        "Ready",
        service.notReady() == null,
        new ServiceExportConditionReason(
            details.reason(),
            details.message() + ServiceImportMetadataCopier.describeOmitted(service.properties())));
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
    ImportedServiceKubeObjects.labels(object)
        .putNull(IntentObjectKind.MCS_SERVICE_LABEL)
        .putNull(IntentObjectKind.MCS_CLUSTER_LABEL);
  }
}
