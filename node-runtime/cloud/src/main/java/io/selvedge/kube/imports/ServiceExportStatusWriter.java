// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.imports.MultiClusterServicePlanner;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.control.ServerSideApplier;
import io.selvedge.kube.model.KubeObjectFieldMerger;
import io.selvedge.model.Digests;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Writes the conditions of ServiceExports. It learns the objects from the watch of the intent, and
 * has no connection to the API server while the cluster has no ServiceExport. The methods of {@link
 * KubernetesObjectListener} are thread-safe. All other methods must be called on one thread, and
 * may block.
 */
public final class ServiceExportStatusWriter implements KubernetesObjectListener, AutoCloseable {
  /** The number of writes per round, so that many exports do not delay a failover. */
  private static final int BATCH_SIZE = 10;

  /** An export is usually published within this time, and then needs only one write. */
  private static final Duration PENDING_DELAY = Duration.ofSeconds(5);

  /** The pause before equal conditions are written again, if another controller changes them. */
  private static final Duration REWRITE_DELAY = Duration.ofSeconds(30);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(4);

  private final ServerSideApplier api;
  private final Map<String, ObservedExport> exports = new ConcurrentHashMap<>();
  private final NavigableSet<String> changed = new ConcurrentSkipListSet<>();

  private final Map<String, WriteAttempt> attempts = new HashMap<>();
  private final Map<String, Long> dueAt = new HashMap<>();
  private final SortedMap<String, String> problems = new TreeMap<>();
  private PersistentSortedMap<String, ServiceIntent> services = PersistentSortedMap.empty();

  private long retryAt = Long.MIN_VALUE;

  /** A ServiceExport. Its conditions are stored as JSON text, which is smaller than a tree. */
  private record ObservedExport(
      String apiVersion, String uid, long generation, String error, String conditionsText) {
    JsonNode conditions() {
      try {
        return KubeApiClient.JSON.readTree(conditionsText);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** The hash of the conditions for one generation, and the earliest time to write them. */
  private record WriteAttempt(String uid, long generation, String hash, long notBefore) {
    WriteAttempt(ObservedExport export, ArrayNode desired, long notBefore) {
      this(export.uid(), export.generation(), Digests.shortHex(desired.toString()), notBefore);
    }

    boolean isFor(ObservedExport export, ArrayNode desired) {
      return equals(new WriteAttempt(export, desired, notBefore));
    }
  }

  public ServiceExportStatusWriter(KubeApiConnectionConfig access) {
    api = new ServerSideApplier(access);
  }

  @Override
  public void onUpdate(
      IntentObjectKind kind,
      GenericKubernetesResource object,
      IntentSourceReadResult.Snapshot declared) {
    if (kind != IntentObjectKind.SERVICE_EXPORT) {
      return;
    }
    var metadata = object.getMetadata();
    var id = metadata.getNamespace() + "/" + metadata.getName();
    if (metadata.getDeletionTimestamp() != null) {
      onDelete(kind, id);
      return;
    }
    exports.put(
        id,
        new ObservedExport(
            object.getApiVersion(),
            metadata.getUid(),
            Objects.requireNonNullElse(metadata.getGeneration(), 0L),
            TextFormatting.join("\n", declared.rejections(), each -> each.error().toString()),
            KubeApiClient.JSON
                .<JsonNode>valueToTree(object.getAdditionalProperties())
                .at("/status/conditions")
                .toString()));
    changed.add(id);
  }

  @Override
  public void onDelete(IntentObjectKind kind, String name) {
    if (kind == IntentObjectKind.SERVICE_EXPORT && exports.remove(name) != null) {
      changed.add(name);
    }
  }

  @Override
  public void onList(IntentObjectKind kind, Set<String> names) {
    if (kind == IntentObjectKind.SERVICE_EXPORT) {
      exports.keySet().stream().filter(id -> !names.contains(id)).forEach(id -> onDelete(kind, id));
    }
  }

  /** Notes that the import {@code namespace/name} has changed. */
  public void onImportChange(String id) {
    if (exports.containsKey(id)) {
      changed.add(id);
    }
  }

  /**
   * Writes a batch of changes, and returns whether more changes are waiting. A failure is reported
   * in {@link #problems} and retried by a later call.
   *
   * @param declared the Services of the intent, by {@code namespace/name}
   * @param millis the time of a monotonic clock
   */
  public boolean reconcile(
      SortedMap<String, ServiceIntent> declared,
      MultiClusterServicePlanner planner,
      long millis,
      Instant now) {
    var before = services;
    services = PersistentSortedMap.copyOf(declared);
    services.changedKeys(before).forEach(this::onImportChange);
    dueAt.forEach((id, due) -> {
      if (millis >= due) {
        changed.add(id);
      }
    });
    for (int written = 0; written < BATCH_SIZE && millis >= retryAt && !changed.isEmpty(); ) {
      var id = changed.removeFirst();
      written += reconcile(id, planner, millis, now) ? 1 : 0;
    }
    if (exports.isEmpty()) {
      close();
    }
    return millis >= retryAt && !changed.isEmpty();
  }

  /** Reconciles one ServiceExport, and returns whether it sent a request. */
  private boolean reconcile(
      String id, MultiClusterServicePlanner planner, long millis, Instant now) {
    dueAt.remove(id);
    var export = exports.get(id);
    if (export == null) {
      attempts.remove(id);
      problems.remove(id);
      return false;
    }
    var planned = planner.serviceImport(id);
    var service = services.get(id);
    var desired =
        ServiceExportConditions.of(
            id,
            export.error(),
            service == null ? null : service.spec(),
            planned,
            planner.exportFailure(id));
    var attempt = attempts.get(id);
    boolean isRepeated = attempt != null && attempt.isFor(export, desired);
    var conditions = desired.deepCopy();
    var stored = export.conditions();
    ImportedServiceKubeObjects.stampConditions(conditions, stored, export.generation(), now);
    // The watch may not have reported the previous write yet, which this write must replace.
    if ((attempt == null || isRepeated) && isStored(conditions, stored)) {
      problems.remove(id);
      return false;
    }
    long notBefore =
        attempt != null && isRepeated
            ? attempt.notBefore()
            : millis + (ServiceExportConditions.isPending(desired) ? PENDING_DELAY.toMillis() : 0);
    boolean isDue = millis >= notBefore;
    if (isDue && write(id, export, conditions, millis)) {
      notBefore = millis + REWRITE_DELAY.toMillis();
    } else {
      notBefore = isDue ? millis + RETRY_DELAY.toMillis() : notBefore;
      dueAt.put(id, notBefore);
    }
    attempts.put(id, new WriteAttempt(export, desired, notBefore));
    return isDue;
  }

  private static boolean isStored(ArrayNode conditions, JsonNode existing) {
    return conditions
        .valueStream()
        .allMatch(condition ->
            existing
                .valueStream()
                .anyMatch(stored -> KubeObjectFieldMerger.matches(stored, condition)));
  }

  /** Applies the conditions, which leaves other types in place. Returns false if that fails. */
  private boolean write(String id, ObservedExport export, ArrayNode conditions, long millis) {

    try {
      api.applyStatus(
          IntentObjectKind.SERVICE_EXPORT.inVersion(export.apiVersion()),
          ServiceImportObjectKind.MANAGER,
          id,
          export.uid(),
          Map.of("conditions", conditions));
      problems.remove(id);
      return true;
    } catch (IOException | KubernetesClientException failed) {
      if (!(failed instanceof KubernetesClientException rejected
          && KubeApiConnectionConfig.isObjectError(rejected))) {
        close();
        retryAt = millis + RETRY_DELAY.toMillis();
      }
      // A first failure is usually a deletion that the watch is about to report.
      problems.put(
          id,
          !problems.containsKey(id)
              ? ""
              : "failed to write the status of ServiceExport %s: %s"
                  .formatted(
                      id,
                      KubeApiConnectionConfig.describe(failed, KubeApiConnectionConfig.RBAC_FIX)));
      return false;
    }
  }

  /** Returns a message for each ServiceExport whose status cannot be written. */
  public List<String> problems() {
    return problems.values().stream().filter(each -> !each.isEmpty()).toList();
  }

  /** Closes the connection. A later call to {@link #reconcile} opens a new connection. */
  @Override
  public void close() {
    api.close();
  }
}
