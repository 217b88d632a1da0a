// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.service.GlobalService.ExportedEndpoint;
import io.selvedge.replication.service.GlobalService.Exporter;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The Services of one name that have a ServiceExport, merged by the rules of the Multi-Cluster
 * Services API (KEP-1645). It is the content of a ServiceImport.
 *
 * <p>The oldest export determines every property except the ports and IP families, which are the
 * union of all exports. An export without a creation time counts as the newest, and the cluster
 * name decides between exports of the same age. Clusters that receive the same exports therefore
 * compute the same result. Every exporter contributes its endpoints, even if it loses a conflict.
 *
 * @param exporters the exporting clusters, oldest export first; never empty
 */
public record ClusterSetService(List<Exporter> exporters) implements MultiClusterService {
  private static final Comparator<Exporter> PRECEDENCE =
      Comparator.comparing((Exporter each) -> exportOf(each).createdAt() == 0)
          .thenComparingLong(each -> exportOf(each).createdAt())
          .thenComparing(Exporter::cluster);

  /** Sorts the exporters, each of which must have a ServiceExport. */
  public ClusterSetService {
    exporters = exporters.stream().sorted(PRECEDENCE).toList();
    if (exporters.isEmpty()) {
      throw new IllegalArgumentException("a ServiceImport needs at least one exporter");
    }
  }

  static ServiceExportSettings exportOf(Exporter exporter) {
    return Objects.requireNonNull(
        exporter.spec().options().export(), "the Service has no ServiceExport");
  }

  /** Returns the oldest export, whose properties apply to all clusters. */
  public ServiceExportSettings oldest() {
    return exportOf(exporters.getFirst());
  }

  /** Returns whether the {@code internalTrafficPolicy} is {@code Local}. */
  public boolean internalLocal() {
    return oldest().internalLocal();
  }

  /** Returns the {@code trafficDistribution}, or an empty string if there is none. */
  public String trafficDistribution() {
    return oldest().trafficDistribution();
  }

  public SortedMap<String, String> labels() {
    return oldest().labels();
  }

  public SortedMap<String, String> annotations() {
    return oldest().annotations();
  }

  /** Returns the IP families of all exports, the primary family of the oldest export first. */
  public List<IpFamily> families() {
    return exporters.stream()
        .flatMap(each -> exportOf(each).families().stream())
        .distinct()
        .toList();
  }

  /**
   * Returns the ClusterSet IPs: the addresses of the derived Service whose IP family an export has.
   * A headless Service has none, even while its previous derived Service still exists.
   *
   * @param derived the derived Service in the own cluster, or null if it does not exist
   */
  public List<IpAddress> addresses(@Nullable ServiceSpec derived) {
    var families = families();
    return derived == null || isHeadless()
        ? List.of()
        : derived.clusterIps().stream()
            .filter(each -> families.contains(IpFamily.of(each)))
            .toList();
  }

  /**
   * Returns the endpoints of all exporters that their {@link #hasFamily IP families} permit. {@link
   * ExportedEndpoint#target} leads each port only to the clusters that have its protocol and
   * number.
   */
  public List<ExportedEndpoint> endpoints() {
    return exporters.stream()
        .flatMap(each -> each.endpoints().stream())
        .filter(each -> hasFamily(each.exporter(), each.address()))
        .toList();
  }

  /**
   * Returns whether an exporter's Service has the IP family of an address. A single-stack Service
   * can have endpoints of the other family, because a node that adds a pod during an outage reports
   * all addresses of that pod.
   */
  public static boolean hasFamily(Exporter exporter, IpAddress address) {
    return exportOf(exporter).families().contains(IpFamily.of(address));
  }

  /** Returns the ports of {@link #appProtocols}. */
  public SortedSet<ServiceSpec.Port> ports() {
    return new TreeSet<>(appProtocols().keySet());
  }

  /**
   * Returns the union of the ports, each with its {@code appProtocol} or an empty string. A port is
   * omitted if an older export has a port with its name, or with its protocol and number.
   * Kubernetes requires names if there are several ports, so a port without a name is then named
   * after its protocol and number.
   */
  public SequencedMap<ServiceSpec.Port, String> appProtocols() {
    var names = new HashSet<String>();
    var numbers = new HashSet<String>();
    var union = new LinkedHashMap<ServiceSpec.Port, String>();
    for (var each : exporters) {
      for (var port : each.spec().ports()) {
        if (!names.contains(port.name()) && numbers.add(generatedName(port))) {
          names.add(port.name());
          union.put(port, exportOf(each).appProtocols().getOrDefault(port.name(), ""));
        }
      }
    }
    if (union.size() == 1 || !names.contains("")) {
      return union;
    }
    var named = new LinkedHashMap<ServiceSpec.Port, String>();
    union.forEach((port, appProtocol) -> {
      var name = port.name();
      for (int attempt = 0; name.isEmpty(); attempt++) {
        var candidate = generatedName(port) + (attempt == 0 ? "" : "-" + attempt);
        name = names.contains(candidate) ? "" : candidate;
      }
      named.put(
          new ServiceSpec.Port(name, port.protocol(), port.port(), port.targetPort(), 0),
          appProtocol);
    });
    return named;
  }

  private static String generatedName(ServiceSpec.Port port) {
    return port.protocol().toLowerCase(Locale.ROOT) + "-" + port.port();
  }

  /** Returns the conflicts, which belong in the condition of every ServiceExport of this name. */
  public List<ServiceExportConditionReason> conflicts() {
    return exporters.size() == 1 ? List.of() : new ServiceExportConflictFinder(this).find();
  }
}
