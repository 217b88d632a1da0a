// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.EventBuilder;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.control.ServerSideApplier;
import io.selvedge.kube.status.StatusCondition.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.UUID;

/** Writes conditions to the status of an object, and records them as Events. */
final class KubeConditionWriter {
  private static final String MANAGER = "selvedge";

  /** The namespace in which Kubernetes stores the Events of cluster-scoped objects. */
  private static final String EVENT_NAMESPACE = "default";

  private KubeConditionWriter() {}

  /** Applies the object's conditions to its status subresource. */
  static void writeStatus(ServerSideApplier api, ObservedKubeObject object) throws IOException {
    api.applyStatus(object.kind(), MANAGER, object.name(), null, object.status());
  }

  /**
   * Records an Event for a condition. Repeating the same condition updates the timestamps of the
   * existing Event.
   */
  static void recordEvent(
      ServerSideApplier api, ObservedKubeObject object, StatusCondition condition)
      throws IOException {
    var identity = object.uid() + condition.reason() + condition.message();
    var time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    var namespace = Objects.requireNonNullElse(object.namespace(), EVENT_NAMESPACE);
    var event =
        new EventBuilder()
            .withNewMetadata()
            .withNamespace(namespace)
            .withName(
                MANAGER + "." + UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8)))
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
                "%s %s: %s".formatted(object.kind().kindName(), object.name(), condition.message()))
            .withFirstTimestamp(time)
            .withLastTimestamp(time)
            .withCount(1)
            .withNewSource()
            .withComponent(MANAGER)
            .endSource()
            .build();
    var events = api.client().fabric8().v1().events().inNamespace(namespace);
    var _ = events.resource(event).patch(KubeApiClient.applyAs(MANAGER));
  }
}
