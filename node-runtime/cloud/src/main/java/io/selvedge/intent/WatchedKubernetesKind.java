// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import org.jspecify.annotations.Nullable;

/** A kind of Kubernetes object, and the objects of that kind that are listed and watched. */
public interface WatchedKubernetesKind {
  /** Returns the API group and version, such as {@code apps/v1}. */
  String apiVersion();

  /** Returns the {@code kind} field of a manifest, such as {@code Node}. */
  String kindName();

  /** Returns the resource name in API paths, such as {@code nodes}. */
  String plural();

  /** Returns whether the objects belong to a namespace. */
  boolean isNamespaced();

  /**
   * Returns the API version to use if the cluster's CRD does not serve {@link #apiVersion}, or null
   * if there is none.
   */
  default @Nullable String earlierApiVersion() {
    return null;
  }

  /** Returns the same objects in another API version. */
  default WatchedKubernetesKind inVersion(String apiVersion) {
    return new AlternateApiVersionKind(
        apiVersion, kindName(), plural(), isNamespaced(), namespace(), selector());
  }

  /** Returns the only namespace to access, or null for all namespaces. */
  default @Nullable String namespace() {
    return null;
  }

  /** Returns the label selector for lists and watches, or null for all objects. */
  default @Nullable String selector() {
    return null;
  }
}
