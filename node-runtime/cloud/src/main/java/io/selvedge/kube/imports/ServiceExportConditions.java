// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.selvedge.imports.PlannedServiceImport;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes the conditions Valid, Ready and Conflict of a ServiceExport, with the reasons that the
 * Multi-Cluster Services API defines (KEP-1645). Has no side effects.
 */
final class ServiceExportConditions {
  private static final String PENDING = "Pending";
  private static final ServiceExportConditionReason NO_CONFLICTS =
      new ServiceExportConditionReason(
          "NoConflicts", "no other export of this Service differs from this export");

  private ServiceExportConditions() {}

  /**
   * Returns the conditions, without their times and generations.
   *
   * @param id the {@code namespace/name} of the ServiceExport
   * @param error the error in the ServiceExport itself, or an empty string
   * @param service the Service of that name in the intent, or null
   * @param planned the import of that name, or null
   * @param exportFailure the reason why other clusters cannot use the Service, or null
   */
  static ArrayNode of(
      String id,
      String error,
      @Nullable ServiceSpec service,
      @Nullable PlannedServiceImport planned,
      @Nullable String exportFailure) {
    var conditions = JsonNodeFactory.instance.arrayNode();
    var invalid =
        error.isEmpty()
            ? invalidity(id, service)
            : new ServiceExportConditionReason("InvalidSpec", error);
    ImportedServiceKubeObjects.addCondition(
        conditions,
        "Valid",
        invalid == null,
        invalid == null
            ? new ServiceExportConditionReason("Valid", "the Service can be exported")
            : invalid);
    var exported = planned != null && planned.exportedLocally() ? planned : null;
    var failure = exported == null && invalid != null ? invalid.message() : exportFailure;
    ServiceExportConditionReason readiness;
    if (failure != null) {
      readiness = new ServiceExportConditionReason("Failed", failure);
    } else if (exported == null) {
      readiness =
          new ServiceExportConditionReason(
              PENDING,
              "the authority has not published the Service yet; run 'selvedge doctor' if this"
                  + " persists");
    } else {
      readiness =
          new ServiceExportConditionReason(
              "Exported",
              (invalid == null
                      ? "the Service is exported"
                      : "the last valid version of this object is in effect")
                  + ServiceImportMetadataCopier.describeOmitted(exported.properties()));
    }
    ImportedServiceKubeObjects.addCondition(
        conditions, "Ready", exported != null && failure == null, readiness);
    var conflicts =
        exported == null ? List.<ServiceExportConditionReason>of() : exported.conflicts();
    ImportedServiceKubeObjects.addCondition(
        conditions,
        "Conflict",
        !conflicts.isEmpty(),
        conflicts.isEmpty()
            ? NO_CONFLICTS
            : new ServiceExportConditionReason(
                conflicts.stream()
                    .map(ServiceExportConditionReason::reason)
                    .distinct()
                    .collect(Collectors.joining(",")),
                TextFormatting.join("\n", conflicts, ServiceExportConditionReason::message)));
    // A missing Service may be created next, so tools should continue to wait for it.
    if (invalid != null && !invalid.reason().equals("NoService")) {
      ImportedServiceKubeObjects.addCondition(conditions, "Stalled", true, invalid);
    }
    return conditions;
  }

  static boolean isPending(ArrayNode conditions) {
    return conditions.valueStream().anyMatch(each -> each.path("reason").asText().equals(PENDING));
  }

  private static @Nullable ServiceExportConditionReason invalidity(
      String id, @Nullable ServiceSpec service) {
    if (service == null) {
      return new ServiceExportConditionReason(
          "NoService",
          "Service %s does not exist, or Selvedge has rejected it: create the Service, or see its Events"
              .formatted(id));
    }
    if (!service.options().externalName().isEmpty()) {
      return new ServiceExportConditionReason(
          "InvalidServiceType",
          "Service %s has the type ExternalName, which cannot be exported: delete the ServiceExport"
              .formatted(id));
    }
    return DerivedServiceNames.isDerived(service.name())
        ? new ServiceExportConditionReason(
            "InvalidServiceType",
            "Service %s has the name of a derived Service, and imports cannot be exported again: delete the ServiceExport"
                .formatted(id))
        : null;
  }
}
