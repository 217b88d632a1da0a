// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Compares the RBAC permissions that Selvedge ships with the requests in the API server's audit
 * log. Both are represented as strings such as {@code list nodes}.
 */
final class RbacAssertions {
  private static final ObjectMapper JSON = new ObjectMapper();

  private RbacAssertions() {}

  /**
   * Fails if the role grants a permission that no request used, or if a request was made that no
   * shipped role allows.
   */
  static void assertLeastPrivilege(ControlPlane kubernetes, String role) throws IOException {
    var used = used(kubernetes);
    assertThat(granted(kubernetes, role)).isNotEmpty().isSubsetOf(used);
    assertThat(used).isSubsetOf(granted(kubernetes, ""));
  }

  /** Returns the permissions of all shipped roles whose names start with the given prefix. */
  private static SortedSet<String> granted(ControlPlane kubernetes, String role)
      throws IOException {
    var permissions = new TreeSet<String>();
    var shipped =
        kubernetes.kubectl(
            "get",
            "-f",
            ChartDeployer.CHART_DIRECTORY.resolve("rbac").toString(),
            "-f",
            ChartDeployer.CHART_DIRECTORY.resolve("operator").toString(),
            "--ignore-not-found",
            "-o",
            "json");
    for (var object : JSON.readTree(shipped).path("items")) {
      if (!object.at("/metadata/name").asText().startsWith(role)) {
        continue;
      }
      for (var rule : object.path("rules")) {
        for (var group : rule.path("apiGroups")) {
          for (var resource : rule.path("resources")) {
            rule.path("verbs")
                .forEach(
                    verb -> permissions.add(permission(verb.asText(), resource.asText(), group)));
          }
        }
      }
    }
    return permissions;
  }

  /**
   * Returns the permissions that Selvedge's requests needed, whether granted or not, according to
   * the audit log.
   */
  private static SortedSet<String> used(ControlPlane kubernetes) throws IOException {
    var permissions = new TreeSet<String>();
    for (var line : kubernetes.auditLog()) {
      var request = JSON.readTree(line);
      var object = request.path("objectRef");
      var subresource = object.path("subresource").asText();
      var resource =
          object.path("resource").asText() + (subresource.isEmpty() ? "" : "/" + subresource);
      permissions.add(permission(request.path("verb").asText(), resource, object.path("apiGroup")));
      if (request.at("/responseStatus/code").asInt() == HttpURLConnection.HTTP_CREATED) {
        // Applying an object that does not exist yet also requires the create permission.
        permissions.add(permission("create", resource, object.path("apiGroup")));
      }
    }
    return permissions;
  }

  private static String permission(String verb, String resource, JsonNode group) {
    var groupName = group.asText();
    return "%s %s%s".formatted(verb, resource, groupName.isEmpty() ? "" : "." + groupName);
  }
}
