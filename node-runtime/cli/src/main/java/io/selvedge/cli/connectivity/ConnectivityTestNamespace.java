// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.support.CommandException;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The temporary namespace that contains all objects of one connectivity test in one cluster.
 *
 * <p>A running test renews a heartbeat annotation, so that other tests can distinguish its
 * namespace from that of a killed test. Heartbeats use the API server's clock, because the clocks
 * of workstations may differ. Only {@link #delete} may be called from another thread.
 */
final class ConnectivityTestNamespace {
  static final String LABEL = "selvedge.io/connectivity-test";
  static final String HEARTBEAT = "selvedge.io/heartbeat";

  private static final String PREFIX = "selvedge-test-";
  private static final String NAMESPACES = "/api/v1/namespaces";
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(5);
  private static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration DELETION_TIMEOUT = Duration.ofSeconds(30);

  private final KubeApiClient client;
  private final LongSupplier nanoClock;
  private final Consumer<String> progress;
  private final String name = PREFIX + UUID.randomUUID().toString().substring(0, 8);
  private Instant createdAt = Instant.EPOCH;
  private long createdAtNanos;
  private Instant lastHeartbeat = Instant.EPOCH;
  private boolean requested;
  private boolean deleted;

  ConnectivityTestNamespace(
      KubeApiClient client, LongSupplier nanoClock, Consumer<String> progress) {
    this.client = client;
    this.nanoClock = nanoClock;
    this.progress = progress;
  }

  String name() {
    return name;
  }

  /** Creates the namespace with a service account, and copies the image pull Secrets into it. */
  void open(List<String> pullSecrets) throws IOException {
    createNamespace();
    deleteAbandoned();
    create(
        "serviceaccounts",
        KubeObjects.create("v1", "ServiceAccount", ConnectivityTestManifests.ACCOUNT));
    for (var secret : pullSecrets) {
      try {
        var original =
            client.get("%s/%s/secrets/%s".formatted(NAMESPACES, AgentPodClient.NAMESPACE, secret));
        if (original.isMissingNode()) {
          throw new IOException("the Secret does not exist");
        }
        var copy = KubeObjects.create("v1", "Secret", secret);
        copy.set("type", original.path("type"));
        copy.set("data", original.path("data"));
        create("secrets", copy);
      } catch (IOException failed) {
        progress.accept(
            "! failed to copy the image pull Secret %s, so the nodes must already have the image: %s"
                .formatted(secret, failed.getMessage()));
      }
    }
  }

  private synchronized void createNamespace() throws IOException {
    if (deleted) {
      throw new IOException("interrupted");
    }
    var namespace = KubeObjects.create("v1", "Namespace", name);
    namespace
        .withObject("/metadata/labels")
        .put(LABEL, "true")
        .put("pod-security.kubernetes.io/enforce", "restricted");
    requested = true; // A request whose response is lost may still create the namespace.
    var created = client.send("POST", NAMESPACES, namespace);
    createdAt = Instant.parse(created.at("/metadata/creationTimestamp").asText());
    createdAtNanos = nanoClock.getAsLong();
    lastHeartbeat = createdAt;
  }

  /** Creates an object in this namespace, and returns it as the API server stored it. */
  JsonNode create(String plural, ObjectNode object) throws IOException {
    renewHeartbeat();
    var version = object.path("apiVersion").asText();
    var root = version.contains("/") ? "/apis/" : "/api/";
    return client.send(
        "POST", "%s%s/namespaces/%s/%s".formatted(root, version, name, plural), object);
  }

  /** Returns the pods of this namespace by name. */
  Map<String, JsonNode> pods() throws IOException {
    renewHeartbeat();
    var pods = new HashMap<String, JsonNode>();
    client.list(path(name) + "/pods").forEach(pod -> pods.put(KubeObjects.name(pod), pod));
    return pods;
  }

  private void renewHeartbeat() throws IOException {
    var now = serverTime();
    if (now.isBefore(lastHeartbeat.plus(HEARTBEAT_INTERVAL))) {
      return;
    }
    if (!(client.get(path(name)) instanceof ObjectNode namespace)
        || KubeObjects.isTerminating(namespace)) {
      throw CommandException.failed("the namespace %s was deleted during the test".formatted(name));
    }
    namespace.withObject("/metadata/annotations").put(HEARTBEAT, now.toString());
    lastHeartbeat = now;
    try {
      var _ = client.send("PUT", path(name), namespace);
    } catch (IOException failed) {
      progress.accept("! failed to mark %s as in use: %s".formatted(name, failed.getMessage()));
    }
  }

  /** Deletes the namespaces of tests that no longer renew their heartbeat. */
  void deleteAbandoned() {
    try {
      for (var other : client.list(NAMESPACES + "?labelSelector=" + LABEL + "%3Dtrue")) {
        var otherName = KubeObjects.name(other);
        if (otherName.startsWith(PREFIX)
            && !otherName.equals(name)
            && heartbeat(other).plus(HEARTBEAT_TIMEOUT).isBefore(serverTime())) {
          if (!KubeObjects.isTerminating(other)) {
            progress.accept("deleting the namespace %s of an aborted test".formatted(otherName));
          }
          remove(otherName);
        }
      }
    } catch (IOException failed) {
      progress.accept("! failed to delete the namespaces of aborted tests: " + failed.getMessage());
    }
  }

  /** Requests the deletion of the namespace, and returns false if the request failed. */
  synchronized boolean delete() {
    deleted = true;
    try {
      if (requested) {
        remove(name);
        requested = false;
      }
      return true;
    } catch (IOException failed) {
      // Without a successful creation, the usual cause is the same missing permission.
      if (!createdAt.equals(Instant.EPOCH)) {
        progress.accept(
            "! failed to clean up (%s); run: kubectl delete namespace %s"
                .formatted(failed.getMessage(), name));
      }
      return false;
    }
  }

  /**
   * Waits until Kubernetes has removed the namespace. After the timeout, it forces the deletion of
   * the remaining pods.
   */
  void awaitDeletion() {
    long deadline = nanoClock.getAsLong() + DELETION_TIMEOUT.toNanos();
    try {
      while (!client.get(path(name)).isMissingNode()) {
        if (nanoClock.getAsLong() - deadline > 0) {
          for (var pod : client.list(path(name) + "/pods")) {
            forceDelete(name, pod);
          }
          progress.accept("! Kubernetes is still removing the namespace " + name);
          return;
        }
        LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
      }
    } catch (IOException failed) {
      progress.accept(
          "! failed to confirm the deletion of %s: %s".formatted(name, failed.getMessage()));
    }
  }

  /**
   * Deletes a namespace and its pods gracefully, so that each kubelet stops its pods before their
   * objects disappear. Only the pods of nodes that are not Ready are deleted by force, because they
   * would keep the namespace until the node returns.
   */
  private void remove(String namespace) throws IOException {
    if (!KubeObjects.isTerminating(client.get(path(namespace)))) {
      client.delete(path(namespace));
    }
    try {
      client.delete(path(namespace) + "/pods");
      for (var pod : client.list(path(namespace) + "/pods")) {
        var node = pod.at("/spec/nodeName").asText();
        if (client.list("/api/v1/nodes?fieldSelector=metadata.name%3D" + node).stream()
            .noneMatch(each -> KubeObjects.isTrue(each, "Ready"))) {
          forceDelete(namespace, pod);
        }
      }
    } catch (IOException failed) {
      progress.accept("! Kubernetes will delete the test pods later: " + failed.getMessage());
    }
  }

  private void forceDelete(String namespace, JsonNode pod) throws IOException {
    var path = "%s/pods/%s".formatted(path(namespace), KubeObjects.name(pod));
    client.delete(path + "?gracePeriodSeconds=0");
  }

  private static Instant heartbeat(JsonNode namespace) {
    try {
      return Instant.parse(KubeObjects.annotation(namespace, HEARTBEAT));
    } catch (DateTimeParseException absent) {
      return Instant.parse(namespace.at("/metadata/creationTimestamp").asText());
    }
  }

  private Instant serverTime() {
    return createdAt.plusNanos(nanoClock.getAsLong() - createdAtNanos);
  }

  private static String path(String namespace) {
    return NAMESPACES + "/" + namespace;
  }
}
