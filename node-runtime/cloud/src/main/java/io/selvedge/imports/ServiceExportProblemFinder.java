// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ExportedService;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ServiceEndpointCandidate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Explains why other clusters cannot use a local Service that is meant to be exported. */
final class ServiceExportProblemFinder {
  private ServiceExportProblemFinder() {}

  /** Returns the reason why other clusters cannot use a local global Service, or null. */
  static @Nullable ServiceExportConditionReason exportProblem(
      @Nullable ServiceSpec local,
      List<ServiceEndpointCandidate> working,
      ServiceImportInputs inputs) {
    if (local == null || !local.options().global()) {
      return null;
    }
    var clusterSet = inputs.clusterSet;
    var subject = "Service %s has the label fabedge.io/global-service, but ".formatted(local.id());
    if (!ExportedService.isGlobal(local)) {
      return new ServiceExportConditionReason(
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
      return new ServiceExportConditionReason(
          "NamespaceNotPermitted",
          subject
              + ("cluster %s may not export from that namespace: add the namespace to"
                      + " spec.exportNamespaces of its Cluster object on the host cluster %s")
                  .formatted(own.name(), clusterSet.host()));
    }
    var unshared = inputs.sharingProblem(working);
    return unshared == null
        ? null
        : new ServiceExportConditionReason("NoSharedEndpoints", subject + unshared);
  }

  /**
   * Returns the reason why other clusters cannot use a local Service with a ServiceExport, or null.
   * A Service of a type that cannot be exported is already reported with the intent.
   */
  static @Nullable String exportFailure(
      @Nullable ServiceSpec local,
      List<ServiceEndpointCandidate> working,
      ServiceImportInputs inputs) {
    if (local == null || !ExportedService.isInClusterSet(local)) {
      return null;
    }
    var own = inputs.clusterSet.own();
    var reason = inputs.imported.exportViolation(local);
    if (reason == null) {
      reason = inputs.sharingProblem(working);
    } else if (own != null && !own.admission().mayExport(local.namespace())) {
      reason +=
          ": add the namespace to spec.exportNamespaces of its Cluster object on the host cluster "
              + inputs.clusterSet.host();
    }
    return reason == null
        ? null
        : "Service %s has a ServiceExport, but %s".formatted(local.id(), reason);
  }
}
