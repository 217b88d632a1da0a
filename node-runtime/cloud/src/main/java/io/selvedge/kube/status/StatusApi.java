// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.kube.status.StatusCondition.Truth;
import io.selvedge.kube.client.ApiAccess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;

/** Writes into an API server, by server-side apply: what others say of an object stays. */
final class StatusApi implements AutoCloseable {
    private static final String MANAGER = "selvedge";

    /** Where Kubernetes has the Events of what belongs to no namespace. */
    private static final String NAMESPACE = "default";

    private static final PatchContext APPLY =
            new PatchContext.Builder()
                    .withPatchType(PatchType.SERVER_SIDE_APPLY)
                    .withFieldManager(MANAGER)
                    .withForce(true)
                    .build();

    private final KubernetesClient client;

    StatusApi(ApiAccess access) throws IOException {
        client = new KubernetesClientBuilder().withConfig(access.config()).build();
    }

    /** Gives the object its status. */
    void write(ObservedObject object) {
        var applied = new GenericKubernetesResource();
        applied.setApiVersion(object.kind().apiVersion());
        applied.setKind(object.kind().title());
        applied.setMetadata(new ObjectMetaBuilder().withName(object.name()).build());
        applied.setAdditionalProperties(Map.of("status", object.status()));
        var _ =
                client.genericKubernetesResources(object.kind().resource())
                        .withName(object.name())
                        .subresource("status")
                        .patch(APPLY, applied);
    }

    /** The same again is the same Event, and later. */
    void tell(ObservedObject object, StatusCondition finding, Instant date) {
        var identity = object.uid() + finding.reason() + finding.message();
        var time = date.toString();
        var event =
                new EventBuilder()
                        .withNewMetadata()
                        .withNamespace(NAMESPACE)
                        .withName(
                                MANAGER
                                        + "."
                                        + UUID.nameUUIDFromBytes(
                                                identity.getBytes(StandardCharsets.UTF_8)))
                        .endMetadata()
                        .withNewInvolvedObject()
                        .withApiVersion(object.kind().apiVersion())
                        .withKind(object.kind().title())
                        .withName(object.name())
                        .withUid(object.uid())
                        .endInvolvedObject()
                        .withType(finding.truth() == Truth.TRUE ? "Normal" : "Warning")
                        .withReason(finding.reason())
                        .withMessage(
                                "%s %s: %s"
                                        .formatted(
                                                object.kind().title(),
                                                object.name(),
                                                finding.message()))
                        .withFirstTimestamp(time)
                        .withLastTimestamp(time)
                        .withCount(1)
                        .withNewSource()
                        .withComponent(MANAGER)
                        .endSource()
                        .build();
        var _ = client.v1().events().inNamespace(NAMESPACE).resource(event).patch(APPLY);
    }

    @Override
    public void close() {
        client.close();
    }
}
