// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.kube.client.ClusterClient;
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
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One session with the Kubernetes API server, consisting of the watches and a heartbeat. All connections are closed together, because a broken watch cannot be distinguished from an idle one.
 */
final class ApiSession implements AutoCloseable {
    private static final long PAGE = 250;

    /**
     * The number of heartbeats between checks whether a missing or forbidden kind has become available.
     */
    private static final int MISSING_BEATS = 10;

    private final ClusterClient client;
    private final ObjectListener listener;
    private final BlockingQueue<Heard> heard = new LinkedBlockingQueue<>();
    private final EnumSet<IntentKind> missing = EnumSet.noneOf(IntentKind.class);
    private long newest;
    private @Nullable Thread heart;
    private volatile @Nullable RuntimeException refusal;

    /**
     * An asynchronous event from a watch or from the heartbeat.
     */
    sealed interface Heard {
        record News(IntentKind kind, WatchUpdate news) implements Heard {}

        /**
         * A watch has ended, as every watch eventually does. Updates may have been missed.
         */
        record Ended(WatcherException cause) implements Heard {}

        /**
         * The API server responded to a heartbeat with its latest resource version.
         */
        record Alive(long version) implements Heard {}
    }

    ApiSession(ApiAccess access, ObjectListener listener) throws IOException {
        this.listener = listener;
        client = new ClusterClient(access);
    }

    BlockingQueue<Heard> heard() {
        return heard;
    }

    /**
     * Returns the exception that explains why no heartbeat has arrived.
     */
    RuntimeException silence() {
        return Objects.requireNonNullElseGet(
                refusal, () -> new KubernetesClientException("the server is not responding"));
    }

    /**
     * Lists all objects of a kind, and blocks until the list is complete. An optional kind that is not installed yields an empty list.
     */
    WatchUpdate list(IntentKind kind) {
        var objects = new ArrayList<CachedObject>();
        try {
            newest = client.list(kind, PAGE, object -> objects.add(served(kind, object)));
        } catch (KubernetesClientException failed) {
            boolean isDenied = isForbidden(failed) && !kind.isVital();
            if (!isDenied && !(isNotFound(failed) && kind.mayBeMissing())) {
                throw withCrdHint(kind, failed);
            }
            missing.add(kind);
            if (isDenied) {
                return new WatchUpdate.Denied();
            }
        }
        listener.listed(kind, objects.stream().map(CachedObject::name).collect(Collectors.toSet()));
        return new WatchUpdate.Complete(newest, objects);
    }

    /**
     * Starts the watches and the heartbeat.
     * @param known returns the resource version from which to watch a kind
     * @param beat the interval between heartbeat requests to the API server
     */
    void listen(Set<IntentKind> kinds, ToLongFunction<IntentKind> known, Duration beat) {
        for (var kind : kinds) {
            if (!missing.contains(kind)) {
                client.watch(
                        kind,
                        known.applyAsLong(kind),
                        (action, object) -> onEvent(kind, action, object),
                        cause -> heard.add(new Heard.Ended(cause)));
            }
        }
        heart = Thread.ofVirtual().name("kubernetes-heartbeat").start(() -> beat(beat));
    }

    @Override
    public void close() {
        if (heart != null) {
            heart.interrupt();
        }
        client.close();
    }

    private void beat(Duration beat) {
        try {
            for (int beats = 1; true; beats++) {
                Thread.sleep(beat);
                heard.add(new Heard.Alive(client.currentVersion(IntentKind.FABRIC)));
                if (beats % MISSING_BEATS == 0 && missing.stream().anyMatch(this::isServed)) {
                    heard.add(new Heard.Ended(new WatcherException("a resource kind has become available")));
                }
            }
        } catch (RuntimeException failed) {
            // The intent source closes the session when the next heartbeats are missing.
            refusal = withCrdHint(IntentKind.FABRIC, failed);
        } catch (InterruptedException closed) {
            // The session is closed, so no more heartbeats are needed.
        }
    }

    private boolean isServed(IntentKind kind) {
        try {
            client.currentVersion(kind);
            return true;
        } catch (KubernetesClientException failed) {
            if (isNotFound(failed) || isForbidden(failed)) {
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

    /** Replaces a 404 for a required kind with an error that explains how to install the CRDs. */
    private static RuntimeException withCrdHint(IntentKind kind, RuntimeException failed) {
        return failed instanceof KubernetesClientException error && isNotFound(error)
                ? new KubernetesClientException(
                        ("the resource type %s is not installed; run 'kubectl apply" + " -f deploy/chart/crds'")
                                .formatted(kind.fullName()),
                        failed)
                : failed;
    }

    private CachedObject served(IntentKind kind, GenericKubernetesResource object) {
        var name = name(kind, object);
        var annotations = orNone(object.getMetadata().getAnnotations());
        // Omit the UID: the fabric identifies nodes by name and key, and may have known them before
        // it read from Kubernetes.
        var metadata = new TreeMap<String, Object>();
        metadata.put("name", object.getMetadata().getName());
        metadata.put("labels", orNone(object.getMetadata().getLabels()));
        metadata.put("annotations", annotations);
        if (kind.isNamespaced()) {
            metadata.put("namespace", object.getMetadata().getNamespace());
        }
        var manifest = new LinkedHashMap<>(object.getAdditionalProperties());
        // The status is the largest part of a Node, and only its addresses are used.
        if (manifest.remove("status") instanceof Map<?, ?> status
                && status.get("addresses") instanceof List<?> addresses) {
            manifest.put("status", Map.of("addresses", addresses));
        }
        manifest.put("apiVersion", kind.apiVersion());
        manifest.put("kind", kind.title());
        manifest.put("metadata", metadata);
        var declared = ManifestReader.read(kind.plural() + "/" + name, manifest);
        listener.saw(kind, object, declared);
        return new CachedObject(
                name, version(object), declared, annotations.getOrDefault(IntentCache.CONFIRM, ""));
    }

    private static String name(IntentKind kind, GenericKubernetesResource object) {
        var metadata = object.getMetadata();
        return kind.isNamespaced()
                ? metadata.getNamespace() + "/" + metadata.getName()
                : metadata.getName();
    }

    private static long version(GenericKubernetesResource object) {
        return Long.parseLong(object.getMetadata().getResourceVersion());
    }

    private static Map<String, String> orNone(@Nullable Map<String, String> texts) {
        return texts == null ? Map.of() : texts;
    }

    private void onEvent(IntentKind kind, Watcher.Action action, GenericKubernetesResource object) {
        var update =
                switch (action) {
                    case ADDED, MODIFIED -> new WatchUpdate.Changed(served(kind, object));
                    case DELETED -> {
                        var name = name(kind, object);
                        listener.gone(kind, name);
                        yield new WatchUpdate.Deleted(name, version(object));
                    }
                    case BOOKMARK -> new WatchUpdate.AsOf(version(object));
                    // The client closes the watch after an error and reports the cause to onClose.
                    case ERROR -> null;
                };
        if (update != null) {
            heard.add(new Heard.News(kind, update));
        }
    }
}
