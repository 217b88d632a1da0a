// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import io.fabric8.kubernetes.client.dsl.AnyNamespaceOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.fabric8.kubernetes.client.utils.ApiVersionUtil;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.WatchedKubernetesKind;
import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The client for the Kubernetes API server. All methods block.
 *
 * <p>The methods that exchange JSON trees serve one-time commands and throw an {@link IOException}
 * with a message for the user. The other methods throw {@link KubernetesClientException}, so that
 * the caller can decide by status code whether to retry. The client itself never retries.
 *
 * <p>Credentials are read once, so long-running callers create a new client after a failure.
 */
public final class KubeApiClient implements AutoCloseable {
  /** The longest time by which a watch request may outlast its timeout. */
  private static final Duration WATCH_GRACE_PERIOD = Duration.ofSeconds(30);

  public static final ObjectMapper JSON = new ObjectMapper();

  private static final Duration WATCH_TIMEOUT = Duration.ofMinutes(10);

  private final String description;
  private final KubernetesClient client;
  private final List<Watch> watches = new ArrayList<>();

  public KubeApiClient(KubeApiConnectionConfig access) throws IOException {
    this(access.config(), access.toString());
  }

  /** Creates a client whose error messages refer to the cluster by {@code description}. */
  public KubeApiClient(Config config, String description) {
    this.description = description;
    this.client = new KubernetesClientBuilder().withConfig(config).build();
  }

  /**
   * Lists the objects at a path and sets {@code apiVersion} and {@code kind} on each. Returns an
   * empty list if the cluster does not have that kind.
   */
  public List<ObjectNode> list(String path) throws IOException {
    var list = get(path);
    var items = new ArrayList<ObjectNode>();
    for (var item : list.path("items")) {
      var object = (ObjectNode) item;
      object.set("apiVersion", list.path("apiVersion"));
      object.put("kind", KubeObjects.kind(list).replaceFirst("List$", ""));
      object.withObject("metadata").remove("managedFields");
      items.add(object);
    }
    return items;
  }

  public List<ObjectNode> list(WatchedKubernetesKind kind, String query) throws IOException {
    return list(path(kind) + query);
  }

  /**
   * Passes all objects of a kind to the consumer, page by page, and returns the resource version of
   * the list.
   */
  public long list(
      WatchedKubernetesKind kind, long pageSize, Consumer<GenericKubernetesResource> consumer) {
    GenericKubernetesResourceList page;
    String next = null;
    do {
      page = objects(kind).list(options(kind).withLimit(pageSize).withContinue(next).build());
      page.getItems().forEach(consumer);
      next = page.getMetadata().getContinue();
    } while (next != null && !next.isEmpty());
    return version(page);
  }

  /** Returns the current resource version of a kind, by listing at most one object. */
  public long currentVersion(WatchedKubernetesKind kind) {
    return version(objects(kind).list(options(kind).withLimit(1L).build()));
  }

  /** Returns whether at least one object of a kind exists. */
  public boolean hasAny(WatchedKubernetesKind kind) {
    return !objects(kind).list(options(kind).withLimit(1L).build()).getItems().isEmpty();
  }

  /**
   * Watches a kind from a resource version until this client is closed or the watch ends. The
   * callbacks run on the client's threads.
   *
   * @param onEnd called when the server ends the watch or {@code onEvent} fails; later events may
   *     be missing, so the caller must list again
   */
  public void watch(
      WatchedKubernetesKind kind,
      long version,
      BiConsumer<Watcher.Action, GenericKubernetesResource> onEvent,
      Consumer<WatcherException> onEnd) {
    watches.add(openWatch(kind, version, WATCH_TIMEOUT, onEvent, onEnd));
  }

  /**
   * Watches like {@link #watch}, but continues with a new request whenever the server ends a
   * request at its timeout. The caller therefore has to list again only after a failure.
   *
   * @param timeout the duration of each request, in whole seconds. A connection that breaks without
   *     notification ends the watch at most 30 s after that time.
   */
  public void watchContinuously(
      WatchedKubernetesKind kind,
      long version,
      Duration timeout,
      BiConsumer<Watcher.Action, GenericKubernetesResource> onEvent,
      Consumer<WatcherException> onEnd) {
    watches.add(
        new ResumingWatch(
            (from, events, end) -> openWatch(kind, from, timeout, events, end),
            version,
            timeout,
            WATCH_GRACE_PERIOD,
            onEvent,
            onEnd));
  }

  private Watch openWatch(
      WatchedKubernetesKind kind,
      long version,
      Duration timeout,
      BiConsumer<Watcher.Action, GenericKubernetesResource> onEvent,
      Consumer<WatcherException> onEnd) {
    var watcher =
        new Watcher<GenericKubernetesResource>() {
          @Override
          public void eventReceived(Action action, GenericKubernetesResource object) {
            try {
              onEvent.accept(action, object);
            } catch (RuntimeException | StackOverflowError | OutOfMemoryError failed) {
              // End the watch, so that the caller lists again. The fabric8 client
              // would otherwise drop the event and continue.
              onClose(new WatcherException("failed to read a watch event", failed));
            }
          }

          @Override
          public void onClose(WatcherException cause) {
            onEnd.accept(cause);
          }
        };
    var options =
        options(kind)
            .withResourceVersion(Long.toString(version))
            .withAllowWatchBookmarks(true)
            .withTimeoutSeconds(timeout.toSeconds());
    return objects(kind).watch(options.build(), watcher);
  }

  /** Returns a handle for creating or patching the object. */
  public Resource<GenericKubernetesResource> resource(WatchedKubernetesKind kind, JsonNode object) {
    var json = client.getKubernetesSerialization();
    return objects(kind).resource(json.convertValue(object, GenericKubernetesResource.class));
  }

  /** Applies fields through the status subresource, as the given field manager. */
  public void applyStatus(
      WatchedKubernetesKind kind, String manager, ObjectMeta metadata, Map<String, Object> fields) {
    var object = new GenericKubernetesResource();
    object.setApiVersion(kind.apiVersion());
    object.setKind(kind.kindName());
    object.setMetadata(metadata);
    object.setAdditionalProperties(fields);
    var _ = objects(kind).resource(object).subresource("status").patch(applyAs(manager));
  }

  /** Returns the options for a server-side apply that takes over conflicting fields. */
  public static PatchContext applyAs(String manager) {
    return new PatchContext.Builder()
        .withPatchType(PatchType.SERVER_SIDE_APPLY)
        .withFieldManager(manager)
        .withForce(true)
        .build();
  }

  /** Returns the underlying fabric8 client, for requests that this class has no method for. */
  public KubernetesClient fabric8() {
    return client;
  }

  /** Returns the API path of the objects of a kind. */
  public static String path(WatchedKubernetesKind kind) {
    return (kind.apiVersion().contains("/") ? "/apis/" : "/api/")
        + kind.apiVersion()
        + (kind.namespace() == null ? "" : "/namespaces/" + kind.namespace())
        + "/"
        + kind.plural();
  }

  /**
   * Sends a request and returns the response, or Jackson's {@code MissingNode} if the object does
   * not exist. A PUT is rejected if the object has changed since it was read.
   */
  public JsonNode send(String method, String path, @Nullable JsonNode body) throws IOException {
    try {
      return JSON.readTree(client.raw(path, method, body == null ? null : body.toString()));
    } catch (KubernetesClientException failed) {
      if (failed.getCode() == HttpURLConnection.HTTP_NOT_FOUND && !method.equals("POST")) {
        return MissingNode.getInstance();
      }
      var message =
          "request to the API server of %s failed: %s"
              .formatted(
                  description,
                  KubeApiConnectionConfig.describe(
                      failed, "use an account that has this permission"));
      throw failed.getCode() > 0 ? new IOException(message, failed) : new ConnectException(message);
    }
  }

  /** Returns the object at a path, or a missing node if it does not exist. */
  public JsonNode get(String path) throws IOException {
    return send("GET", path, null);
  }

  /** Deletes the object at a path if it exists. */
  public void delete(String path) throws IOException {
    var _ = send("DELETE", path, null);
  }

  @Override
  public String toString() {
    return description;
  }

  @Override
  public void close() {
    // Close the watches explicitly, because closing the fabric8 client leaves their connections
    // open.
    watches.forEach(Watch::close);
    client.close();
  }

  /**
   * Returns the resource version of a list response, and throws if it has none. Such a response may
   * come from a proxy instead of the API server, and may be incomplete.
   */
  private static long version(GenericKubernetesResourceList page) {
    var version = page.getMetadata() == null ? null : page.getMetadata().getResourceVersion();
    if (version == null || version.isEmpty()) {
      throw new KubernetesClientException(
          "the API server's list response has no resourceVersion and may be incomplete");
    }
    return Long.parseLong(version);
  }

  private static ListOptionsBuilder options(WatchedKubernetesKind kind) {
    return new ListOptionsBuilder().withLabelSelector(kind.selector());
  }

  private AnyNamespaceOperation<
          GenericKubernetesResource,
          GenericKubernetesResourceList,
          Resource<GenericKubernetesResource>>
      objects(WatchedKubernetesKind kind) {
    var all =
        client.genericKubernetesResources(
            new ResourceDefinitionContext.Builder()
                .withGroup(ApiVersionUtil.trimGroupOrNull(kind.apiVersion()))
                .withVersion(ApiVersionUtil.trimVersion(kind.apiVersion()))
                .withKind(kind.kindName())
                .withPlural(kind.plural())
                .withNamespaced(kind.isNamespaced())
                .build());
    return kind.namespace() == null ? all.inAnyNamespace() : all.inNamespace(kind.namespace());
  }
}
