// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceExposure;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses the external IPs and the load balancer settings of a Service. An unusable value is
 * reported and left out, so that the Service's cluster IP continues to work.
 */
final class ServiceExposureParser {
  /** The annotation that applies if {@code spec.loadBalancerSourceRanges} is empty. */
  private static final String SOURCE_RANGES =
      "service.beta.kubernetes.io/load-balancer-source-ranges";

  /** The maximum number of source ranges, after adjacent ranges are merged. */
  private static final int MAX_SOURCE_RANGES = 128;

  private ServiceExposureParser() {}

  static ServiceExposure read(
      YamlField document, YamlField metadata, YamlField spec, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var external = new TreeSet<IpAddress>();
    for (var item : spec.items("externalIPs")) {
      addAddress(item, external, onIgnored);
    }
    var vips = new TreeSet<IpAddress>();
    var proxies = new TreeSet<IpAddress>();
    var balancer = document.section("status").section("loadBalancer");
    for (var ingress : balancer.items("ingress")) {
      var ip = ingress.find("ip");
      if (ip != null && !ip.text().isEmpty() && isLoadBalancer(spec, ip, onIgnored)) {
        switch (ingress.text("ipMode")) {
          case "", "VIP" -> addAddress(ip, vips, onIgnored);
          case "Proxy" -> addAddress(ip, proxies, onIgnored);
          default ->
              onIgnored.accept(
                  ingress.warning(
                      "is not served because its ipMode is unknown", "use VIP or Proxy"));
        }
      }
    }
    var ranges = sourceRanges(metadata, spec, onIgnored);
    if (ranges == null) {
      external.removeAll(vips);
      vips.clear();
    }
    return new ServiceExposure(
        external,
        vips,
        proxies,
        ranges == null ? new TreeSet<>() : ranges,
        healthCheckNodePort(spec, onIgnored),
        new TreeSet<>(),
        List.of());
  }

  private static boolean isLoadBalancer(
      YamlField spec, YamlField field, Consumer<ManifestError> onIgnored) throws ManifestException {
    boolean matches = spec.text("type").equals("LoadBalancer");
    if (!matches) {
      onIgnored.accept(
          field.warning(
              "is ignored because the Service is not a load balancer",
              "set type: LoadBalancer, or remove the field"));
    }
    return matches;
  }

  private static void addAddress(
      YamlField field, SortedSet<IpAddress> addresses, Consumer<ManifestError> onIgnored) {
    try {
      addresses.add(ManifestValueParser.address(field.locatedText()));
    } catch (ManifestException invalid) {
      onIgnored.accept(invalid.error().as(ManifestError.Category.WARNING));
    }
  }

  /** Returns the source ranges, or null if they cannot be enforced. */
  private static @Nullable SortedSet<Cidr> sourceRanges(
      YamlField metadata, YamlField spec, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var fields = new ArrayList<>(spec.items("loadBalancerSourceRanges"));
    var annotation = metadata.section("annotations").find(SOURCE_RANGES);
    if (fields.isEmpty() && annotation != null && !annotation.text().isBlank()) {
      for (var text : annotation.text().split(",", -1)) {
        fields.add(annotation.withText(text));
      }
    }
    var ranges = new TreeSet<Cidr>();
    if (fields.isEmpty() || !isLoadBalancer(spec, fields.getFirst(), onIgnored)) {
      return ranges;
    }
    for (var field : fields) {
      var range = range(field);
      if (range == null) {
        onIgnored.accept(
            field.warning(
                "is not a CIDR, so no load balancer address is served",
                "use a form such as 192.0.2.0/24"));
        return null;
      }
      ranges.add(range);
    }
    var merged = Cidr.merged(ranges);
    if (merged.size() > MAX_SOURCE_RANGES) {
      onIgnored.accept(
          fields
              .getFirst()
              .warning(
                  ("is one of %d source ranges, but the limit is %d, so no load"
                          + " balancer address is served")
                      .formatted(merged.size(), MAX_SOURCE_RANGES),
                  "use fewer, wider ranges"));
      return null;
    }
    return merged;
  }

  /**
   * Parses a source range, or returns null if it is invalid. Like Kubernetes, this accepts
   * surrounding spaces and an address with host bits.
   */
  private static @Nullable Cidr range(YamlField field) throws ManifestException {
    var parts = field.text().strip().split("/", -1);
    if (parts.length != 2 || !parts[1].matches("\\d{1,3}")) {
      return null;
    }
    try {
      var address =
          ManifestValueParser.address(new ValueWithLocation<>(parts[0], field.location()));
      int length = Integer.parseInt(parts[1]);
      return length > address.bits() ? null : Cidr.of(address, length);
    } catch (ManifestException _) {
      return null;
    }
  }

  private static int healthCheckNodePort(YamlField spec, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var port = spec.find("healthCheckNodePort");
    if (port == null || port.number() == 0 || !isLoadBalancer(spec, port, onIgnored)) {
      return 0;
    }
    if (!spec.text("externalTrafficPolicy").equals("Local")) {
      onIgnored.accept(
          port.warning(
              "is ignored because the external traffic policy is Cluster",
              "set externalTrafficPolicy: Local, or remove the field"));
      return 0;
    }
    return ServiceManifestParser.number(port, ServiceManifestParser.PORT_MAX);
  }
}
