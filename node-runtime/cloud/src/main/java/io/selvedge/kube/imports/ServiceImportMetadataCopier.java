// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.imports.PlannedServiceImport;
import io.selvedge.intent.KubeObjects;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Copies exported labels and annotations to a ServiceImport. They come from another cluster, so
 * keys with which Kubernetes, Selvedge or a deployment tool would claim or delete the object are
 * omitted. No other object ever gets exported metadata.
 */
final class ServiceImportMetadataCopier {
  /** The reserved key prefixes. Their subdomains are reserved too. */
  private static final List<String> RESERVED_DOMAINS =
      List.of(
          "kubernetes.io",
          "k8s.io",
          "x-k8s.io",
          "selvedge.io",
          "fabedge.io",
          "helm.sh",
          "argoproj.io",
          "fluxcd.io",
          "cattle.io");

  /** The recommended labels of Kubernetes that only describe an application. */
  private static final Pattern DESCRIPTIVE =
      Pattern.compile("app\\.kubernetes\\.io/(name|version|component|part-of)");

  private static final String LABELS = "labels";
  private static final String ANNOTATIONS = "annotations";

  private ServiceImportMetadataCopier() {}

  /** Adds the permitted labels and annotations to an object, and records their keys in it. */
  static void copy(PlannedServiceImport.MergedExportProperties from, ObjectNode object) {
    copy(LABELS, from.labels(), object);
    copy(ANNOTATIONS, from.annotations(), object);
  }

  private static void copy(String field, Map<String, String> entries, ObjectNode object) {
    var target = object.withObject("/metadata/" + field);
    var keys = new TreeSet<String>();
    entries.forEach((key, value) -> {
      if (!isReserved(key)) {
        target.put(key, value);
        keys.add(key);
      }
    });
    object
        .withObject("/metadata/annotations")
        .put(keysAnnotation(field), keys.isEmpty() ? null : String.join(",", keys));
  }

  /**
   * Marks the keys that are no longer exported for removal from a live object. The labels and
   * annotations that local users have added remain.
   */
  static void removeWithdrawn(JsonNode existing, ObjectNode desired) {
    for (var field : List.of(LABELS, ANNOTATIONS)) {
      var target = desired.withObject("/metadata/" + field);
      var copied = KubeObjects.annotation(existing, keysAnnotation(field));
      for (var key : copied.split(",", -1)) {
        if (!key.isEmpty() && !target.has(key) && !isReserved(key)) {
          target.putNull(key);
        }
      }
    }
  }

  /** Returns a clause that names the omitted keys, or an empty string if there are none. */
  static String describeOmitted(PlannedServiceImport.MergedExportProperties properties) {
    var keys =
        Stream.concat(
                properties.labels().keySet().stream(), properties.annotations().keySet().stream())
            .filter(ServiceImportMetadataCopier::isReserved)
            .sorted()
            .distinct()
            .toList();
    return keys.isEmpty()
        ? ""
        : "; these exported labels or annotations are reserved, and are not copied: "
            + String.join(", ", keys);
  }

  private static String keysAnnotation(String field) {
    return "selvedge.io/exported-" + field;
  }

  private static boolean isReserved(String key) {
    var prefix = "." + key.substring(0, Math.max(0, key.indexOf('/')));
    return !DESCRIPTIVE.matcher(key).matches()
        && RESERVED_DOMAINS.stream().anyMatch(each -> prefix.endsWith("." + each));
  }
}
