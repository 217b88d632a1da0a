// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.WatchedKubernetesKind;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A kind of Kubernetes object that the operator reconciles. */
public enum ManagedResourceKind implements WatchedKubernetesKind {
  DAEMON_SET("apps/v1", "DaemonSet"),
  POD("v1", "Pod"),
  CONFIG_MAP("v1", "ConfigMap"),
  SECRET("v1", "Secret"),
  IP_POOL("crd.projectcalico.org/v1", "IPPool");

  public static final String NAMESPACE = "selvedge";

  static final String NAME_LABEL = "app.kubernetes.io/name";
  static final String MANAGED_BY_LABEL = "app.kubernetes.io/managed-by";
  public static final String MANAGER = "selvedge-operator";

  private final String apiVersion;
  private final String kindName;

  ManagedResourceKind(String apiVersion, String kindName) {
    this.apiVersion = apiVersion;
    this.kindName = kindName;
  }

  @Override
  public String apiVersion() {
    return apiVersion;
  }

  @Override
  public String kindName() {
    return kindName;
  }

  @Override
  public boolean isNamespaced() {
    return this != IP_POOL;
  }

  @Override
  public String plural() {
    return kindName.toLowerCase(Locale.ROOT) + "s";
  }

  @Override
  public @Nullable String namespace() {
    return isNamespaced() ? NAMESPACE : null;
  }

  /** Returns the label selector for the objects of this kind that concern the operator. */
  @Override
  public String selector() {
    return switch (this) {
      case POD -> PodTemplates.PLACEMENT;
      case DAEMON_SET -> NAME_LABEL + "=selvedge";
      case SECRET -> "owner!=helm"; // Matches the operator's Secrets and the one that users create
      // for the connector.
      case CONFIG_MAP, IP_POOL -> MANAGED_BY_LABEL + "=" + MANAGER;
    };
  }

  /**
   * Returns a new object that has only its type, name, namespace and labels. No object has a
   * finalizer, so a deletion never waits for the operator.
   */
  ObjectNode newObject(String name) {
    var object =
        JsonNodeFactory.instance.objectNode().put("apiVersion", apiVersion).put("kind", kindName);
    var metadata = object.putObject("metadata").put("name", name);
    if (isNamespaced()) {
      metadata.put("namespace", NAMESPACE);
    }
    metadata.putObject("labels").put(NAME_LABEL, "selvedge").put(MANAGED_BY_LABEL, MANAGER);
    return object;
  }
}
