// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.intent.KubeObjects;
import java.util.Comparator;

/** Identifies a Kubernetes object that is written for global services. */
record ImportObjectKey(ImportObjectKind kind, String namespace, String name)
    implements Comparable<ImportObjectKey> {
  private static final Comparator<ImportObjectKey> ORDER =
      Comparator.comparing(ImportObjectKey::kind)
          .thenComparing(ImportObjectKey::namespace)
          .thenComparing(ImportObjectKey::name);

  static ImportObjectKey of(ImportObjectKind kind, JsonNode object) {
    return new ImportObjectKey(kind, KubeObjects.namespace(object), KubeObjects.name(object));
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
  public int compareTo(ImportObjectKey other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return "%s %s/%s".formatted(kind.kindName(), namespace, name);
  }
}
