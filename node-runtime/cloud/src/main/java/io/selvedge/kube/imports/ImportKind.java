// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import io.selvedge.intent.ApiKind;
import io.selvedge.intent.IntentKind;
import org.jspecify.annotations.Nullable;

/** A kind of Kubernetes object that is written for global services, in the order of writing. */
enum ImportKind implements ApiKind {
    SERVICE(IntentKind.SERVICE),
    SLICE(IntentKind.ENDPOINTS),
    GLOBAL_SERVICE(IntentKind.GLOBAL_SERVICE);

    static final String MANAGED_BY_LABEL = "app.kubernetes.io/managed-by";
    static final String MANAGER = "selvedge-imports";

    private final IntentKind kind;

    ImportKind(IntentKind kind) {
        this.kind = kind;
    }

    @Override
    public String apiVersion() {
        return kind.apiVersion();
    }

    @Override
    public String kindName() {
        return kind.kindName();
    }

    @Override
    public String plural() {
        return kind.plural();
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
