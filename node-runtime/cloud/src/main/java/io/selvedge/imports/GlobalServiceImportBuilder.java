// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.imports.ImportedGlobalService.Problem;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ExportedService;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.EndpointCandidate;
import io.selvedge.replication.service.GlobalService;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Describes one global service with its exporters, conflicts and export problem. */
record GlobalServiceImportBuilder(GlobalService service, ServiceImportInputs inputs) {

  /** Returns the reason why other clusters cannot use a local global Service, or null. */
  static @Nullable Problem exportProblem(
      @Nullable ServiceSpec local, List<EndpointCandidate> working, ServiceImportInputs inputs) {
    if (local == null || !local.options().global()) {
      return null;
    }
    var clusterSet = inputs.clusterSet;
    var subject = "Service %s has the label fabedge.io/global-service, but ".formatted(local.id());
    if (!ExportedService.isGlobal(local)) {
      return new Problem(
          "Unsupported",
          subject
              + (DerivedServiceNames.isDerived(local.name())
                  ? "its name is reserved for derived Services: remove the label"
                  : "an ExternalName Service cannot be global: remove the label"));
    }
    var own = clusterSet.own();
    if (own == null || own.profile() == null) {
      return null;
    }
    if (!own.admission().mayExport(local.namespace())) {
      return new Problem(
          "NamespaceNotPermitted",
          subject
              + ("cluster %s may not export from that namespace: add the namespace to"
                      + " spec.exportNamespaces of its Cluster object on the host cluster %s")
                  .formatted(own.name(), clusterSet.host()));
    }
    var unshared = inputs.sharingProblem(working);
    return unshared == null ? null : new Problem("NoSharedEndpoints", subject + unshared);
  }

  /**
   * Returns the global service.
   *
   * @param derived the derived Services that are within the limit
   * @param problem the {@link #exportProblem} of the local Service, or null
   */
  ImportedGlobalService plan(List<DerivedService> derived, @Nullable Problem problem) {
    return new ImportedGlobalService(
        service.namespace(),
        service.name(),
        service.isHeadless(),
        service.ports(),
        service.exporters().stream()
            .map(inputs::describe)
            .sorted(Comparator.comparing(ImportedGlobalService.Exporter::cluster))
            .toList(),
        service.conflicts().stream()
            .map(each ->
                new Problem(
                    each.kind() == GlobalService.Conflict.ConflictKind.TYPE
                        ? "TypeConflict"
                        : "PortConflict",
                    each.message()))
            .toList(),
        derived,
        problem);
  }
}
