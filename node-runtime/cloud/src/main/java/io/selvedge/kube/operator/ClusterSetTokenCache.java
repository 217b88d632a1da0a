// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Caches the {@code spec.token} of each Cluster object, and the name of the Secret with which this
 * cluster joins a host. Thread-safe.
 */
public final class ClusterSetTokenCache implements KubernetesObjectListener {
  /** The annotation of the Fabric that names a Secret in Selvedge's namespace. */
  private static final String SECRET_ANNOTATION = "selvedge.io/cluster-token-secret";

  private final Map<String, String> tokens = new ConcurrentHashMap<>();
  private volatile String secretName = "";

  @Override
  public void onUpdate(
      IntentObjectKind kind,
      GenericKubernetesResource object,
      IntentSourceReadResult.Snapshot declared) {
    var metadata = object.getMetadata();
    if (kind == IntentObjectKind.FABRIC) {
      secretName =
          Objects.requireNonNullElse(metadata.getAnnotations(), Map.<String, String>of())
              .getOrDefault(SECRET_ANNOTATION, "");
    } else if (kind == IntentObjectKind.CLUSTER && metadata.getDeletionTimestamp() != null) {
      tokens.remove(metadata.getName());
    } else if (kind == IntentObjectKind.CLUSTER) {
      tokens.put(
          metadata.getName(), object.get("spec", "token") instanceof String token ? token : "");
    }
  }

  @Override
  public void onDelete(IntentObjectKind kind, String name) {
    if (kind == IntentObjectKind.CLUSTER) {
      tokens.remove(name);
    }
  }

  @Override
  public void onList(IntentObjectKind kind, Set<String> names) {
    if (kind == IntentObjectKind.CLUSTER) {
      tokens.keySet().retainAll(names);
    }
  }

  /** Returns the token of each Cluster object by name, with an empty string for a missing field. */
  public Map<String, String> tokens() {
    return Map.copyOf(tokens);
  }

  /** Returns the name of the Secret with this cluster's token, or an empty string. */
  public String secretName() {
    return secretName;
  }
}
