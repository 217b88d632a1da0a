// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import static io.selvedge.kube.model.ManagedResourceKind.MANAGER;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.KubeWriteRequest;
import io.selvedge.kube.model.LiveKubeObjects;
import io.selvedge.kube.model.ManagedResourceKind;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kubernetes client that lists, writes and watches the operator's objects. All calls block and
 * throw {@code KubernetesClientException} on failure.
 */
public final class KubeResourceClient implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(KubeResourceClient.class);
  private static final long PAGE_SIZE = 100;

  private final KubeApiClient client;
  private final Map<ManagedResourceKind, Long> versions = new EnumMap<>(ManagedResourceKind.class);

  public KubeResourceClient(KubeApiConnectionConfig access) throws IOException {
    client = new KubeApiClient(access);
  }

  /**
   * Lists the objects of the given kinds directly from the API server. No cache is involved, so the
   * result reflects all earlier writes.
   */
  public LiveKubeObjects list(Set<ManagedResourceKind> kinds) {
    var objects =
        new EnumMap<ManagedResourceKind, Map<String, JsonNode>>(ManagedResourceKind.class);
    var pods = new ArrayList<AgentPod>();
    var json = client.fabric8().getKubernetesSerialization();
    for (var kind : kinds) {
      Consumer<GenericKubernetesResource> collect =
          each -> {
            each.getMetadata().setManagedFields(null);
            var object = json.convertValue(each, JsonNode.class);
            if (kind != ManagedResourceKind.POD) {
              objects
                  .computeIfAbsent(kind, _ -> new TreeMap<>())
                  .put(each.getMetadata().getName(), object);
            } else if (!AgentPod.isMirror(object)) {
              pods.add(AgentPod.of(object));
            }
          };
      versions.put(kind, client.list(kind, PAGE_SIZE, collect));
    }
    return new LiveKubeObjects(objects, pods);
  }

  public void write(KubeWriteRequest write) {
    switch (write) {
      case KubeWriteRequest.Apply(var kind, var object) -> {
        var _ = client.resource(kind, object).patch(KubeApiClient.applyAs(MANAGER));
      }
      case KubeWriteRequest.CreatePod(var pod) -> {
        var _ = client.resource(ManagedResourceKind.POD, pod).create();
      }
      case KubeWriteRequest.Delete(var kind, var name, var uid) -> {
        // Use a raw request, because the client's delete method does not support a UID
        // precondition.
        // Agent pods are replaced later, but the cleanup pods of an earlier installation
        // must go.
        var policy =
            kind == ManagedResourceKind.DAEMON_SET && !name.equals("uninstall")
                ? "Orphan"
                : "Background";
        var body = Map.of("preconditions", Map.of("uid", uid), "propagationPolicy", policy);
        var _ = client.fabric8().raw(KubeApiClient.path(kind) + "/" + name, "DELETE", body);
        LOG.info("deleted {} {}", kind.kindName(), name);
      }
      case KubeWriteRequest.AnnotateNode(var name, var uid, var key, var value) -> {
        // The status subresource also accepts annotations.
        var node = new ObjectMetaBuilder().withName(name).withUid(uid).addToAnnotations(key, value);
        client.applyStatus(IntentObjectKind.NODE, MANAGER, node.build(), Map.of());
      }
      case KubeWriteRequest.PatchNode(var name, var patch) -> {
        try {
          var _ =
              client
                  .resource(IntentObjectKind.NODE, KubeObjects.create(IntentObjectKind.NODE, name))
                  .subresource(patch.has("status") ? "status" : null)
                  .patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
        } catch (KubernetesClientException failed) {
          // After a conflict, the watch delivers the newer Node, which starts another round.
          if (failed.getCode() != HttpURLConnection.HTTP_CONFLICT) {
            throw failed;
          }
        }
      }
    }
  }

  /**
   * Starts watches that run the callback, on any thread, when a listed object may have changed.
   * IPPools are excluded because they are watched together with the intent.
   */
  void onChange(Runnable callback) {
    versions.forEach((kind, version) -> {
      if (kind != ManagedResourceKind.IP_POOL) {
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
