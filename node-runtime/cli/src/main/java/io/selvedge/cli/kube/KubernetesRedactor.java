// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.regex.Pattern;

/** Removes credentials from Kubernetes objects before they are added to a support bundle. */
final class KubernetesRedactor {
  private static final Pattern SECRET_NAME =
      Pattern.compile("(?i).*(token|password|passphrase|invitation|secret|credentials?)");
  private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

  private KubernetesRedactor() {}

  /** Replaces, in place, the values of fields and environment variables that may be secret. */
  static void redact(JsonNode json) {
    if (json instanceof ObjectNode object) {
      object.remove(LAST_APPLIED);
      for (var field : List.copyOf(object.properties())) {
        var name = field.getKey().equals("value") ? object.path("name").asText() : field.getKey();
        if (field.getValue().isTextual() && SECRET_NAME.matcher(name).matches()) {
          object.put(field.getKey(), "REDACTED");
        }
      }
    }
    json.forEach(KubernetesRedactor::redact);
  }
}
