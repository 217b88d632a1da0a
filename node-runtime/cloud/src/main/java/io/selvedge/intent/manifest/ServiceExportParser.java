// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject.ExportableProperties;
import io.selvedge.intent.DeclaredManifestObject.OfServiceExport;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportSettings;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Parses ServiceExport objects. Both API versions have the same fields. */
final class ServiceExportParser {
  static final String API_VERSION = "multicluster.x-k8s.io/v1beta1";
  static final String ALPHA_API_VERSION = "multicluster.x-k8s.io/v1alpha1";

  private static final String LABELS = "exportedLabels";
  private static final String ANNOTATIONS = "exportedAnnotations";

  private ServiceExportParser() {}

  static OfServiceExport read(YamlField document) throws ManifestException {
    var metadata = document.get("metadata", "metadata: { namespace: shop, name: till }");
    var name = metadata.get("name", "name: till");
    var spec = document.section("spec").allowOnly(Set.of(LABELS, ANNOTATIONS));
    var labels = LabelAndSelectorParser.labels(spec, LABELS);
    var annotations = new TreeMap<String, String>();
    spec.texts(ANNOTATIONS).forEach((key, value) -> annotations.put(key, value.value()));
    checkKeys(spec, LABELS);
    checkKeys(spec, ANNOTATIONS);
    int size = ServiceExportSettings.size(labels) + ServiceExportSettings.size(annotations);
    if (size > ServiceExportSettings.MAX_METADATA_BYTES) {
      throw spec.fault(
          "the exported labels and annotations have %d bytes, and the limit is %d"
              .formatted(size, ServiceExportSettings.MAX_METADATA_BYTES),
          "export fewer or shorter labels and annotations");
    }
    return new OfServiceExport(
        UnvalidatedManifestObject.namespace(metadata) + "/" + ManifestValueParser.name(name),
        name.location(),
        createdAt(metadata.find("creationTimestamp")),
        labels,
        annotations,
        document.usedManifest());
  }

  private static void checkKeys(YamlField spec, String field) throws ManifestException {
    for (var entry : spec.texts(field).entrySet()) {
      if (!ServiceExportSettings.isQualifiedName(entry.getKey())) {
        throw new ManifestException(
            entry.getValue(),
            "'%s' is not a valid key".formatted(entry.getKey()),
            "use at most 63 letters, digits, '-', '_' and '.', optionally after a"
                + " prefix such as example.com/");
      }
    }
  }

  private static long createdAt(@Nullable YamlField field) throws ManifestException {
    if (field == null) {
      return 0;
    }
    long seconds;
    try {
      seconds = Instant.parse(field.text()).getEpochSecond();
    } catch (DateTimeParseException _) {
      seconds = -1;
    }
    if (seconds < 1 || seconds > ServiceExportSettings.MAX_CREATED_AT) {
      throw field.fault(
          "'%s' is not a time after 1970".formatted(field.text()),
          "use the form 2026-01-31T08:00:00Z, or remove the field");
    }
    return seconds;
  }

  /** Reads the properties that a ServiceExport would export from the spec of a Service. */
  static ExportableProperties exportable(YamlField spec, boolean headless)
      throws ManifestException {
    SortedMap<String, String> appProtocols = new TreeMap<>();
    for (var port : spec.items("ports")) {
      if (!port.text("appProtocol").isEmpty()) {
        appProtocols.put(port.text("name"), port.text("appProtocol"));
      }
    }
    var families = new ArrayList<IpFamily>();
    for (var item : spec.items("ipFamilies")) {
      var family = IpFamily.named(item.text());
      if (headless && family != null) {
        families.add(family);
      }
    }
    var distribution = spec.text("trafficDistribution");
    var properties =
        new ExportableProperties(
            appProtocols,
            families,
            ServiceExportSettings.TRAFFIC_DISTRIBUTIONS.contains(distribution) ? distribution : "");
    return properties.equals(ExportableProperties.NONE) ? ExportableProperties.NONE : properties;
  }
}
