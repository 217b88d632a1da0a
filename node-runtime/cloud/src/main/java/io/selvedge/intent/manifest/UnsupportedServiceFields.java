// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ManifestError;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Reports the fields and values of Services and EndpointSlices that have no effect in Selvedge,
 * including those that a later Kubernetes release adds. {@code docs/reference/compatibility.md}
 * summarizes the supported fields.
 */
final class UnsupportedServiceFields {
  private static final Set<String> SPEC =
      Set.of(
          "allocateLoadBalancerNodePorts",
          "clusterIP",
          "clusterIPs",
          "externalIPs",
          "externalName",
          "externalTrafficPolicy",
          "healthCheckNodePort",
          "internalTrafficPolicy",
          "ipFamilies",
          "ipFamilyPolicy",
          "loadBalancerClass",
          "loadBalancerIP",
          "loadBalancerSourceRanges",
          "ports",
          "publishNotReadyAddresses",
          "selector",
          "sessionAffinity",
          "sessionAffinityConfig",
          "trafficDistribution",
          "type");
  private static final Set<String> SERVICE_PORT =
      Set.of("appProtocol", "name", "nodePort", "port", "protocol", "targetPort");
  private static final Set<String> SLICE =
      Set.of("addressType", "apiVersion", "endpoints", "kind", "metadata", "ports");
  private static final Set<String> SLICE_PORT = Set.of("appProtocol", "name", "port", "protocol");
  private static final Set<String> ENDPOINT =
      Set.of(
          "addresses",
          "conditions",
          "deprecatedTopology",
          "hints",
          "hostname",
          "nodeName",
          "targetRef",
          "zone");

  private final Consumer<ManifestError> onIgnored;

  /** Whether an unknown field was reported, so that a list yields only one such warning. */
  private boolean reported;

  private UnsupportedServiceFields(Consumer<ManifestError> onIgnored) {
    this.onIgnored = onIgnored;
  }

  static void checkService(YamlField spec, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var check = new UnsupportedServiceFields(onIgnored);
    check.fields(spec, SPEC);
    check.value(spec, "type", List.of("ClusterIP", "NodePort", "LoadBalancer", "ExternalName"));
    check.value(
        spec, "trafficDistribution", List.of("PreferSameNode", "PreferSameZone", "PreferClose"));
    var ports = new UnsupportedServiceFields(onIgnored);
    for (var port : spec.items("ports")) {
      ports.fields(port, SERVICE_PORT);
    }
  }

  static void checkEndpointSlice(YamlField slice, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var check = new UnsupportedServiceFields(onIgnored);
    check.fields(slice, SLICE);
    check.value(slice, "addressType", List.of("IPv4", "IPv6"));
    for (var port : slice.items("ports")) {
      check.fields(port, SLICE_PORT);
      if (port.find("port") == null) {
        onIgnored.accept(
            port.warning(
                "is ignored because it has no port number", "list each port with its number"));
      }
    }
    for (var endpoint : slice.items("endpoints")) {
      check.fields(endpoint, ENDPOINT);
      check.fields(endpoint.section("conditions"), Set.of("ready", "serving", "terminating"));
      check.fields(endpoint.section("hints"), Set.of("forNodes", "forZones"));
    }
  }

  private void fields(YamlField parent, Set<String> known) throws ManifestException {
    if (reported) {
      return;
    }
    for (var field : parent.fields().entrySet()) {
      if (!known.contains(field.getKey())) {
        reported = true;
        onIgnored.accept(
            field
                .getValue()
                .warning(
                    "is not implemented by Selvedge and has no effect",
                    "remove the field, or correct its name"));
      }
    }
  }

  private void value(YamlField parent, String name, List<String> known) throws ManifestException {
    var field = parent.find(name);
    if (field != null && !field.text().isEmpty() && !known.contains(field.text())) {
      onIgnored.accept(
          field.warning(
              "'%s' is not implemented by Selvedge".formatted(field.text()),
              "use one of " + String.join(", ", known)));
    }
  }
}
