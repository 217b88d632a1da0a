// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.model.EnumNames.kebab;
import static io.selvedge.node.diagnostics.ServiceDiagnostics.ENDPOINTS_MAX;
import static io.selvedge.node.diagnostics.ServiceDiagnostics.NOTES_MAX;

import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ExportedService;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.diagnostics.ServiceImportsReply.ServiceImport;
import io.selvedge.plan.service.ClusterSetServicePlanner;
import io.selvedge.plan.service.DnsRankedEndpoint;
import io.selvedge.plan.service.GlobalServicePlanner;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.plan.service.ServiceEndpointSelector.Verdict;
import io.selvedge.plan.service.ServiceFrontendPlanner;
import io.selvedge.replication.service.ClusterSetService;
import io.selvedge.replication.service.GlobalService.Exporter;
import io.selvedge.replication.service.ImportedServices;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Adds the names of a Service in {@code svc.global} and {@code clusterset.local} to the result of
 * {@link ServiceDiagnostics}.
 *
 * @param local the Service in the own cluster, or null
 * @param global null unless another cluster exports the Service to {@code svc.global}
 * @param clusterSet null unless a cluster exports the Service to {@code clusterset.local}
 */
record ServiceImportDiagnostics(
    TrustedFabricView view,
    ServiceFrontendPlanner table,
    @Nullable ServiceSpec local,
    @Nullable GlobalServicePlanner global,
    @Nullable ClusterSetServicePlanner clusterSet) {

  /** Returns null if the node has no exports and the local Service has no ServiceExport. */
  static @Nullable ServiceImportDiagnostics of(
      @Nullable ServiceDnsSnapshot inputs, String id, @Nullable ServiceSpec local) {
    if (inputs == null
        || (inputs.exports().isEmpty() && (local == null || local.options().export() == null))) {
      return null;
    }
    var table = inputs.frontendTable();
    if (table == null) {
      return null;
    }
    var global = table.global(id);
    return new ServiceImportDiagnostics(
        inputs.view(),
        table,
        local,
        global != null && global.service().exporters().getLast().isRemote() ? global : null,
        table.clusterSet(id));
  }

  /** Returns a summary of each Service in {@code clusterset.local}. */
  static ServiceImportsReply list(@Nullable ServiceDnsSnapshot inputs) {
    var summaries = new ArrayList<ServiceImport>();
    if (inputs != null) {
      var imported = new ImportedServices(inputs.view(), inputs.exports());
      var ids = new TreeSet<>(imported.names());
      inputs.services().names().forEach(ids::add);
      for (var id : ids) {
        var local = inputs.services().get(id);
        var service = imported.clusterSet(id, local == null ? null : local.spec());
        if (service != null) {
          summaries.add(summary(service, inputs.services()));
        }
      }
    }
    return new ServiceImportsReply(summaries);
  }

  private static ServiceImport summary(ClusterSetService service, TrustedServices local) {
    var prefix = service.namespace() + "/";
    var derived = local.get(prefix + DerivedServiceNames.clusterSet(service.name()));
    return new ServiceImport(
        prefix + service.name(),
        service.isHeadless() ? "Headless" : "ClusterSetIP",
        List.copyOf(service.addresses(derived == null ? null : derived.spec())),
        service.ports().stream().map(port -> port.port() + "/" + port.protocol()).toList(),
        service.exporters().stream().map(Exporter::cluster).toList(),
        service.conflicts().stream().map(ServiceExportConditionReason::reason).toList());
  }

  boolean hasRemoteExporter() {
    return !remoteExporters().isEmpty();
  }

  /** Returns each remote cluster that exports the Service to either zone once. */
  private List<Exporter> remoteExporters() {
    var all = new LinkedHashMap<String, Exporter>();
    if (global != null) {
      global.service().exporters().forEach(each -> all.put(each.cluster(), each));
    }
    if (clusterSet != null) {
      clusterSet.service().exporters().forEach(each -> all.put(each.cluster(), each));
    }
    return all.values().stream().filter(Exporter::isRemote).toList();
  }

  /** Adds the selection for each name, and the state and conflicts of the exporters. */
  void addTo(List<ServiceEndpointsReply.PortEndpoints> ports, List<String> notes) {
    addExporters(notes);
    if (global != null) {
      var service = global.service();
      var name = "%s.%s.svc.global".formatted(service.name(), service.namespace());
      var derived = service.namespace() + "/" + DerivedServiceNames.nearest(service.name());
      if (service.isHeadless() || !addDerived(name, derived, ports)) {
        ports.add(dnsName(name, "nearest-clusters", global.nearestDnsEndpoints()));
      }
      service.conflicts().forEach(conflict -> notes.add(conflict.message()));
    }
    if (clusterSet != null) {
      addClusterSet(clusterSet, ports, notes);
    }
    if (local != null && local.options().export() != null) {
      var violation =
          ExportedService.isInClusterSet(local)
              ? table.locality().imports().exportViolation(local)
              : "an ExternalName Service or a derived Service cannot be exported";
      if (violation != null) {
        notes.add("the ServiceExport has no effect, because " + violation);
      }
    }
  }

  private void addClusterSet(
      ClusterSetServicePlanner planner,
      List<ServiceEndpointsReply.PortEndpoints> ports,
      List<String> notes) {
    var service = planner.service();
    var name = "%s.%s.svc.clusterset.local".formatted(service.name(), service.namespace());
    var derived = service.namespace() + "/" + DerivedServiceNames.clusterSet(service.name());
    if (service.isHeadless() || !addDerived(name, derived, ports)) {
      ports.add(dnsName(name, "cluster-set", planner.workingDnsEndpoints()));
      if (!service.isHeadless()) {
        notes.add(
            ("%s has no ClusterSet IP that this node can use: run 'selvedge doctor' on"
                    + " the cloud node that reads the intent")
                .formatted(name));
      }
    }
    notes.add(
        "%s has the properties of the oldest ServiceExport, which is in cluster %s"
            .formatted(name, service.exporters().getFirst().cluster()));
    service.conflicts().forEach(each -> notes.add(each.reason() + ": " + each.message()));
  }

  /** Adds the ports of a derived Service, and returns whether it has any on this node. */
  private boolean addDerived(
      String name, String derived, List<ServiceEndpointsReply.PortEndpoints> ports) {
    var planner = table.planner(derived);
    var described =
        ServiceDiagnostics.ports(view, planner == null ? List.of() : planner.selections());
    for (var each : described) {
      ports.add(
          new ServiceEndpointsReply.PortEndpoints(
              name + " at " + each.at(),
              each.external(),
              each.rule(),
              each.more(),
              each.endpoints()));
    }
    return !described.isEmpty();
  }

  private void addExporters(List<String> notes) {
    var remote = remoteExporters();
    for (var each : remote.subList(0, Math.min(remote.size(), NOTES_MAX))) {
      notes.add(
          "cluster %s (zone '%s', region '%s') exports %d endpoint%s and is %s"
              .formatted(
                  each.cluster(),
                  each.zone(),
                  each.region(),
                  each.spec().pods().size(),
                  each.spec().pods().size() == 1 ? "" : "s",
                  table.locality().imports().reaches(each.cluster()) ? "reachable" : "down"));
    }
    if (remote.size() > NOTES_MAX) {
      notes.add("%d more clusters export the service".formatted(remote.size() - NOTES_MAX));
    }
  }

  /** Describes the endpoints of a name for which this node has no service rules. */
  private ServiceEndpointsReply.PortEndpoints dnsName(
      String name, String rule, List<DnsRankedEndpoint> all) {
    var endpoints = new ArrayList<EndpointSelectionVerdict>();
    for (var each : all.subList(0, Math.min(all.size(), ENDPOINTS_MAX))) {
      var verdict =
          !each.isWorking()
              ? each.verdict()
              : each.isPublished() ? Verdict.CHOSEN : Verdict.NOT_NEAREST;
      endpoints.add(
          EndpointSelectionVerdict.of(
              view,
              each.candidate(),
              each.candidate().address(),
              kebab(verdict),
              DnsDiagnostics.reason(each),
              null));
    }
    return new ServiceEndpointsReply.PortEndpoints(
        name,
        false,
        all.stream().anyMatch(DnsRankedEndpoint::isWorking) ? rule : "refused",
        all.size() - endpoints.size(),
        endpoints);
  }
}
