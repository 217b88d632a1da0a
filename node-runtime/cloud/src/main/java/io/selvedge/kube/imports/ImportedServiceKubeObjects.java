// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.imports.DerivedClusterIpService;
import io.selvedge.imports.ImportedEndpoint;
import io.selvedge.imports.ImportedEndpoint.Location;
import io.selvedge.imports.PlannedServiceImport.MergedExportProperties;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Builds the Services, EndpointSlices and conditions that global services and ServiceImports share.
 * A field whose value is null must be absent from the live object. No metadata is copied from
 * another cluster. Addresses have their canonical form, because the EndpointSlice API rejects other
 * forms.
 */
final class ImportedServiceKubeObjects {
  private static final String SERVICE_NAME_LABEL = "kubernetes.io/service-name";
  private static final String SLICE_MANAGED_BY_LABEL = "endpointslice.kubernetes.io/managed-by";

  /** The label of an EndpointSlice that kube-proxy ignores. */
  private static final String HEADLESS_LABEL = "service.kubernetes.io/headless";

  /** The limit of the EndpointSlice API. */
  private static final int MAX_SLICE_ENDPOINTS = 1_000;

  private static final int MAX_MESSAGE_LENGTH = 32_768;

  private ImportedServiceKubeObjects() {}

  /** The properties that all endpoints of an EndpointSlice share. */
  private record SliceKey(
      String cluster, IpFamily family, SortedMap<ServiceSpec.Port, Integer> targets) {}

  /** Returns a Service without a selector, and its EndpointSlices. */
  static Map<ServiceImportObjectKey, ObjectNode> of(DerivedClusterIpService service) {
    var objects = new TreeMap<ServiceImportObjectKey, ObjectNode>();
    addService(objects, service, Map.of());
    addSlices(
        objects,
        service.namespace(),
        service.name(),
        service.backends(),
        MergedExportProperties.NONE,
        true);
    return objects;
  }

  /** Adds and returns a Service without a selector. */
  static ObjectNode addService(
      Map<ServiceImportObjectKey, ObjectNode> objects,
      DerivedClusterIpService service,
      Map<ServiceSpec.Port, String> appProtocols) {
    var object = add(objects, ServiceImportObjectKind.SERVICE, service.namespace(), service.name());
    var spec = object.putObject("spec");
    spec.put("type", "ClusterIP").putNull("selector").putNull("externalIPs");
    spec.put("ipFamilyPolicy", service.families().size() > 1 ? "PreferDualStack" : "SingleStack");
    if (service.families().size() == 1) {
      spec.putArray("ipFamilies").add(service.families().getFirst().apiName());
    }
    putPorts(spec, service.ports(), appProtocols);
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
   * Adds the EndpointSlices of a derived Service. They are numbered, so that a failover replaces
   * the endpoints with a single write.
   *
   * @param hasService whether the Service exists. If not, the slices have other names, so that a
   *     change of the type replaces them.
   */
  static void addSlices(
      Map<ServiceImportObjectKey, ObjectNode> objects,
      String namespace,
      String service,
      List<ImportedEndpoint> endpoints,
      MergedExportProperties properties,
      boolean hasService) {
    var groups =
        endpoints.stream()
            .collect(
                Collectors.groupingBy(
                    each ->
                        new SliceKey(each.cluster(), IpFamily.of(each.address()), each.targets()),
                    LinkedHashMap::new,
                    Collectors.toList()));
    var counts = new HashMap<String, Integer>();
    groups.forEach((key, group) -> {
      var prefix =
          service
              + (key.cluster().isEmpty() ? "" : "-" + key.cluster())
              + (key.family() == IpFamily.IPV6 ? "-v6-" : "-v4-")
              + (hasService ? "" : "pods-");
      for (var part : group.stream().gather(Gatherers.windowFixed(MAX_SLICE_ENDPOINTS)).toList()) {
        var slice =
            add(
                objects,
                ServiceImportObjectKind.SLICE,
                namespace,
                prefix + (counts.merge(prefix, 1, Integer::sum) - 1));
        // CoreDNS builds reverse records from every slice, and needs a Service name for them.
        labels(slice)
            .put(SERVICE_NAME_LABEL, service)
            .put(HEADLESS_LABEL, hasService ? null : "")
            .put(SLICE_MANAGED_BY_LABEL, ServiceImportObjectKind.MANAGER)
            .put(IntentObjectKind.MCS_CLUSTER_LABEL, orNull(key.cluster()));
        slice.put("addressType", key.family().apiName());
        var ports = slice.putArray("ports");
        key.targets().forEach((port, target) -> addPort(ports, port, target, properties.ports()));
        var items = slice.putArray("endpoints");
        part.forEach(endpoint -> fillEndpoint(items.addObject(), endpoint, properties));
      }
    });
  }

  private static void fillEndpoint(
      ObjectNode item, ImportedEndpoint endpoint, MergedExportProperties properties) {
    item.put("hostname", properties.headless() ? orNull(endpoint.hostname()) : null)
        .put("nodeName", orNull(endpoint.location().node()))
        .put("zone", orNull(endpoint.location().zone()));
    putHints(item, properties, endpoint.location());
    item.putArray("addresses").add(endpoint.address().toCanonicalString());
    item.putObject("conditions").put("ready", endpoint.ready()).put("serving", endpoint.serving());
  }

  /**
   * Adds the hints with which kube-proxy applies the traffic distribution within this cluster. The
   * ready endpoints of a port are either all local or all remote, so remote ones need none.
   */
  private static void putHints(
      ObjectNode endpoint, MergedExportProperties properties, Location location) {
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

  static void addCondition(
      ArrayNode conditions, String type, boolean value, ServiceExportConditionReason details) {
    var message = details.message();
    conditions
        .addObject()
        .put("type", type)
        .put("status", value ? "True" : "False")
        .put("reason", details.reason())
        .put("message", TextFormatting.truncate(message, MAX_MESSAGE_LENGTH));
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

  static void putPorts(
      ObjectNode spec,
      Collection<ServiceSpec.Port> ports,
      Map<ServiceSpec.Port, String> appProtocols) {
    var array = spec.putArray("ports");
    ports.forEach(port -> addPort(array, port, port.port(), appProtocols));
  }

  private static void addPort(
      ArrayNode array,
      ServiceSpec.Port port,
      int number,
      Map<ServiceSpec.Port, String> appProtocols) {
    array
        .addObject()
        .put("name", port.name())
        .put("protocol", port.protocol())
        .put("port", number)
        .put("appProtocol", orNull(appProtocols.getOrDefault(port, "")));
  }

  static ObjectNode add(
      Map<ServiceImportObjectKey, ObjectNode> objects,
      ServiceImportObjectKind kind,
      String namespace,
      String name) {
    var object =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", kind.apiVersion())
            .put("kind", kind.kindName());
    object.putObject("metadata").put("namespace", namespace).put("name", name);
    labels(object).put(ServiceImportObjectKind.MANAGED_BY_LABEL, ServiceImportObjectKind.MANAGER);
    objects.put(new ServiceImportObjectKey(kind, namespace, name), object);
    return object;
  }

  static ObjectNode labels(ObjectNode object) {
    return object.withObject("/metadata/labels");
  }

  /** Returns the Service that an EndpointSlice belongs to. Its name is empty if there is none. */
  static ServiceImportObjectKey serviceOf(JsonNode slice) {
    return new ServiceImportObjectKey(
        ServiceImportObjectKind.SERVICE,
        KubeObjects.namespace(slice),
        slice.at("/metadata/labels").path(SERVICE_NAME_LABEL).asText(""));
  }

  /** Returns the ServiceImport that an EndpointSlice belongs to, or else its Service. */
  static ServiceImportObjectKey ownerOf(JsonNode slice) {
    var service = serviceOf(slice);
    var imported = slice.at("/metadata/labels").path(IntentObjectKind.MCS_SERVICE_LABEL).asText("");
    return imported.isEmpty()
        ? service
        : new ServiceImportObjectKey(
            ServiceImportObjectKind.SERVICE_IMPORT, service.namespace(), imported);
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
