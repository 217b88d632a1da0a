// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.List;
import java.util.Map;

/**
 * The operator's objects as they currently exist in the Kubernetes cluster. All objects except pods
 * are indexed by kind and name.
 */
public record LiveKubeObjects(
        Map<ManagedResourceKind, Map<String, JsonNode>> objects, List<AgentPod> pods) {

    Map<String, JsonNode> of(ManagedResourceKind kind) {
        return objects.getOrDefault(kind, Map.of());
    }

    /** Returns the named object, or Jackson's {@code MissingNode} if it does not exist. */
    JsonNode get(ManagedResourceKind kind, String name) {
        return of(kind).getOrDefault(name, MissingNode.getInstance());
    }
}
