// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.resource;

import static io.selvedge.kube.model.ManagedKind.MANAGER;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.Watcher;
import io.selvedge.intent.IntentKind;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.kube.client.ClusterClient;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.ApiWrite;
import io.selvedge.kube.model.LiveObjects;
import io.selvedge.kube.model.ManagedKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A Kubernetes client that lists, writes and watches the operator's objects. All calls block and
 * throw {@code KubernetesClientException} on failure.
 */
public final class ResourceApi implements AutoCloseable {

    private static final long PAGE_SIZE = 100;

    private final ClusterClient client;
    private final Map<ManagedKind, Long> versions = new EnumMap<>(ManagedKind.class);

    public ResourceApi(ApiAccess access) throws IOException {
        client = new ClusterClient(access);
    }

    /**
     * Lists the objects of the given kinds directly from the API server. No cache is involved, so
     * the result reflects all earlier writes.
     */
    public LiveObjects list(Set<ManagedKind> kinds) {
        var objects = new EnumMap<ManagedKind, Map<String, JsonNode>>(ManagedKind.class);
        var pods = new ArrayList<AgentPod>();
        var json = client.fabric8().getKubernetesSerialization();
        for (var kind : kinds) {
            Consumer<GenericKubernetesResource> collect =
                    each -> {
                        each.getMetadata().setManagedFields(null);
                        var object = json.convertValue(each, JsonNode.class);
                        if (kind == ManagedKind.POD) {
                            pods.add(AgentPod.of(object));
                        } else {
                            objects.computeIfAbsent(kind, _ -> new TreeMap<>())
                                    .put(each.getMetadata().getName(), object);
                        }
                    };
            versions.put(kind, client.list(kind, PAGE_SIZE, collect));
        }
        return new LiveObjects(objects, pods);
    }

    public void write(ApiWrite write) {
        switch (write) {
            case ApiWrite.Apply(var kind, var object) -> {
                var _ = client.resource(kind, object).patch(ClusterClient.applyAs(MANAGER));
            }
            case ApiWrite.CreatePod(var pod) -> {
                var _ = client.resource(ManagedKind.POD, pod).create();
            }
            case ApiWrite.Delete(var kind, var name, var uid) -> {
                // Use a raw request, because the client's delete method does not support a UID
                // precondition.
                var policy = kind == ManagedKind.DAEMON_SET ? "Orphan" : "Background";
                var body = Map.of("preconditions", Map.of("uid", uid), "propagationPolicy", policy);
                var _ = client.fabric8().raw(ClusterClient.path(kind) + "/" + name, "DELETE", body);
            }
            case ApiWrite.AnnotateNode(var name, var uid, var key, var value) -> {
                // The status subresource also accepts annotations, so the operator needs no
                // permission to change a Node's spec.
                var node =
                        new ObjectMetaBuilder()
                                .withName(name)
                                .withUid(uid)
                                .addToAnnotations(key, value);
                client.applyStatus(IntentKind.NODE, MANAGER, node.build(), Map.of());
            }
        }
    }

    /**
     * Starts watches that run the callback, on any thread, when a listed object may have changed.
     * IPPools are excluded because they are watched together with the intent.
     */
    void onChange(Runnable callback) {
        versions.forEach((kind, version) -> {
            if (kind != ManagedKind.IP_POOL) {
                client.watch(
                        kind,
                        version,
                        (action, _) -> {
                            if (action != Watcher.Action.BOOKMARK) {
                                callback.run();
                            }
                        },
                        _ -> callback.run());
            }
        });
    }

    @Override
    public void close() {
        client.close();
    }
}
