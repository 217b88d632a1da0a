// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.Watcher;
import io.selvedge.imports.DerivedClusterIpService;
import io.selvedge.imports.ImportedGlobalService;
import io.selvedge.imports.PlannedServiceImport;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.WatchedKubernetesKind;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.model.Backoff;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the GlobalServices, ServiceImports, derived Services and EndpointSlices of a cluster.
 * It watches the managed objects and the namespaces, but only while there are objects to maintain.
 * Calls block. Not thread-safe.
 */
public final class KubeServiceImportWriter implements AutoCloseable {
  private static final long PAGE_SIZE = 250;

  /** The duration of a watch request, after which a broken connection is detected. */
  private static final Duration WATCH_TIMEOUT = Duration.ofMinutes(5);

  /** The interval for listing all objects again while a kind cannot be watched. */
  private static final Duration RESYNC_INTERVAL = Duration.ofMinutes(5);

  private static final Duration COREFILE_CHECK_INTERVAL = Duration.ofSeconds(30);
  private static final Duration CRD_CHECK_INTERVAL = Duration.ofSeconds(10);
  private static final Duration REPORT_ERRORS_AFTER = Duration.ofSeconds(4);

  private final KubeApiConnectionConfig access;
  private final ServiceImportReconciler reconciler = new ServiceImportReconciler();
  private Backoff backoff = Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(8));
  private @Nullable Session session;

  /** The time before which no list is needed as long as there are no objects to maintain. */
  private long idleUntil = Long.MIN_VALUE;

  private long resyncAt = Long.MAX_VALUE;
  private long retryAt = Long.MIN_VALUE;
  private long corefileCheckAt = Long.MIN_VALUE;
  private @Nullable String error;
  private @Nullable String corefileProblem;

  /** The version in which the current session watches ServiceImports, or null if it does not. */
  private @Nullable WatchedKubernetesKind serviceImports;

  private long importsCheckAt;
  private @Nullable String importsProblem;

  /** A connection with its watches, whose events wait in a queue for the writer's thread. */
  private record Session(KubeApiClient client, Queue<Runnable> events) {}

  /** Creates the writer without connecting to the API server. */
  public KubeServiceImportWriter(KubeApiConnectionConfig access) {
    this.access = access;
  }

  /** Sets the desired state of the global service {@code namespace/name}. Null deletes it. */
  public void update(String id, @Nullable ImportedGlobalService service) {
    reconciler.desire(id, service == null ? Map.of() : GlobalServiceObjects.of(service));
  }

  /** Sets the desired state of the ServiceImport {@code namespace/name}. Null deletes it. */
  public void updateImport(String id, @Nullable PlannedServiceImport service) {
    reconciler.desire(
        "import " + id, service == null ? Map.of() : ServiceImportObjects.of(service));
  }

  /**
   * Sets the Service that leads to the connectors' DNS servers. Null deletes only its endpoints.
   */
  public void updateDns(@Nullable DerivedClusterIpService service) {
    reconciler.desire("", service == null ? Map.of() : ImportedServiceKubeObjects.of(service));
  }

  /** Allows the deletion of objects from an earlier run, once the node has loaded its records. */
  public void markComplete() {
    reconciler.markComplete();
  }

  /**
   * Writes a batch of changes, and returns whether more changes are waiting. A failure is reported
   * in {@link #problems} and retried by a later call.
   *
   * @param millis the time of a monotonic clock
   */
  public boolean reconcile(long millis, Instant now) {
    if (millis < retryAt) {
      return false;
    }
    if (millis < idleUntil && reconciler.isEmpty()) {
      disconnect();
      error = null;
      return false;
    }
    try {
      var current = connect(millis);
      var client = current.client();
      if (!reconciler.desires(ServiceImportObjectKind.SERVICE_IMPORT)) {
        importsProblem = null;
      } else if (serviceImports == null && millis >= importsCheckAt) {
        watchImports(current, millis);
      }
      boolean more =
          reconciler.reconcile(
              (method, path, body) -> send(client, method, path, body), millis, now);
      backoff = backoff.reset();
      error = null;
      return more;
    } catch (IOException | KubernetesClientException failed) {
      disconnect();
      // A cluster without global services needs no permissions for them.
      if (!reconciler.hasGlobalServices()) {
        error = null;
      } else if (backoff.pause().compareTo(REPORT_ERRORS_AFTER) >= 0) {
        error =
            "failed to update the objects of global services on the API server of %s: %s"
                .formatted(
                    access,
                    KubeApiConnectionConfig.describe(
                        failed, ServiceImportWriteFailures.PERMISSION_HINT));
      }
      idleUntil = millis + RESYNC_INTERVAL.toMillis();
      retryAt = millis + backoff.pause().toMillis();
      backoff = backoff.doubled();
      return false;
    }
  }

  /**
   * Checks periodically that the cluster's CoreDNS forwards to the DNS Service. A cluster with
   * another DNS server, or with a Corefile that imports other files, is assumed to be configured.
   *
   * @param needed whether other clusters export global services to this cluster
   */
  public void checkCorefile(boolean needed, long millis) {
    var address = reconciler.dnsAddress();
    var zones = new ArrayList<String>();
    if (reconciler.desires(ServiceImportObjectKind.SERVICE_IMPORT)) {
      zones.add("clusterset.local");
    }
    if (needed) {
      zones.add("svc.global");
    }
    if (zones.isEmpty() || address.isEmpty()) {
      corefileProblem = null;
    } else if (session != null && millis >= corefileCheckAt) {
      corefileCheckAt = millis + COREFILE_CHECK_INTERVAL.toMillis();
      try {
        var corefile =
            session
                .client()
                .get("/api/v1/namespaces/kube-system/configmaps/coredns")
                .at("/data/Corefile")
                .asText();
        corefileProblem = corefileProblem(corefile, address, zones);
      } catch (IOException unreadable) {
        corefileProblem = null;
      }
    }
  }

  static @Nullable String corefileProblem(String corefile, String address, List<String> zones) {
    var words = List.of(corefile.replaceAll("#.*", "").split("[\\s,{]+", -1));
    if (corefile.isEmpty() || words.contains("import")) {
      return null;
    }
    boolean forwards =
        words.stream()
            .anyMatch(word ->
                word.equals(address)
                    || word.equals(address + ":53")
                    || word.equals("[" + address + "]:53")
                    || word.endsWith(":1053"));
    var missing =
        zones.stream()
            .filter(zone -> !forwards || words.stream().noneMatch(namesZone(zone)))
            .toList();
    return missing.isEmpty()
        ? null
        : ("cloud pods cannot resolve exported Services, because CoreDNS does not forward"
                + " %s to %s: run 'kubectl -n kube-system edit configmap coredns' and add"
                + " the server block from docs/concepts/dns.md")
            .formatted(String.join(" and ", missing), address);
  }

  /** Matches the address of a server block that contains the Service names of a zone. */
  private static Predicate<String> namesZone(String zone) {
    return Pattern.compile(
            "(dns://)?(svc\\.)?%s\\.?(:\\d+)?".formatted(Pattern.quote(zone.replace("svc.", ""))))
        .asMatchPredicate();
  }

  /** Returns the current problems, each with its fix. */
  public SortedSet<String> problems() {
    var problems = reconciler.problems();
    Stream.of(error, corefileProblem, importsProblem)
        .filter(Objects::nonNull)
        .forEach(problem -> problems.add(problem));
    return problems;
  }

  /** Applies the queued watch events, and starts a new session if the current one has ended. */
  private Session connect(long millis) throws IOException {
    while (session != null && !session.events().isEmpty()) {
      session.events().remove().run();
    }
    if (session != null && millis < resyncAt) {
      return session;
    }
    disconnect();
    var next = new Session(new KubeApiClient(access), new ConcurrentLinkedQueue<>());
    session = next;
    resyncAt = Long.MAX_VALUE;
    reconciler.reset();
    serviceImports = null;
    for (var kind :
        List.of(
            ServiceImportObjectKind.SERVICE,
            ServiceImportObjectKind.SLICE,
            ServiceImportObjectKind.GLOBAL_SERVICE)) {
      try {
        listAndWatch(next, kind, (object, deleted) -> reconciler.observe(kind, object, deleted));
      } catch (KubernetesClientException failed) {
        // Derived Services also work without the GlobalService CRD.
        if (kind != ServiceImportObjectKind.GLOBAL_SERVICE
            || failed.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
          throw failed;
        }
        resyncAt = millis + RESYNC_INTERVAL.toMillis();
      }
    }
    watchImports(next, millis);
    listAndWatch(
        next,
        IntentObjectKind.NAMESPACE,
        (object, deleted) ->
            reconciler.observeNamespace(
                KubeObjects.name(object), !deleted && !KubeObjects.isTerminating(object)));
    idleUntil = Long.MAX_VALUE;
    return next;
  }

  /**
   * Watches the ServiceImports in the version that their CRD serves, if any exist or are desired.
   * All other objects also work without that CRD and without the permission.
   */
  private void watchImports(Session current, long millis) {
    var kind = ServiceImportObjectKind.SERVICE_IMPORT;
    var earlier = kind.inVersion(Objects.requireNonNull(kind.earlierApiVersion()));
    importsCheckAt = millis + CRD_CHECK_INTERVAL.toMillis();
    for (var version : List.of(kind, earlier)) {
      try {
        if (!reconciler.desires(kind) && !current.client().hasAny(version)) {
          importsCheckAt = millis;
          return;
        }
        listAndWatch(
            current, version, (object, deleted) -> reconciler.observe(kind, object, deleted));
        serviceImports = version;
        importsProblem = null;
        reconciler.setWatchesImports(true);
        return;
      } catch (KubernetesClientException failed) {
        if (!KubeApiConnectionConfig.isObjectError(failed)) {
          throw failed;
        }
        importsProblem =
            "failed to write ServiceImports: "
                + (failed.getCode() == HttpURLConnection.HTTP_NOT_FOUND
                    ? "their CRD is not installed: run 'selvedge upgrade', or apply the directory"
                        + " mcs of the Helm chart"
                    : KubeApiConnectionConfig.describe(
                        failed, ServiceImportWriteFailures.PERMISSION_HINT));
      }
    }
    if (!reconciler.desires(kind)) {
      importsProblem = null;
      importsCheckAt = millis;
    }
  }

  private void listAndWatch(
      Session current, WatchedKubernetesKind kind, BiConsumer<ObjectNode, Boolean> observer) {
    var client = current.client();
    long version =
        client.list(kind, PAGE_SIZE, object -> observer.accept(json(client, kind, object), false));
    client.watchContinuously(
        kind,
        version,
        WATCH_TIMEOUT,
        (action, object) -> {
          if (action != Watcher.Action.BOOKMARK && action != Watcher.Action.ERROR) {
            var json = json(client, kind, object);
            current.events().add(() -> observer.accept(json, action == Watcher.Action.DELETED));
          }
        },
        _ ->
            current
                .events()
                .add(() -> {
                  throw new KubernetesClientException(
                      "the watch of %s has ended".formatted(kind.plural()));
                }));
  }

  private static ObjectNode json(
      KubeApiClient client, WatchedKubernetesKind kind, GenericKubernetesResource object) {
    return client
        .fabric8()
        .getKubernetesSerialization()
        .convertValue(object, ObjectNode.class)
        .put("apiVersion", kind.apiVersion())
        .put("kind", kind.kindName());
  }

  private ObjectNode send(KubeApiClient client, String method, String path, JsonNode body) {
    var preferred = "/apis/" + ServiceImportObjectKind.SERVICE_IMPORT.apiVersion();
    if (serviceImports != null && path.startsWith(preferred)) {
      // Both versions have the same fields, and the CRD may serve only the earlier version.
      path = "/apis/" + serviceImports.apiVersion() + path.substring(preferred.length());
      if (body instanceof ObjectNode object && object.has("apiVersion")) {
        object.put("apiVersion", serviceImports.apiVersion());
      }
    }
    var response = client.fabric8().raw(path, method, body.toString());
    return client.fabric8().getKubernetesSerialization().unmarshal(response, ObjectNode.class);
  }

  private void disconnect() {
    if (session != null) {
      session.client().close();
      session = null;
    }
  }

  /** Closes the connection. A later call to {@link #reconcile} opens a new connection. */
  @Override
  public void close() {
    disconnect();
    idleUntil = Long.MIN_VALUE;
  }
}
