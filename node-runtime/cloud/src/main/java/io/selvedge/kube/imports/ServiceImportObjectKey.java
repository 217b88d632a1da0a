// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.intent.KubeObjects;
import java.util.Comparator;

/** Identifies a Kubernetes object that is written for global services. */
record ServiceImportObjectKey(ServiceImportObjectKind kind, String namespace, String name)
    implements Comparable<ServiceImportObjectKey> {
  private static final Comparator<ServiceImportObjectKey> ORDER =
      Comparator.comparing(ServiceImportObjectKey::kind)
          .thenComparing(ServiceImportObjectKey::namespace)
          .thenComparing(ServiceImportObjectKey::name);

  static ServiceImportObjectKey of(ServiceImportObjectKind kind, JsonNode object) {
    return new ServiceImportObjectKey(
        kind, KubeObjects.namespace(object), KubeObjects.name(object));
  }

  /** Returns the API path of all objects of this kind in this namespace. */
  String collectionPath() {
    return "%s/%s/namespaces/%s/%s"
        .formatted(
            kind.apiVersion().contains("/") ? "/apis" : "/api",
            kind.apiVersion(),
            namespace,
            kind.plural());
  }

  String path() {
    return collectionPath() + "/" + name;
  }

  @Override
  public int compareTo(ServiceImportObjectKey other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return "%s %s/%s".formatted(kind.kindName(), namespace, name);
  }
}
