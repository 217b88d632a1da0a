// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.ExportedService;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks the records of exported Services against the signed limits of the exporting cluster. */
public final class ServiceExportLimitCheck {
  /**
   * The limit on the ports of an export, because importers need rules for each port and endpoint.
   */
  public static final int MAX_PORTS = 100;

  /**
   * The limit on ports times endpoints, summed over the Services that a node imports from one
   * cluster. The byte quota alone would let a cluster exhaust the memory of its importers.
   */
  public static final int MAX_BACKENDS = 50_000;

  private static final Pattern LABEL = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");
  private static final Pattern POD_NAME = Pattern.compile("[-.a-z0-9]{0,253}");
  private static final Pattern PART_SUFFIX = Pattern.compile("(#[.a-z0-9]{1,80})?");
  private static final Set<String> PROTOCOLS = Set.of("TCP", "UDP", "SCTP");

  private ServiceExportLimitCheck() {}

  /**
   * Returns the reason why a record is not a valid export, or null if it is valid. The signature is
   * not verified. The reason repeats only validated text from the record.
   */
  public static @Nullable String violation(DecodedRecord record, TrustedClusterSetView clusterSet) {
    var header = record.header();

    if (!(header.scope() instanceof ReplicationScope.OfExports(var name))) {
      return "the record is not in a scope for exports";
    }
    var cluster = clusterSet.clusters().get(name);
    if (cluster == null) {
      return "the exporting cluster is not admitted";
    }
    if (cluster.connectors().stream().noneMatch(each -> each.recordKey().equals(header.writer()))) {
      return "the writer is not a connector of cluster " + name;
    }
    if (record.payload() instanceof ExportedEdge edge) {
      return header.subject().equals(ExportedEdge.subject(name, edge.name()))
          ? null
          : "the subject does not name this edge of cluster " + name;
    }
    if (!(record.payload() instanceof ExportedService(var spec))) {
      return "the record is not an exported Service or edge";
    }
    var part = ExportedService.partOf(header.subject());
    if (part == null
        || !header.subject().cluster().equals(name)
        || !part.startsWith(spec.id())
        || !PART_SUFFIX.matcher(part.substring(spec.id().length())).matches()) {
      return "the subject does not name this Service of cluster " + name;
    }
    return violation(spec, cluster.published());
  }

  /**
   * Returns the reason why a cluster may not export a Service, or null if it may. The addresses in
   * both arguments must have the same form; see {@link TrustedMemberCluster#published}.
   */
  public static @Nullable String violation(ServiceSpec spec, ClusterSetAdmission admission) {
    if (!isLabel(spec.namespace()) || !isLabel(spec.name())) {
      return "the namespace and the name of the Service must be DNS labels";
    }
    if (!admission.mayExport(spec.namespace())) {
      return "cluster %s may not export from namespace %s"
          .formatted(admission.name(), spec.namespace());
    }
    if (DerivedServiceNames.isDerived(spec.name())) {
      return "the name %s is reserved for derived Services".formatted(spec.name());
    }
    if (!spec.options().externalName().isEmpty()) {
      return "the ExternalName Service %s cannot be exported".formatted(spec.id());
    }
    if (spec.ports().size() > MAX_PORTS) {
      return "Service %s has more than %d ports".formatted(spec.id(), MAX_PORTS);
    }
    var export = spec.options().export();
    var invalid = export == null ? null : export.violation();
    if (invalid != null) {
      return "the ServiceExport %s is invalid: %s".formatted(spec.id(), invalid);
    }
    for (var port : spec.ports()) {
      if (!PROTOCOLS.contains(port.protocol())
          || !(port.name().isEmpty() || isLabel(port.name()))) {
        return "port %d of Service %s has an invalid name or protocol"
            .formatted(port.port(), spec.id());
      }
    }
    var permitted = Cidr.merged(admission.podCidrs());
    for (var pod : spec.pods()) {
      var address = pod.address();
      var hostname = pod.attributes().hostname();
      if (address == null || !address.isWithin(permitted)) {
        return "endpoint %s of Service %s is outside the pod CIDRs of cluster %s"
            .formatted(address, spec.id(), admission.name());
      }
      if (!POD_NAME.matcher(pod.name()).matches() || !(hostname.isEmpty() || isLabel(hostname))) {
        return "endpoint %s of Service %s has an invalid name or hostname"
            .formatted(address, spec.id());
      }
    }
    return null;
  }

  private static boolean isLabel(String text) {
    return LABEL.matcher(text).matches();
  }
}
