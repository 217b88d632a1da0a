// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.List;
import java.util.Map;

/** What a cluster has of the operator's just now; all but pods by kind and name. */
public record LiveObjects(Map<ManagedKind, Map<String, JsonNode>> objects, List<AgentPod> pods) {

    Map<String, JsonNode> of(ManagedKind kind) {
        return objects.getOrDefault(kind, Map.of());
    }

    /** A missing node where there is none. */
    JsonNode get(ManagedKind kind, String name) {
        return of(kind).getOrDefault(name, MissingNode.getInstance());
    }
}
