// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.resource;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import io.fabric8.kubernetes.client.dsl.NonNamespaceOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.fabric8.kubernetes.client.utils.ApiVersionUtil;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.ApiWrite;
import io.selvedge.kube.model.LiveObjects;
import io.selvedge.kube.model.ManagedKind;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.intent.kubernetes.IntentKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * An API server, for the operator's objects of any kind. Blocks; throws {@link
 * KubernetesClientException}.
 */
public final class ResourceApi implements AutoCloseable {

    private static final long PAGE = 100;

    private static final PatchContext APPLY =
            new PatchContext.Builder()
                    .withPatchType(PatchType.SERVER_SIDE_APPLY)
                    .withFieldManager(ManagedKind.MANAGER)
                    .withForce(true)
                    .build();

    private final KubernetesClient client;
    private final Map<ManagedKind, String> versions = new EnumMap<>(ManagedKind.class);
    private final List<Watch> watches = new ArrayList<>();

    public ResourceApi(ApiAccess access) throws IOException {
        client = new KubernetesClientBuilder().withConfig(access.config()).build();
    }

    /** As they are now, with all that was written before: no cache stands between. */
    public LiveObjects list(Set<ManagedKind> kinds) {
        var objects = new EnumMap<ManagedKind, Map<String, JsonNode>>(ManagedKind.class);
        var pods = new ArrayList<AgentPod>();
        for (var kind : kinds) {
            String next = null;
            do {
                var page =
                        objects(kind)
                                .list(selecting(kind).withLimit(PAGE).withContinue(next).build());
                for (var each : page.getItems()) {
                    each.getMetadata().setManagedFields(null);
                    var object =
                            client.getKubernetesSerialization().convertValue(each, JsonNode.class);
                    if (kind == ManagedKind.POD) {
                        pods.add(AgentPod.of(object));
                    } else {
                        objects.computeIfAbsent(kind, _ -> new TreeMap<>())
                                .put(each.getMetadata().getName(), object);
                    }
                }
                versions.put(kind, page.getMetadata().getResourceVersion());
                next = page.getMetadata().getContinue();
            } while (next != null && !next.isEmpty());
        }
        return new LiveObjects(objects, pods);
    }

    public void write(ApiWrite write) {
        switch (write) {
            case ApiWrite.Apply(var kind, var object) -> {
                var _ = objects(kind).resource(generic(object)).patch(APPLY);
            }
            case ApiWrite.CreatePod(var pod) -> {
                var _ = objects(ManagedKind.POD).resource(generic(pod)).create();
            }
            case ApiWrite.Delete(var kind, var name, var uid) -> {
                // The client's own way to delete knows no uid.
                var _ =
                        client.raw(
                                path(kind) + "/" + name,
                                "DELETE",
                                Map.of(
                                        "preconditions",
                                        Map.of("uid", uid),
                                        "propagationPolicy",
                                        kind == ManagedKind.DAEMON_SET ? "Orphan" : "Background"));
            }
            case ApiWrite.AnnotateNode(var name, var uid, var key, var value) -> {
                // By its status, which takes annotations too: so the operator has no right to a
                // Node's spec.
                var node =
                        generic(
                                Map.of(
                                        "apiVersion",
                                        "v1",
                                        "kind",
                                        "Node",
                                        "metadata",
                                        Map.of(
                                                "name",
                                                name,
                                                "uid",
                                                uid,
                                                "annotations",
                                                Map.of(key, value))));
                var _ =
                        client.genericKubernetesResources(IntentKind.NODE.resource())
                                .resource(node)
                                .subresource("status")
                                .patch(APPLY);
            }
        }
    }

    /**
     * Tells, on any thread, when what was listed may be another by now. IPPools are watched with
     * the intent.
     */
    void onChange(Runnable changed) {
        var ear =
                new Watcher<GenericKubernetesResource>() {
                    @Override
                    public void eventReceived(Action action, GenericKubernetesResource object) {
                        if (action != Action.BOOKMARK) {
                            changed.run();
                        }
                    }

                    @Override
                    public void onClose(WatcherException cause) {
                        changed.run();
                    }
                };
        versions.forEach((kind, version) -> {
            if (kind != ManagedKind.IP_POOL) {
                watches.add(
                        objects(kind)
                                .watch(selecting(kind).withResourceVersion(version).build(), ear));
            }
        });
    }

    @Override
    public void close() {
        watches.forEach(Watch::close);
        client.close();
    }

    private GenericKubernetesResource generic(Object object) {
        return client.getKubernetesSerialization()
                .convertValue(object, GenericKubernetesResource.class);
    }

    private static ListOptionsBuilder selecting(ManagedKind kind) {
        return new ListOptionsBuilder().withLabelSelector(kind.selector());
    }

    private NonNamespaceOperation<
                    GenericKubernetesResource,
                    GenericKubernetesResourceList,
                    Resource<GenericKubernetesResource>>
            objects(ManagedKind kind) {
        var all =
                client.genericKubernetesResources(
                        new ResourceDefinitionContext.Builder()
                                .withGroup(ApiVersionUtil.trimGroupOrNull(kind.apiVersion()))
                                .withVersion(ApiVersionUtil.trimVersion(kind.apiVersion()))
                                .withKind(kind.title())
                                .withPlural(plural(kind))
                                .withNamespaced(kind.isNamespaced())
                                .build());
        return kind.isNamespaced() ? all.inNamespace(ManagedKind.NAMESPACE) : all;
    }

    private static String path(ManagedKind kind) {
        return (kind.apiVersion().contains("/") ? "/apis/" : "/api/")
                + kind.apiVersion()
                + (kind.isNamespaced() ? "/namespaces/" + ManagedKind.NAMESPACE : "")
                + "/"
                + plural(kind);
    }

    private static String plural(ManagedKind kind) {
        return kind.title().toLowerCase(Locale.ROOT) + "s";
    }
}
