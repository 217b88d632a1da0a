// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import static io.selvedge.kube.imports.ImportedServiceKubeObjects.version;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.imports.MultiClusterServicePlanner;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.imports.ServiceImportWorkQueue.Priority;
import io.selvedge.kube.model.KubeObjectFieldMerger;
import io.selvedge.model.DerivedServiceNames;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the managed Kubernetes objects of global services with their desired state. Only the
 * objects whose desired or live state has changed are compared, in the order of a {@link
 * ServiceImportWorkQueue}. A large import therefore completes one Service after the other. Not
 * thread-safe.
 *
 * <p>A missing object is created, which fails if a foreign object has its name. Every other write
 * names the resource version of a managed object. A foreign object is therefore never modified.
 */
final class ServiceImportReconciler {
  /** The Service through which the cluster's CoreDNS reaches the zones of the cluster set. */
  static final ServiceImportObjectKey DNS_SERVICE =
      new ServiceImportObjectKey(
          ServiceImportObjectKind.SERVICE,
          MultiClusterServicePlanner.DNS_NAMESPACE,
          MultiClusterServicePlanner.DNS_NAME);

  /** The number of objects per round, so that a large import does not delay a failover. */
  private static final int BATCH_SIZE = 20;

  /**
   * The time for which a Service outlives its export, so that its ClusterIP survives a brief gap,
   * for example while another connector of the exporting cluster takes over.
   */
  private static final Duration DELETION_DELAY = Duration.ofSeconds(15);

  private final Map<String, List<ServiceImportObjectKey>> keysByOwner = new LinkedHashMap<>();
  private final SerializedKubeObjectMap desired = new SerializedKubeObjectMap();
  private final SerializedKubeObjectMap live = new SerializedKubeObjectMap();
  private final Set<String> namespaces = new HashSet<>();
  private final ServiceImportWorkQueue changed = new ServiceImportWorkQueue();
  private final ServiceImportWriteFailures failures = new ServiceImportWriteFailures();
  private final Map<ServiceImportObjectKey, Long> deleteAt = new HashMap<>();
  private final NavigableSet<ServiceImportObjectKey> withoutNamespace = new TreeSet<>();

  /** The objects that were desired earlier in this run, until the desired state is complete. */
  private final Set<ServiceImportObjectKey> withdrawn = new HashSet<>();

  private boolean complete;
  private boolean watchesImports;

  /** Sends requests to the API server. */
  interface KubeApiWriter {
    /**
     * Sends a request and returns the response.
     *
     * @throws KubernetesClientException if the request fails
     */
    ObjectNode send(String method, String path, JsonNode body);
  }

  /** Replaces the desired objects of one owner, such as a global service. */
  void desire(String owner, Map<ServiceImportObjectKey, ObjectNode> objects) {
    var before =
        objects.isEmpty()
            ? keysByOwner.remove(owner)
            : keysByOwner.put(owner, objects.keySet().stream().sorted().toList());
    boolean inUse = objects.keySet().stream().anyMatch(live.keys()::contains);
    for (var key : keysByOwner.getOrDefault(owner, List.of())) {
      if (desired.put(key, Objects.requireNonNull(objects.get(key)))) {
        markChanged(key, inUse);
      }
    }
    for (var key : before == null ? List.<ServiceImportObjectKey>of() : before) {
      if (!objects.containsKey(key)) {
        desired.keys().remove(key);
        markChanged(key, inUse);
        if (!complete) {
          withdrawn.add(key);
        }
      }
    }
  }

  private void markChanged(ServiceImportObjectKey key) {
    markChanged(key, live.keys().contains(key) && desired.keys().contains(key));
  }

  /** Queues an object. It is in use if its import is desired and already has objects. */
  private void markChanged(ServiceImportObjectKey key, boolean inUse) {
    Priority priority;
    if (inUse && key.kind() == ServiceImportObjectKind.SLICE) {
      priority = Priority.ENDPOINTS;
    } else if (live.keys().contains(key)) {
      priority = Priority.UPDATE;
    } else if (key.kind() == ServiceImportObjectKind.SERVICE_IMPORT
        && ServiceImportObjects.isPending(desired.get(key))) {
      priority = Priority.INCOMPLETE;
    } else {
      priority = inUse ? Priority.UPDATE : Priority.CREATION;
    }
    changed.add(key, priority);
  }

  /** Queues the matching desired objects, so that those of one owner are adjacent. */
  private void markDesired(Predicate<ServiceImportObjectKey> filter) {
    keysByOwner.values().stream().flatMap(List::stream).filter(filter).forEach(this::markChanged);
  }

  /**
   * Allows the deletion of objects from an earlier run. Before this call, they may be missing from
   * the desired state only because the node is still loading its records.
   */
  void markComplete() {
    if (!complete) {
      complete = true;
      withdrawn.clear();
      live.keys().forEach(this::markChanged);
    }
  }

  /** Discards the live state, which the caller must report again before the next round. */
  void reset() {
    live.keys().clear();
    namespaces.clear();
    watchesImports = false;
    markDesired(_ -> true);
    withoutNamespace.forEach(this::markChanged);
  }

  /** Records a listed, modified or deleted object, unless a later version is already known. */
  void observe(ServiceImportObjectKind kind, ObjectNode object, boolean deleted) {
    var key = ServiceImportObjectKey.of(kind, object);
    var known = live.get(key);
    if (known == null
        || version(object) > version(known)
        || (deleted && version(object) == version(known))) {
      store(key, deleted ? null : object);
      markChanged(key, desired.keys().contains(key));
    }
  }

  /** Records whether objects can be created in a namespace. */
  void observeNamespace(String namespace, boolean usable) {
    if (usable ? namespaces.add(namespace) : namespaces.remove(namespace)) {
      markDesired(key -> key.namespace().equals(namespace));
    }
  }

  boolean isEmpty() {
    return desired.keys().isEmpty() && live.keys().isEmpty();
  }

  /** Returns whether the cluster has a global service, and not only {@link #DNS_SERVICE}. */
  boolean hasGlobalServices() {
    return desires(ServiceImportObjectKind.GLOBAL_SERVICE)
        || desires(ServiceImportObjectKind.SERVICE_IMPORT);
  }

  boolean desires(ServiceImportObjectKind kind) {
    var first = desired.keys().ceiling(new ServiceImportObjectKey(kind, "", ""));
    return first != null && first.kind() == kind;
  }

  /** Sets whether ServiceImports are watched. No ServiceImport is written while they are not. */
  void setWatchesImports(boolean watched) {
    watchesImports = watched;
    if (watched) {
      markDesired(key -> key.kind() == ServiceImportObjectKind.SERVICE_IMPORT);
    }
  }

  /** Returns the ClusterIP of {@link #DNS_SERVICE}, or an empty string if it does not exist. */
  String dnsAddress() {
    var service = live.get(DNS_SERVICE);
    return service == null ? "" : service.at("/spec/clusterIP").asText();
  }

  /** Returns a message for each object that cannot be written, and for each missing namespace. */
  SortedSet<String> problems() {
    var problems = new TreeSet<String>();
    // A cluster without global services needs no permissions for them.
    failures.messages(hasGlobalServices()).forEach(problems::add);
    problems.addAll(ServiceImportWriteFailures.missingNamespaces(withoutNamespace));
    return problems;
  }

  /**
   * Writes a batch of changes, and returns whether more changes are waiting.
   *
   * @param millis the time of a monotonic clock
   * @throws KubernetesClientException if the API server is unavailable
   */
  boolean reconcile(KubeApiWriter api, long millis, Instant now) {
    failures.due(millis).forEach(this::markChanged);
    deleteAt.forEach((key, due) -> {
      if (millis >= due && !failures.contains(key)) {
        markChanged(key);
      }
    });
    int written = 0;
    while (!changed.isEmpty() && written < BATCH_SIZE) {
      var key = changed.take();
      boolean wasForeign = failures.isForeign(key);
      try {
        written += reconcile(api, key, millis, now) ? 1 : 0;
        failures.remove(key);
      } catch (KubernetesClientException failed) {
        // A failing admission webhook causes an internal error for only some objects.
        if (!KubeApiConnectionConfig.isObjectError(failed)
            && failed.getCode() != HttpURLConnection.HTTP_INTERNAL_ERROR) {
          markChanged(key);
          throw failed;
        }
        written++;
        failures.add(key, failed, live.keys().contains(key), millis);
      }
      if (key.kind() == ServiceImportObjectKind.SERVICE_IMPORT
          && wasForeign != failures.isForeign(key)) {
        var derived = DerivedServiceNames.clusterSet(key.name());
        markChanged(
            new ServiceImportObjectKey(ServiceImportObjectKind.SERVICE, key.namespace(), derived));
        markSlicesChanged(key.namespace(), derived);
      }
    }
    return !changed.isEmpty();
  }

  /** Reconciles one object, and returns whether it sent a request. */
  private boolean reconcile(
      KubeApiWriter api, ServiceImportObjectKey key, long millis, Instant now) {
    var target = desired.get(key);
    var existing = live.get(key);
    var due = deleteAt.remove(key);
    withoutNamespace.remove(key);
    if (existing != null && KubeObjects.isTerminating(existing)) {
      return false;
    }
    if (target == null) {
      if (existing == null || !mayDelete(key, existing)) {
        return false;
      }
      if (key.kind() == ServiceImportObjectKind.SERVICE) {
        long at = due == null ? millis + DELETION_DELAY.toMillis() : due;
        deleteAt.put(key, at);
        if (millis < at) {
          return false;
        }
      }
      return delete(api, key, existing);
    }
    if (!namespaces.contains(key.namespace())) {
      withoutNamespace.add(key);
      return false;
    }
    // kube-proxy would add the endpoints to any Service with that name, even a foreign Service.
    var service = ImportedServiceKubeObjects.serviceOf(target);
    if (!service.name().isEmpty()
        && !live.keys().contains(service)
        && !ImportedServiceKubeObjects.isHeadlessSlice(target)) {
      return existing != null && delete(api, key, existing);
    }
    if (key.kind() == ServiceImportObjectKind.SERVICE_IMPORT && !watchesImports) {
      return false;
    }
    if (!complete && existing != null && ServiceImportObjects.forgetsAddresses(existing, target)) {
      return false;
    }
    if (existing != null
        && key.kind() == ServiceImportObjectKind.SERVICE
        && ImportedServiceKubeObjects.needsReplacement(existing, target)) {
      delete(api, key, existing);
      markChanged(key, true); // A rejected deletion is retried only after its backoff.
      return true;
    }
    var content = target.deepCopy();
    var status = content.remove("status");
    if (existing != null) {
      content.remove("apiVersion"); // The CRD may serve only an earlier version.
    }
    if (key.kind() == ServiceImportObjectKind.SERVICE_IMPORT && existing != null) {
      ServiceImportMetadataCopier.removeWithdrawn(existing, content);
    }
    var owner = ImportedServiceKubeObjects.ownerOf(target);
    if (owner.kind() == ServiceImportObjectKind.SERVICE_IMPORT && failures.isForeign(owner)) {
      // The other implementation must not use these endpoints, but kube-proxy still needs
      // them.
      ServiceImportObjects.detach(content);
    }
    boolean differs = existing == null || !KubeObjectFieldMerger.matches(existing, content);
    if (existing == null) {
      existing =
          write(
              api,
              key,
              "POST",
              key.collectionPath(),
              KubeObjectFieldMerger.overlay(JsonNodeFactory.instance.objectNode(), content));
    } else if (differs) {
      existing =
          write(
              api,
              key,
              "PUT",
              key.path(),
              KubeObjectFieldMerger.overlay(existing.deepCopy(), content));
    }
    return (status instanceof ObjectNode fields && writeStatus(api, key, existing, fields, now))
        || differs;
  }

  private boolean mayDelete(ServiceImportObjectKey key, JsonNode existing) {
    // The Corefile contains the address of the DNS Service, so that address must never change.
    if (key.equals(DNS_SERVICE)) {
      return false;
    }
    var owner = ImportedServiceKubeObjects.ownerOf(existing);
    var planned = key.kind() == ServiceImportObjectKind.SLICE ? desired.get(owner) : null;
    return complete
        || withdrawn.contains(key)
        || (planned != null
            && (owner.kind() != ServiceImportObjectKind.SERVICE_IMPORT
                || ServiceImportObjects.listsSourceOf(planned, existing)));
  }

  private boolean writeStatus(
      KubeApiWriter api,
      ServiceImportObjectKey key,
      ObjectNode existing,
      ObjectNode status,
      Instant now) {
    long generation = existing.at("/metadata/generation").asLong();
    if (key.kind() == ServiceImportObjectKind.GLOBAL_SERVICE) {
      status.put("observedGeneration", generation);
    }
    ImportedServiceKubeObjects.stampConditions(
        status.path("conditions"), existing.at("/status/conditions"), generation, now);
    if (KubeObjectFieldMerger.matches(existing.path("status"), status)) {
      return false;
    }
    var object = existing.deepCopy();
    KubeObjectFieldMerger.overlay(object.putObject("status"), status);
    write(api, key, "PUT", key.path() + "/status", object);
    return true;
  }

  private ObjectNode write(
      KubeApiWriter api,
      ServiceImportObjectKey key,
      String method,
      String path,
      ObjectNode object) {
    var stored = api.send(method, path, object);
    store(key, stored);
    return stored;
  }

  private boolean delete(KubeApiWriter api, ServiceImportObjectKey key, JsonNode existing) {
    var options = JsonNodeFactory.instance.objectNode();
    options
        .putObject("preconditions")
        .put("uid", existing.at("/metadata/uid").asText())
        .put("resourceVersion", existing.at("/metadata/resourceVersion").asText());
    try {
      api.send("DELETE", key.path(), options);
    } catch (KubernetesClientException failed) {
      if (failed.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw failed;
      }
    }
    store(key, null);
    return true;
  }

  private void store(ServiceImportObjectKey key, @Nullable ObjectNode object) {
    boolean existed = live.keys().remove(key);
    if (object != null) {
      object.withObject("/metadata").remove("managedFields");
      live.put(key, object);
    }
    if (key.kind() == ServiceImportObjectKind.SERVICE && existed == (object == null)) {
      markSlicesChanged(key.namespace(), key.name());
    }
  }

  private void markSlicesChanged(String namespace, String service) {
    desired
        .keys()
        .subSet(
            new ServiceImportObjectKey(ServiceImportObjectKind.SLICE, namespace, service + "-"),
            new ServiceImportObjectKey(ServiceImportObjectKind.SLICE, namespace, service + "."))
        .forEach(slice -> markChanged(slice, true));
  }
}
