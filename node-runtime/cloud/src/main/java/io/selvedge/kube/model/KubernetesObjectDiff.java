// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.model.Bytes;
import io.selvedge.replication.record.Sha256;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/**
 * Computes the API writes that turn the existing objects of one kind into the desired objects.
 * Objects that already match cause no write.
 */
final class KubernetesObjectDiff {

  private static final String HASH_ANNOTATION = "selvedge.io/hash";
  private static final int HASH_LENGTH = 12;

  /**
   * The name of the container field with resource requests and limits. It is not compared directly,
   * because the API server normalizes quantities (1024Mi becomes 1Gi). Changes to it are detected
   * through the object's hash annotation.
   */
  static final String RESOURCES = "resources";

  private KubernetesObjectDiff() {}

  static List<KubeWriteRequest> between(
      ManagedResourceKind kind, LiveKubeObjects live, Collection<ObjectNode> desired) {
    var writes = new ArrayList<KubeWriteRequest>();
    var unmatched = new TreeMap<>(live.of(kind));
    if (kind == ManagedResourceKind.DAEMON_SET) {
      unmatched.remove(PodTemplates.CLOUD); // Helm owns this DaemonSet.
    }
    for (var each : desired) {
      var object = hashed(each);
      var existing = unmatched.remove(KubeObjects.name(object));
      if (existing == null || !containsAll(existing, object)) {
        writes.add(new KubeWriteRequest.Apply(kind, object));
      }
    }
    unmatched.forEach((name, object) -> {
      if (KubeObjects.label(object, ManagedResourceKind.MANAGED_BY_LABEL)
              .equals(ManagedResourceKind.MANAGER)
          && !KubeObjects.isTerminating(object)) {
        writes.add(new KubeWriteRequest.Delete(kind, name, object.at("/metadata/uid").asText()));
      }
    });
    return writes;
  }

  /**
   * Returns a copy of the object with an annotation that contains a hash of its content. The
   * comparison with the live object ignores extra fields, so only the changed hash reveals that a
   * field was removed.
   */
  static ObjectNode hashed(ObjectNode object) {
    return withHash(object, digest(object.toString()));
  }

  static ObjectNode withHash(ObjectNode object, String hash) {
    var copy = object.deepCopy();
    copy.withObject("/metadata/annotations").put(HASH_ANNOTATION, hash);
    return copy;
  }

  static String hashOf(JsonNode object) {
    return KubeObjects.annotation(object, HASH_ANNOTATION);
  }

  static String digest(String text) {
    return Sha256.of(Bytes.utf8(text)).hex().substring(0, HASH_LENGTH);
  }

  /**
   * Returns whether the existing object contains all desired values. The API server and other
   * controllers may have added more.
   */
  private static boolean containsAll(JsonNode existing, ObjectNode desired) {
    var compared = desired.deepCopy();
    compared.findParents(RESOURCES).forEach(parent -> ((ObjectNode) parent).remove(RESOURCES));
    return KubeObjectFieldMerger.matches(existing, compared, true);
  }
}
