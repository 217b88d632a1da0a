// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;

/** One request that changes a cluster. None rests on another of its round, and twice is as once. */
public sealed interface ApiWrite {

    /** By server-side apply. */
    record Apply(ManagedKind kind, JsonNode object) implements ApiWrite {}

    record CreatePod(JsonNode pod) implements ApiWrite {}

    /** Of this very object, and no successor of its name. A DaemonSet leaves its pods. */
    record Delete(ManagedKind kind, String name, String uid) implements ApiWrite {}

    record AnnotateNode(String name, String uid, String key, String value) implements ApiWrite {}
}
