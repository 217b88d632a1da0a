// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.status.StatusCondition.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Writes object status and Events to the Kubernetes API server. Uses server-side apply, so status
 * fields owned by other managers are preserved.
 */
final class KubeStatusClient implements AutoCloseable {
    private static final String MANAGER = "selvedge";

    /** The namespace in which Kubernetes stores the Events of cluster-scoped objects. */
    private static final String EVENT_NAMESPACE = "default";

    private final KubeApiClient client;

    KubeStatusClient(KubeApiConnectionConfig access) throws IOException {
        client = new KubeApiClient(access);
    }

    /** Applies the object's conditions to its status subresource. */
    void write(ObservedKubeObject object) {
        var metadata =
                new ObjectMetaBuilder()
                        .withNamespace(object.namespace())
                        .withName(object.simpleName())
                        .build();
        client.applyStatus(object.kind(), MANAGER, metadata, Map.of("status", object.status()));
    }

    /**
     * Records an Event for a condition. Repeating the same condition updates the timestamps of the
     * existing Event.
     */
    void recordEvent(ObservedKubeObject object, StatusCondition condition, Instant date) {
        var identity = object.uid() + condition.reason() + condition.message();
        var time = date.toString();
        var namespace = Objects.requireNonNullElse(object.namespace(), EVENT_NAMESPACE);
        var event =
                new EventBuilder()
                        .withNewMetadata()
                        .withNamespace(namespace)
                        .withName(
                                MANAGER
                                        + "."
                                        + UUID.nameUUIDFromBytes(
                                                identity.getBytes(StandardCharsets.UTF_8)))
                        .endMetadata()
                        .withNewInvolvedObject()
                        .withApiVersion(object.kind().apiVersion())
                        .withKind(object.kind().kindName())
                        .withNamespace(object.namespace())
                        .withName(object.simpleName())
                        .withUid(object.uid())
                        .endInvolvedObject()
                        .withType(condition.status() == Status.TRUE ? "Normal" : "Warning")
                        .withReason(condition.reason())
                        .withMessage(
                                "%s %s: %s"
                                        .formatted(
                                                object.kind().kindName(),
                                                object.name(),
                                                condition.message()))
                        .withFirstTimestamp(time)
                        .withLastTimestamp(time)
                        .withCount(1)
                        .withNewSource()
                        .withComponent(MANAGER)
                        .endSource()
                        .build();
        var events = client.fabric8().v1().events().inNamespace(namespace);
        var _ = events.resource(event).patch(KubeApiClient.applyAs(MANAGER));
    }

    @Override
    public void close() {
        client.close();
    }
}
