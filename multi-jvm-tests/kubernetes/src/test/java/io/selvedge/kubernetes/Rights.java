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
 * Compares the RBAC permissions that Selvedge ships with the requests in the API server's audit log. Both are represented as strings such as {@code list nodes}.
 */
final class Rights {
    private static final ObjectMapper JSON = new ObjectMapper();

    private Rights() {}

    /**
     * Fails if the role grants a permission that no request used, or if a request was made that no shipped role allows.
     */
    static void requireExactly(ControlPlane kubernetes, String role) throws IOException {
        var used = used(kubernetes);
        assertThat(given(kubernetes, role)).isNotEmpty().isSubsetOf(used);
        assertThat(used).isSubsetOf(given(kubernetes, ""));
    }

    /**
     * Returns the permissions of all shipped roles whose names start with the given prefix.
     */
    private static SortedSet<String> given(ControlPlane kubernetes, String role)
            throws IOException {
        var rights = new TreeSet<String>();
        var shipped =
                kubernetes.kubectl(
                        "get",
                        "-f",
                        Deployment.DEPLOY.resolve("rbac").toString(),
                        "-f",
                        Deployment.DEPLOY.resolve("operator").toString(),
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
                                .forEach(verb ->
                                        rights.add(right(verb.asText(), resource.asText(), group)));
                    }
                }
            }
        }
        return rights;
    }

    /**
     * Returns the permissions that Selvedge's requests needed, whether granted or not, according to the audit log.
     */
    private static SortedSet<String> used(ControlPlane kubernetes) throws IOException {
        var rights = new TreeSet<String>();
        for (var line : kubernetes.audited()) {
            var request = JSON.readTree(line);
            var object = request.path("objectRef");
            var part = object.path("subresource").asText();
            var resource = object.path("resource").asText() + (part.isEmpty() ? "" : "/" + part);
            rights.add(right(request.path("verb").asText(), resource, object.path("apiGroup")));
            if (request.at("/responseStatus/code").asInt() == HttpURLConnection.HTTP_CREATED) {
                // Applying an object that does not exist yet also requires the create permission.
                rights.add(right("create", resource, object.path("apiGroup")));
            }
        }
        return rights;
    }

    private static String right(String verb, String resource, JsonNode group) {
        var of = group.asText();
        return "%s %s%s".formatted(verb, resource, of.isEmpty() ? "" : "." + of);
    }
}
