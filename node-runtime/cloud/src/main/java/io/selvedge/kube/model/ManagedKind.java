// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.ApiKind;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A kind of Kubernetes object that the operator reconciles.
 */
public enum ManagedKind implements ApiKind {
    DAEMON_SET("apps/v1", "DaemonSet"),
    POD("v1", "Pod"),
    CONFIG_MAP("v1", "ConfigMap"),
    SECRET("v1", "Secret"),
    IP_POOL("crd.projectcalico.org/v1", "IPPool");

    public static final String NAMESPACE = "selvedge";

    static final String NAME = "app.kubernetes.io/name";
    static final String MANAGED_BY = "app.kubernetes.io/managed-by";
    public static final String MANAGER = "selvedge-operator";

    private final String apiVersion;
    private final String title;

    ManagedKind(String apiVersion, String title) {
        this.apiVersion = apiVersion;
        this.title = title;
    }

    @Override
    public String apiVersion() {
        return apiVersion;
    }

    @Override
    public String title() {
        return title;
    }

    @Override
    public boolean isNamespaced() {
        return this != IP_POOL;
    }

    @Override
    public String plural() {
        return title.toLowerCase(Locale.ROOT) + "s";
    }

    @Override
    public @Nullable String namespace() {
        return isNamespaced() ? NAMESPACE : null;
    }

    /**
     * Returns the label selector for the objects of this kind that concern the operator.
     */
    @Override
    public String selector() {
        return switch (this) {
            case POD -> PodTemplates.PLACEMENT;
            case DAEMON_SET -> NAME + "=selvedge";
            case SECRET ->
                    "owner!=helm"; // Matches the operator's Secrets and the one that users create
                                   // for the connector.
            case CONFIG_MAP, IP_POOL -> MANAGED_BY + "=" + MANAGER;
        };
    }

    /**
     * Returns a new object that has only its type, name, namespace and labels. No object has a finalizer, so a deletion never waits for the operator.
     */
    ObjectNode named(String name) {
        var object =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("apiVersion", apiVersion)
                        .put("kind", title);
        var metadata = object.putObject("metadata").put("name", name);
        if (isNamespaced()) {
            metadata.put("namespace", NAMESPACE);
        }
        metadata.putObject("labels").put(NAME, "selvedge").put(MANAGED_BY, MANAGER);
        return object;
    }
}
