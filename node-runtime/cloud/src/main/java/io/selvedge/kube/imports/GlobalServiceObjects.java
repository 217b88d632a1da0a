// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.imports.ImportedGlobalService;
import io.selvedge.imports.ImportedGlobalService.Exporter;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Builds the GlobalService object of FabEdge's API with {@link ImportedServiceKubeObjects}. */
final class GlobalServiceObjects {
  // The limits of the GlobalService CRD.
  private static final int MAX_ENDPOINTS = 5_000;
  private static final int MAX_PORTS = 1_000;

  private GlobalServiceObjects() {}

  /** Returns the GlobalService of a global service, its derived Services and their slices. */
  static Map<ServiceImportObjectKey, ObjectNode> of(ImportedGlobalService service) {
    var objects = new TreeMap<ServiceImportObjectKey, ObjectNode>();
    var global =
        ImportedServiceKubeObjects.add(
            objects, ServiceImportObjectKind.GLOBAL_SERVICE, service.namespace(), service.name());
    spec(global.putObject("spec"), service);
    status(global.putObject("status"), service);
    service.derived().forEach(derived -> objects.putAll(ImportedServiceKubeObjects.of(derived)));
    objects
        .values()
        .forEach(object ->
            ImportedServiceKubeObjects.labels(object)
                .put(IntentObjectKind.IMPORT_LABEL, service.name()));
    return objects;
  }

  /**
   * Fills in FabEdge's spec, which lists the pods of a headless service and otherwise ClusterIPs.
   */
  private static void spec(ObjectNode spec, ImportedGlobalService service) {
    spec.put("type", service.headless() ? "Headless" : "ClusterIP");
    ImportedServiceKubeObjects.putPorts(
        spec, service.ports().stream().limit(MAX_PORTS).toList(), Map.of());
    var endpoints = spec.putArray("endpoints");
    for (var exporter : service.exporters()) {
      if (!service.headless()) {
        if (!exporter.clusterIps().isEmpty()) {
          addEndpoint(endpoints, exporter, exporter.clusterIps());
        }
        continue;
      }
      var pods =
          exporter.endpoints().stream()
              .collect(
                  Collectors.groupingBy(
                      pod -> pod.name().isEmpty() ? String.valueOf(pod.address()) : pod.name(),
                      TreeMap::new,
                      Collectors.toList()));
      for (var same :
          pods.values().stream().limit(Math.max(0, MAX_ENDPOINTS - endpoints.size())).toList()) {
        var pod = same.getFirst();
        var addresses =
            same.stream().map(ServiceSpec.Pod::address).filter(Objects::nonNull).toList();
        var endpoint = addEndpoint(endpoints, exporter, addresses);
        endpoint
            .put("hostname", ImportedServiceKubeObjects.orNull(pod.attributes().hostname()))
            .putNull("targetRef");
        if (!pod.name().isEmpty()) {
          endpoint
              .putObject("targetRef")
              .put("kind", "Pod")
              .put("namespace", service.namespace())
              .put("name", pod.name());
        }
      }
    }
  }

  private static ObjectNode addEndpoint(
      ArrayNode endpoints, Exporter exporter, List<IpAddress> addresses) {
    var endpoint = endpoints.addObject().put("cluster", exporter.cluster());
    var texts = endpoint.putArray("addresses");
    addresses.stream().distinct().forEach(address -> texts.add(address.toCanonicalString()));
    return endpoint
        .put("zone", ImportedServiceKubeObjects.orNull(exporter.zone()))
        .put("region", ImportedServiceKubeObjects.orNull(exporter.region()));
  }

  private static void status(ObjectNode status, ImportedGlobalService service) {
    var clusters = status.putArray("clusters");
    for (var exporter : service.exporters()) {
      clusters
          .addObject()
          .put("name", exporter.cluster())
          .put("path", exporter.path())
          .put("endpoints", exporter.endpoints().size())
          .put("staleSince", Objects.toString(exporter.staleSince(), null));
    }
    status.put(
        "staleSince",
        service.exporters().stream()
            .map(Exporter::staleSince)
            .filter(Objects::nonNull)
            .sorted()
            .findFirst()
            .map(Object::toString)
            .orElse(null));
    var conditions = status.putArray("conditions");
    var managed =
        new ServiceExportConditionReason(
            "Managed", "Selvedge derives this object from the exported Services");
    ImportedServiceKubeObjects.addCondition(conditions, "Accepted", true, managed);
    ImportedServiceKubeObjects.addCondition(conditions, "Ready", true, managed);
    boolean ready =
        service.exporters().stream()
            .anyMatch(each -> !each.isDown() && !each.endpoints().isEmpty());
    ImportedServiceKubeObjects.addCondition(
        conditions,
        "Healthy",
        ready,
        new ServiceExportConditionReason(
            ready ? "EndpointsAvailable" : "NoEndpoints",
            TextFormatting.join("; ", service.exporters(), GlobalServiceObjects::describe)));
    var conflicts = service.conflicts();
    ImportedServiceKubeObjects.addCondition(
        conditions,
        "Conflict",
        !conflicts.isEmpty(),
        conflicts.isEmpty()
            ? new ServiceExportConditionReason(
                "NoConflicts", "all clusters export the same type and ports")
            : new ServiceExportConditionReason(
                conflicts.getFirst().reason(),
                TextFormatting.join("\n", conflicts, ServiceExportConditionReason::message)));
    if (service.exportProblem() != null) {
      ImportedServiceKubeObjects.addCondition(
          conditions, "Exported", false, service.exportProblem());
    }
  }

  private static String describe(Exporter exporter) {
    int count = exporter.endpoints().size();
    return !exporter.isDown()
        ? "cluster %s has %d working endpoint%s"
            .formatted(exporter.cluster(), count, count == 1 ? "" : "s")
        : "cluster %s is unreachable%s"
            .formatted(
                exporter.cluster(),
                exporter.staleSince() == null
                    ? ""
                    : ", and its data is from " + exporter.staleSince());
  }
}
