// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.WatchedKubernetesKind;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.intent.manifest.PodManifestParser;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.model.AgentAnnotationTranslator;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One session with the Kubernetes API server, consisting of the watches and a periodic heartbeat
 * request. A broken watch cannot be distinguished from an idle one. All watches are therefore
 * closed together when the heartbeat fails.
 */
final class ApiServerWatchSession implements AutoCloseable {
  private static final long PAGE_SIZE = 250;

  /**
   * The number of heartbeats between checks whether a missing or forbidden kind has become
   * available.
   */
  private static final int RECHECK_HEARTBEATS = 10;

  private final KubeApiClient client;
  private final KubernetesObjectListener listener;
  private final BlockingQueue<SessionEvent> events = new LinkedBlockingQueue<>();
  private final EnumSet<IntentObjectKind> missing = EnumSet.noneOf(IntentObjectKind.class);

  /** The kinds whose CRD serves only their earlier API version. */
  private final Map<IntentObjectKind, WatchedKubernetesKind> earlierVersions =
      new ConcurrentHashMap<>();

  private long latestVersion;
  private @Nullable Thread heartbeatThread;
  private volatile @Nullable RuntimeException heartbeatFailure;

  /** An asynchronous event from a watch or from the heartbeat. */
  sealed interface SessionEvent {
    record WatchUpdateReceived(IntentObjectKind kind, KubernetesWatchUpdate update)
        implements SessionEvent {}

    /** A watch has ended. Updates may have been missed. */
    record WatchEnded(WatcherException cause) implements SessionEvent {}

    /** The API server responded to a heartbeat with its latest resource version. */
    record Heartbeat(long version) implements SessionEvent {}
  }

  ApiServerWatchSession(KubeApiConnectionConfig access, KubernetesObjectListener listener)
      throws IOException {
    this.listener = listener;
    client = new KubeApiClient(access);
  }

  BlockingQueue<SessionEvent> events() {
    return events;
  }

  /** Returns the exception that explains why no heartbeat has arrived. */
  RuntimeException timeoutCause() {
    return Objects.requireNonNullElseGet(
        heartbeatFailure, () -> new KubernetesClientException("the API server is not responding"));
  }

  /**
   * Lists all objects of a kind, and blocks until the list is complete. An optional kind that is
   * not installed yields an empty list.
   */
  KubernetesWatchUpdate list(IntentObjectKind kind) {
    var objects = new ArrayList<CachedKubernetesObject>();
    try {
      latestVersion =
          inServedVersion(
              kind,
              api -> client.list(api, PAGE_SIZE, object -> objects.add(toCached(kind, object))));
    } catch (KubernetesClientException failed) {
      // No failure to list an unsupported kind may block the intent.
      boolean isDenied =
          kind.isSupported() ? isForbidden(failed) && !kind.isEssential() : !isNotFound(failed);
      if (!isDenied && !(isNotFound(failed) && kind.isOptional())) {
        throw withCrdHint(kind, failed);
      }
      missing.add(kind);
      if (isDenied) {
        return new KubernetesWatchUpdate.ListDenied();
      }
    }
    listener.onList(
        kind, objects.stream().map(CachedKubernetesObject::name).collect(Collectors.toSet()));
    return new KubernetesWatchUpdate.FullList(latestVersion, objects);
  }

  /** Sends a request, and repeats it with the earlier API version if the kind has two. */
  private long inServedVersion(
      IntentObjectKind kind, ToLongFunction<WatchedKubernetesKind> request) {
    try {
      return request.applyAsLong(kind);
    } catch (KubernetesClientException failed) {
      var earlier = kind.earlierApiVersion();
      if (earlier == null || !isNotFound(failed)) {
        throw failed;
      }
      earlierVersions.put(kind, kind.inVersion(earlier));
      return request.applyAsLong(served(kind));
    }
  }

  private WatchedKubernetesKind served(IntentObjectKind kind) {
    return earlierVersions.getOrDefault(kind, kind);
  }

  /**
   * Reports the deletions after a past resource version. If the server no longer has that part of
   * its history, nothing is reported.
   */
  void replayDeletions(IntentObjectKind kind, long version) {
    try {
      client.watch(
          served(kind),
          version,
          (action, object) -> {
            if (action == Watcher.Action.DELETED) {
              var update = new KubernetesWatchUpdate.DeletedWhileUnwatched(name(kind, object));
              events.add(new SessionEvent.WatchUpdateReceived(kind, update));
            }
          },
          _ -> {});
    } catch (KubernetesClientException _) {
      // The deletions remain unobserved, and are reported as needing confirmation.
    }
  }

  /**
   * Starts the watches and the heartbeat.
   *
   * @param startVersion returns the resource version from which to watch a kind
   * @param heartbeat the interval between heartbeat requests to the API server
   * @param timeout the duration of each watch request, and of the session if a kind can be listed
   *     but not watched
   */
  void watch(
      Set<IntentObjectKind> kinds,
      ToLongFunction<IntentObjectKind> startVersion,
      Duration heartbeat,
      Duration timeout) {
    for (var kind : kinds) {
      if (missing.contains(kind)) {
        continue;
      }
      try {
        client.watchContinuously(
            served(kind),
            startVersion.applyAsLong(kind),
            timeout,
            (action, object) -> onEvent(kind, action, object),
            cause -> events.add(new SessionEvent.WatchEnded(cause)));
      } catch (KubernetesClientException failed) {
        // Without a watch, the next session still lists the objects of an unsupported kind.
        if (kind.isSupported()) {
          throw failed;
        }
        var cause = new WatcherException("failed to watch " + kind.plural(), failed);
        CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS)
            .execute(() -> events.add(new SessionEvent.WatchEnded(cause)));
      }
    }
    heartbeatThread =
        Thread.ofVirtual().name("kubernetes-heartbeat").start(() -> heartbeat(heartbeat));
  }

  @Override
  public void close() {
    if (heartbeatThread != null) {
      heartbeatThread.interrupt();
    }
    client.close();
  }

  private void heartbeat(Duration heartbeat) {
    try {
      for (int beats = 1; true; beats++) {
        Thread.sleep(heartbeat);
        events.add(new SessionEvent.Heartbeat(client.currentVersion(IntentObjectKind.FABRIC)));
        if (isMissingKindServed(beats)) {
          events.add(
              new SessionEvent.WatchEnded(
                  new WatcherException(
                      "a resource kind has become available on the API"
                          + " server since the watch started")));
        }
      }
    } catch (RuntimeException failed) {
      // Only record the failure and stop sending heartbeats. The session then times out, and
      // its owner closes it.
      heartbeatFailure = withCrdHint(IntentObjectKind.FABRIC, failed);
    } catch (InterruptedException interrupted) {
      // The session is closed, so no more heartbeats are needed.
    }
  }

  /**
   * Returns whether a missing kind has become available. ClusterNetworkPolicies are checked at
   * every heartbeat, because they are often created together with their CRD, and traffic that they
   * deny passes until they are read.
   */
  private boolean isMissingKindServed(int beats) {
    return missing.stream()
        .filter(kind -> kind == IntentObjectKind.CLUSTER_POLICY || beats % RECHECK_HEARTBEATS == 0)
        .anyMatch(this::isServed);
  }

  private boolean isServed(IntentObjectKind kind) {
    try {
      inServedVersion(kind, client::currentVersion);
      return true;
    } catch (KubernetesClientException failed) {
      if (isNotFound(failed) || isForbidden(failed) || !kind.isSupported()) {
        return false;
      }
      throw failed;
    }
  }

  private static boolean isNotFound(KubernetesClientException failed) {
    return failed.getCode() == HttpURLConnection.HTTP_NOT_FOUND;
  }

  private static boolean isForbidden(KubernetesClientException failed) {
    return failed.getCode() == HttpURLConnection.HTTP_FORBIDDEN;
  }

  /**
   * Replaces a 404 for a required kind with an error that explains how to install the CRDs. The
   * error has no cause, because users are shown only the root cause.
   */
  private static RuntimeException withCrdHint(IntentObjectKind kind, RuntimeException failed) {
    return failed instanceof KubernetesClientException error && isNotFound(error)
        ? new KubernetesClientException(
            "the resource type %s is not installed; run 'selvedge upgrade', or apply the directory crds of the Helm chart"
                .formatted(kind.fullName()))
        : failed;
  }

  private CachedKubernetesObject toCached(IntentObjectKind kind, GenericKubernetesResource object) {
    var name = name(kind, object);
    var annotations = orEmpty(object.getMetadata().getAnnotations());
    // Omit the UID, because the fabric identifies nodes by name and key. A node may have joined
    // from manifest files before Kubernetes assigned it a UID.
    var metadata = new TreeMap<String, Object>();
    metadata.put("name", object.getMetadata().getName());
    metadata.put("labels", orEmpty(object.getMetadata().getLabels()));
    if (!kind.isForPolicies()) {
      metadata.put("annotations", annotations);
    }
    if (kind.isNamespaced()) {
      metadata.put("namespace", object.getMetadata().getNamespace());
    }
    if (kind == IntentObjectKind.SERVICE_EXPORT) {
      // The oldest export wins a conflict.
      metadata.put("creationTimestamp", object.getMetadata().getCreationTimestamp());
    }
    var manifest = new LinkedHashMap<>(object.getAdditionalProperties());
    // The status is the largest part of a Node, and only its addresses and readiness are used.
    // The status of a Service contains its load balancer addresses.
    if (kind != IntentObjectKind.SERVICE
        && manifest.remove("status") instanceof Map<?, ?> status
        && kind == IntentObjectKind.NODE) {
      manifest.put("status", usedNodeStatus(status));
    }
    if (kind == IntentObjectKind.POD) {
      // A pod's UID distinguishes it from an earlier pod with the same name.
      metadata.put("uid", Objects.requireNonNullElse(object.getMetadata().getUid(), ""));
      var mirror = annotations.get(PodManifestParser.MIRROR_ANNOTATION);
      if (mirror != null) {
        metadata.put("annotations", Map.of(PodManifestParser.MIRROR_ANNOTATION, mirror));
      }
      manifest.putAll(PodManifestParser.usedFields(object.getAdditionalProperties()));
    }
    manifest.put("apiVersion", kind.apiVersion());
    manifest.put("kind", kind.kindName());
    manifest.put("metadata", metadata);
    var declared = read(kind, kind.plural() + "/" + name, manifest, object);
    listener.onUpdate(kind, object, declared);
    return new CachedKubernetesObject(
        name,
        version(object),
        declared,
        kind == IntentObjectKind.FABRIC
            ? annotations.getOrDefault(IntentCache.CONFIRM_ANNOTATION, "")
            : "");
  }

  private static IntentSourceReadResult.Snapshot read(
      IntentObjectKind kind,
      String location,
      Map<String, Object> manifest,
      GenericKubernetesResource object) {
    if ((kind == IntentObjectKind.COMMUNITY
            || kind == IntentObjectKind.CLUSTER
            || kind == IntentObjectKind.SERVICE_EXPORT)
        && object.getMetadata().getDeletionTimestamp() != null) {
      // A finalizer delays the removal of the object, but must not preserve its access.
      return new IntentSourceReadResult.Snapshot(List.of(), List.of());
    }
    var declared = ManifestReader.read(location, manifest);
    if (declared.declarations().stream()
        .anyMatch(
            each -> each instanceof DeclaredManifestObject.OfPod pod && pod.node().isEmpty())) {
      return new IntentSourceReadResult.Snapshot(List.of(), List.of());
    }
    if (kind == IntentObjectKind.FABRIC
        && object.get("spec", "workloads", "arguments") instanceof Map<?, ?> arguments) {
      return IntentSourceReadResult.Snapshot.concat(
          List.of(declared, AgentAnnotationTranslator.check(location, arguments)));
    }
    if (kind == IntentObjectKind.NODE) {
      var metadata = object.getMetadata();
      var ignored =
          AgentAnnotationTranslator.checkNode(
              location,
              metadata.getName(),
              orEmpty(metadata.getLabels()).keySet(),
              orEmpty(metadata.getAnnotations()));
      return IntentSourceReadResult.Snapshot.concat(List.of(declared, ignored));
    }
    return declared;
  }

  private static Map<String, Object> usedNodeStatus(Map<?, ?> status) {
    var used = new TreeMap<String, Object>();
    if (status.get("addresses") instanceof List<?> addresses) {
      used.put("addresses", addresses);
    }
    var unknown = Map.of("type", "Ready", "status", "Unknown");
    if (status.get("conditions") instanceof List<?> conditions
        && conditions.stream()
            .anyMatch(each ->
                each instanceof Map<?, ?> condition
                    && condition.entrySet().containsAll(unknown.entrySet()))) {
      used.put("conditions", List.of(unknown));
    }
    return used;
  }

  private static String name(IntentObjectKind kind, GenericKubernetesResource object) {
    var metadata = object.getMetadata();
    return kind.isNamespaced()
        ? metadata.getNamespace() + "/" + metadata.getName()
        : metadata.getName();
  }

  private static long version(GenericKubernetesResource object) {
    return Long.parseLong(object.getMetadata().getResourceVersion());
  }

  private static Map<String, String> orEmpty(@Nullable Map<String, String> texts) {
    return texts == null ? Map.of() : texts;
  }

  private void onEvent(
      IntentObjectKind kind, Watcher.Action action, GenericKubernetesResource object) {
    var update =
        switch (action) {
          case ADDED, MODIFIED -> new KubernetesWatchUpdate.Changed(toCached(kind, object));
          case DELETED -> {
            var name = name(kind, object);
            listener.onDelete(kind, name);
            yield new KubernetesWatchUpdate.Deleted(name, version(object));
          }
          case BOOKMARK -> new KubernetesWatchUpdate.Bookmark(version(object));
          // The client closes the watch after an error and reports the cause to onClose.
          case ERROR -> null;
        };
    if (update != null) {
      events.add(new SessionEvent.WatchUpdateReceived(kind, update));
    }
  }
}
