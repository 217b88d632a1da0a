// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.WatchedKubernetesKind;
import org.jspecify.annotations.Nullable;

/** A kind of Kubernetes object that is written for global services, in the order of writing. */
enum ServiceImportObjectKind implements WatchedKubernetesKind {
  SERVICE(IntentObjectKind.SERVICE),
  SLICE(IntentObjectKind.ENDPOINTS),
  GLOBAL_SERVICE(IntentObjectKind.GLOBAL_SERVICE),
  SERVICE_IMPORT(IntentObjectKind.SERVICE_EXPORT.apiVersion(), "ServiceImport", "serviceimports");

  static final String MANAGED_BY_LABEL = "app.kubernetes.io/managed-by";
  static final String MANAGER = "selvedge-imports";

  private final String apiVersion;
  private final String kindName;
  private final String plural;

  ServiceImportObjectKind(IntentObjectKind kind) {
    this(kind.apiVersion(), kind.kindName(), kind.plural());
  }

  ServiceImportObjectKind(String apiVersion, String kindName, String plural) {
    this.apiVersion = apiVersion;
    this.kindName = kindName;
    this.plural = plural;
  }

  @Override
  public String apiVersion() {
    return apiVersion;
  }

  @Override
  public @Nullable String earlierApiVersion() {
    return this == SERVICE_IMPORT ? IntentObjectKind.SERVICE_EXPORT.earlierApiVersion() : null;
  }

  @Override
  public String kindName() {
    return kindName;
  }

  @Override
  public String plural() {
    return plural;
  }

  @Override
  public boolean isNamespaced() {
    return true;
  }

  /** Selects only managed objects, so that no other object is ever changed or deleted. */
  @Override
  public @Nullable String selector() {
    return MANAGED_BY_LABEL + "=" + MANAGER;
  }
}
