// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Services of one name in several clusters, merged as seen from one cluster.
 *
 * <p>Conflicts are decided by precedence: first the own cluster, so that no other cluster can
 * change a local Service, then the host, then the other clusters by name. The first exporter
 * determines the type, and an exporter of the other type is reachable only under its cluster's
 * name. The ports are the union of all ports, and each port leads only to the clusters that have
 * the same protocol and port number.
 *
 * @param exporters all exporting clusters in the order of precedence; never empty
 */
public record GlobalService(List<Exporter> exporters) implements MultiClusterService {
  public GlobalService {
    exporters = List.copyOf(exporters);
    if (exporters.isEmpty()) {
      throw new IllegalArgumentException("a global Service needs at least one exporter");
    }
  }

  /** The distance of a cluster from the client's cluster, from nearest to farthest. */
  public enum Proximity {
    CLUSTER,
    ZONE,
    REGION,
    ALL
  }

  /**
   * One cluster's share of a global Service.
   *
   * @param spec the cluster's Service, in the form of an {@link ExportedService}
   */
  public record Exporter(
      String cluster, String zone, String region, Proximity proximity, ServiceSpec spec) {
    public boolean isRemote() {
      return proximity != Proximity.CLUSTER;
    }

    public boolean isHeadless() {
      return spec.clusterIps().isEmpty();
    }

    public List<ExportedEndpoint> endpoints() {
      return spec.pods().stream().map(pod -> new ExportedEndpoint(this, pod)).toList();
    }

    /** Returns the cluster's port with the same protocol and number, or null if it has none. */
    public ServiceSpec.@Nullable Port matching(ServiceSpec.Port port) {
      return spec.ports().stream()
          .filter(each -> each.port() == port.port() && each.protocol().equals(port.protocol()))
          .findFirst()
          .orElse(null);
    }

    private String type() {
      return isHeadless() ? "Headless" : "ClusterIP";
    }

    private String describePorts() {
      return spec.ports().stream()
          .map(port ->
              (port.name().isEmpty() ? "" : port.name() + ":")
                  + port.port()
                  + "/"
                  + port.protocol())
          .collect(Collectors.joining(", ", "[", "]"));
    }
  }

  /** An endpoint with the cluster that exports it. */
  public record ExportedEndpoint(Exporter exporter, ServiceSpec.Pod pod) {
    public IpAddress address() {
      return Objects.requireNonNull(pod.address(), "an exported endpoint has an address");
    }

    public boolean isReady() {
      return pod.attributes().condition() == ServiceSpec.EndpointCondition.READY;
    }

    /** Returns the target port for a port of the global Service, or 0 if it is not served. */
    public int target(ServiceSpec.Port port) {
      var own = exporter.matching(port);
      return own == null ? 0 : pod.target(own);
    }
  }

  /** Returns the exporters that have the type of the global Service. */
  public List<Exporter> merged() {
    return exporters.stream().filter(each -> each.isHeadless() == isHeadless()).toList();
  }

  /** Returns the endpoints of the {@link #merged} exporters. */
  public List<ExportedEndpoint> endpoints() {
    return merged().stream().flatMap(each -> each.endpoints().stream()).toList();
  }

  /** Returns the Service that consists of one cluster's export, or null if there is none. */
  public @Nullable GlobalService inCluster(String cluster) {
    var own = exporters.stream().filter(each -> each.cluster().equals(cluster)).toList();
    return own.isEmpty() ? null : new GlobalService(own);
  }

  /**
   * Returns the derived Services that the importing cluster needs, by name, each with the exporters
   * to which it leads. Headless Services and purely local Services need none.
   */
  public SortedMap<String, GlobalService> derivedServices() {
    var derived = new TreeMap<String, GlobalService>();
    if (!isHeadless() && merged().stream().anyMatch(Exporter::isRemote)) {
      derived.put(DerivedServiceNames.nearest(name()), this);
    }
    for (var each : exporters) {
      if (each.isRemote() && !each.isHeadless()) {
        derived.put(
            DerivedServiceNames.inCluster(name(), each.cluster()),
            new GlobalService(List.of(each)));
      }
    }
    return derived;
  }

  /**
   * Returns the union of the ports. As Kubernetes requires, several ports have distinct names: a
   * port whose name is empty or taken is named after its protocol and number.
   */
  public SortedSet<ServiceSpec.Port> ports() {
    var byNumber = new LinkedHashMap<String, ServiceSpec.Port>();
    for (var each : merged()) {
      each.spec()
          .ports()
          .forEach(port ->
              byNumber.putIfAbsent(
                  port.protocol().toLowerCase(Locale.ROOT) + "-" + port.port(), port));
    }
    var names = new HashSet<String>();
    var ports = new TreeSet<ServiceSpec.Port>();
    byNumber.forEach((generated, port) -> {
      var name = port.name().isEmpty() && byNumber.size() > 1 ? generated : port.name();
      for (int attempt = 0; !names.add(name); attempt++) {
        name = attempt == 0 ? generated : generated + "-" + attempt;
      }
      ports.add(new ServiceSpec.Port(name, port.protocol(), port.port(), port.targetPort(), 0));
    });
    return ports;
  }

  public List<ServiceExportConditionReason> conflicts() {
    return Stream.of(
            conflict(
                "TypeConflict",
                "types",
                exporters,
                Exporter::type,
                "Only the clusters with the first type serve the shared name; use the same type in"
                    + " all clusters"),
            conflict(
                "PortConflict",
                "ports",
                merged(),
                Exporter::describePorts,
                "Each port leads only to the clusters that have it; use the same ports in all"
                    + " clusters"))
        .flatMap(Optional::stream)
        .toList();
  }

  private static Optional<ServiceExportConditionReason> conflict(
      String reason,
      String propertyName,
      List<Exporter> among,
      Function<Exporter, String> property,
      String effect) {
    var first = among.getFirst();
    var expected = property.apply(first);
    var listed =
        Stream.concat(
                Stream.of(first),
                among.stream().filter(each -> !property.apply(each).equals(expected)))
            .toList();
    var differences =
        TextFormatting.join(
            ", ",
            listed,
            each -> "cluster %s has %s".formatted(each.cluster(), property.apply(each)));
    return listed.size() == 1
        ? Optional.empty()
        : Optional.of(
            new ServiceExportConditionReason(
                reason,
                "The %s of Service %s differ: %s. %s."
                    .formatted(propertyName, first.spec().id(), differences, effect)));
  }

  /** Returns the first non-empty set of: own cluster, own zone, own region, all endpoints. */
  public static List<ExportedEndpoint> nearest(Collection<ExportedEndpoint> usable) {
    var best =
        usable.stream()
            .map(each -> each.exporter().proximity())
            .min(Comparator.naturalOrder())
            .orElse(Proximity.ALL);
    return usable.stream().filter(each -> each.exporter().proximity() == best).toList();
  }
}
