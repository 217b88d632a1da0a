// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.imports.DerivedService;
import io.selvedge.imports.ImportedGlobalService;
import io.selvedge.imports.ImportedGlobalService.Exporter;
import io.selvedge.imports.ImportedGlobalService.Problem;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Texts;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Builds the desired Kubernetes objects of global services. A field whose value is null must be
 * absent from the live object. No metadata is copied from another cluster. Addresses have their
 * canonical form, because the EndpointSlice API rejects other forms.
 */
final class GlobalServiceObjects {
  static final String SERVICE_NAME_LABEL = "kubernetes.io/service-name";
  static final String SLICE_MANAGED_BY_LABEL = "endpointslice.kubernetes.io/managed-by";

  /** The limit of the EndpointSlice API. */
  static final int MAX_SLICE_ENDPOINTS = 1_000;

  // The limits of the GlobalService CRD.
  private static final int MAX_ENDPOINTS = 5_000;
  private static final int MAX_PORTS = 1_000;
  private static final int MAX_MESSAGE_LENGTH = 32_768;

  private GlobalServiceObjects() {}

  /** Returns the GlobalService of a global service, its derived Services and their slices. */
  static Map<ImportObjectKey, ObjectNode> of(ImportedGlobalService service) {
    var objects = new TreeMap<ImportObjectKey, ObjectNode>();
    var global = add(objects, ImportObjectKind.GLOBAL_SERVICE, service.namespace(), service.name());
    spec(global.putObject("spec"), service);
    status(global.putObject("status"), service);
    service.derived().forEach(derived -> objects.putAll(of(derived)));
    objects
        .values()
        .forEach(object -> labels(object).put(IntentObjectKind.IMPORT_LABEL, service.name()));
    return objects;
  }

  /** Returns a Service without a selector, and its EndpointSlices. */
  static Map<ImportObjectKey, ObjectNode> of(DerivedService service) {
    var objects = new TreeMap<ImportObjectKey, ObjectNode>();
    addService(objects, service);
    service.families().forEach(family -> addSlices(objects, service, family));
    return objects;
  }

  /** Adds and returns a Service without a selector. */
  static ObjectNode addService(Map<ImportObjectKey, ObjectNode> objects, DerivedService service) {
    var object = add(objects, ImportObjectKind.SERVICE, service.namespace(), service.name());
    var spec = object.putObject("spec");
    spec.put("type", "ClusterIP").putNull("selector").putNull("externalIPs");
    spec.put("ipFamilyPolicy", service.families().size() > 1 ? "PreferDualStack" : "SingleStack");
    if (service.families().size() == 1) {
      spec.putArray("ipFamilies").add(service.families().getFirst().apiName());
    }
    ports(spec.putArray("ports"), service.ports());
    putAffinity(spec, service.affinitySeconds());
    return object;
  }

  static void putAffinity(ObjectNode spec, int seconds) {
    if (seconds == 0) {
      spec.put("sessionAffinity", "None").putNull("sessionAffinityConfig");
    } else {
      spec.put("sessionAffinity", "ClientIP")
          .withObject("/sessionAffinityConfig/clientIP")
          .put("timeoutSeconds", seconds);
    }
  }

  /**
   * Adds the slices of one IP family. All endpoints of a slice have the same target ports. Slices
   * are numbered, so that a failover replaces the endpoints with a single write.
   */
  private static void addSlices(
      Map<ImportObjectKey, ObjectNode> objects, DerivedService service, IpFamily family) {
    var groups = new LinkedHashMap<SortedMap<ServiceSpec.Port, Integer>, SortedSet<IpAddress>>();
    for (var backend : service.backends()) {
      if (IpFamily.of(backend.address()) == family) {
        groups.computeIfAbsent(backend.targets(), _ -> new TreeSet<>()).add(backend.address());
      }
    }
    int number = 0;
    for (var group : groups.entrySet()) {
      for (var addresses :
          group.getValue().stream().gather(Gatherers.windowFixed(MAX_SLICE_ENDPOINTS)).toList()) {
        var name =
            "%s-%s-%d".formatted(service.name(), family == IpFamily.IPV6 ? "v6" : "v4", number++);
        var slice = add(objects, ImportObjectKind.SLICE, service.namespace(), name);
        labels(slice)
            .put(SERVICE_NAME_LABEL, service.name())
            .put(SLICE_MANAGED_BY_LABEL, ImportObjectKind.MANAGER);
        slice.put("addressType", family.apiName());
        var ports = slice.putArray("ports");
        group.getKey().forEach((port, target) -> addPort(ports, port, target));
        var endpoints = slice.putArray("endpoints");
        for (var address : addresses) {
          var endpoint = endpoints.addObject();
          endpoint.putArray("addresses").add(address.toCanonicalString());
          endpoint.putObject("conditions").put("ready", true);
        }
      }
    }
  }

  /**
   * Fills in FabEdge's spec, which lists the pods of a headless service and otherwise ClusterIPs.
   */
  private static void spec(ObjectNode spec, ImportedGlobalService service) {
    spec.put("type", service.headless() ? "Headless" : "ClusterIP");
    ports(spec.putArray("ports"), service.ports().stream().limit(MAX_PORTS).toList());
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
        endpoint.put("hostname", orNull(pod.attributes().hostname())).putNull("targetRef");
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
    return endpoint.put("zone", orNull(exporter.zone())).put("region", orNull(exporter.region()));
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
    var managed = new Problem("Managed", "Selvedge derives this object from the exported Services");
    addCondition(conditions, "Accepted", true, managed);
    addCondition(conditions, "Ready", true, managed);
    boolean ready =
        service.exporters().stream()
            .anyMatch(each -> !each.isDown() && !each.endpoints().isEmpty());
    addCondition(
        conditions,
        "Healthy",
        ready,
        new Problem(
            ready ? "EndpointsAvailable" : "NoEndpoints",
            Texts.join("; ", service.exporters(), GlobalServiceObjects::describe)));
    var conflicts = service.conflicts();
    addCondition(
        conditions,
        "Conflict",
        !conflicts.isEmpty(),
        conflicts.isEmpty()
            ? new Problem("NoConflicts", "all clusters export the same type and ports")
            : new Problem(
                conflicts.getFirst().reason(), Texts.join("\n", conflicts, Problem::message)));
    if (service.exportProblem() != null) {
      addCondition(conditions, "Exported", false, service.exportProblem());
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

  static void addCondition(ArrayNode conditions, String type, boolean value, Problem details) {
    var message = details.message();
    conditions
        .addObject()
        .put("type", type)
        .put("status", value ? "True" : "False")
        .put("reason", details.reason())
        .put("message", Texts.truncate(message, MAX_MESSAGE_LENGTH));
  }

  /** Adds the generation to conditions, and the time since which each has had its status. */
  static void stampConditions(
      JsonNode conditions, JsonNode existing, long generation, Instant now) {
    for (var condition : conditions) {
      var since = now.truncatedTo(ChronoUnit.SECONDS).toString();
      for (var before : existing) {
        if (before.path("type").equals(condition.path("type"))
            && before.path("status").equals(condition.path("status"))) {
          since = before.path("lastTransitionTime").asText(since);
        }
      }
      ((ObjectNode) condition)
          .put("lastTransitionTime", since)
          .put("observedGeneration", generation);
    }
  }

  private static void ports(ArrayNode array, Collection<ServiceSpec.Port> ports) {
    ports.forEach(port -> addPort(array, port, port.port()));
  }

  static ObjectNode addPort(ArrayNode array, ServiceSpec.Port port, int number) {
    return array
        .addObject()
        .put("name", port.name())
        .put("protocol", port.protocol())
        .put("port", number);
  }

  static ObjectNode add(
      Map<ImportObjectKey, ObjectNode> objects,
      ImportObjectKind kind,
      String namespace,
      String name) {
    var object =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", kind.apiVersion())
            .put("kind", kind.kindName());
    object.putObject("metadata").put("namespace", namespace).put("name", name);
    labels(object).put(ImportObjectKind.MANAGED_BY_LABEL, ImportObjectKind.MANAGER);
    objects.put(new ImportObjectKey(kind, namespace, name), object);
    return object;
  }

  static ObjectNode labels(ObjectNode object) {
    return object.withObject("/metadata/labels");
  }

  /** Returns the Service that an EndpointSlice belongs to. Its name is empty if there is none. */
  static ImportObjectKey serviceOf(JsonNode slice) {
    return new ImportObjectKey(
        ImportObjectKind.SERVICE,
        KubeObjects.namespace(slice),
        slice.at("/metadata/labels").path(SERVICE_NAME_LABEL).asText(""));
  }

  /** Returns the ServiceImport that an EndpointSlice belongs to, or else its Service. */
  static ImportObjectKey ownerOf(JsonNode slice) {
    var service = serviceOf(slice);
    var imported = slice.at("/metadata/labels").path(IntentObjectKind.MCS_SERVICE_LABEL).asText("");
    return imported.isEmpty()
        ? service
        : new ImportObjectKey(ImportObjectKind.SERVICE_IMPORT, service.namespace(), imported);
  }

  /** Returns whether the primary IP family of a Service differs, which cannot be updated. */
  static boolean needsReplacement(JsonNode existing, JsonNode target) {
    var family = target.at("/spec/ipFamilies/0");
    return !family.isMissingNode() && !family.equals(existing.at("/spec/ipFamilies/0"));
  }

  static long version(JsonNode object) {
    return object.at("/metadata/resourceVersion").asLong();
  }

  static @Nullable String orNull(String text) {
    return text.isEmpty() ? null : text;
  }
}
