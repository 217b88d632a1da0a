// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;

/**
 * A write request to the Kubernetes API server. Each write is idempotent and independent of the
 * other writes of the same reconcile round.
 */
public sealed interface KubeWriteRequest {

  /** Creates or updates an object with server-side apply. */
  record Apply(ManagedResourceKind kind, JsonNode object) implements KubeWriteRequest {}

  /** Creates a bare pod, which no DaemonSet owns. */
  record CreatePod(JsonNode pod) implements KubeWriteRequest {}

  /**
   * Deletes the object with this UID, and never a later object of the same name. Deleting a
   * DaemonSet orphans its pods.
   */
  record Delete(ManagedResourceKind kind, String name, String uid) implements KubeWriteRequest {}

  /**
   * Sends a JSON merge patch for either the spec or the status of a Node. The patch names the
   * resource version for which it was computed.
   */
  record PatchNode(String name, JsonNode patch) implements KubeWriteRequest {}

  /** Sets one annotation on the Node with this name and UID. */
  record AnnotateNode(String name, String uid, String key, String value)
      implements KubeWriteRequest {}
}
