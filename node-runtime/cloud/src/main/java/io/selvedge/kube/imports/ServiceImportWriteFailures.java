// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.model.Backoff;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Tracks the objects whose last write the API server has rejected. Times are milliseconds on a
 * monotonic clock. Not thread-safe.
 */
final class ServiceImportWriteFailures {
  /** The fix for a request that the API server forbids. */
  static final String PERMISSION_HINT =
      "global services need this permission for their ClusterIPs and for the DNS of cloud pods: set"
          + " the Helm value globalServices.writeObjects to true, or without Helm apply the"
          + " directory rbac of the chart";

  private static final Backoff RETRIES =
      Backoff.between(Duration.ofSeconds(1), Duration.ofSeconds(16));

  private final Map<ServiceImportObjectKey, Failure> failures = new TreeMap<>();

  private record Failure(
      String message, boolean forbidden, boolean foreign, Backoff backoff, long retryAt) {}

  /**
   * Records a rejected write.
   *
   * @param exists whether a managed object with that key exists
   */
  void add(
      ServiceImportObjectKey key, KubernetesClientException failed, boolean exists, long millis) {
    var before = failures.get(key);
    var backoff = before == null ? RETRIES : before.backoff().doubled();
    boolean foreign = failed.getCode() == HttpURLConnection.HTTP_CONFLICT && !exists;
    var message =
        foreign
            ? "%s exists but is not managed by Selvedge: delete it, so that Selvedge can create it"
                .formatted(key)
            : "failed to write %s: %s"
                .formatted(key, KubeApiConnectionConfig.describe(failed, PERMISSION_HINT));
    boolean forbidden = failed.getCode() == HttpURLConnection.HTTP_FORBIDDEN;
    long retryAt = millis + backoff.pause().toMillis();
    failures.put(key, new Failure(message, forbidden, foreign, backoff, retryAt));
  }

  void remove(ServiceImportObjectKey key) {
    failures.remove(key);
  }

  boolean contains(ServiceImportObjectKey key) {
    return failures.containsKey(key);
  }

  /** Returns whether an object that Selvedge does not manage has this key. */
  boolean isForeign(ServiceImportObjectKey key) {
    var failure = failures.get(key);
    return failure != null && failure.foreign();
  }

  /** Returns the objects whose write may be attempted again. */
  Stream<ServiceImportObjectKey> due(long millis) {
    return failures.entrySet().stream()
        .filter(each -> millis >= each.getValue().retryAt())
        .map(Map.Entry::getKey);
  }

  /**
   * Returns a message for each repeated failure. A first failure is usually a conflict with a
   * change that the watch is about to report.
   */
  Stream<String> messages(boolean includesForbidden) {
    return failures.values().stream()
        .filter(failure -> !failure.backoff().equals(RETRIES))
        .filter(failure -> includesForbidden || !failure.forbidden())
        .map(Failure::message);
  }

  /** Returns a message for each namespace of the objects whose namespace does not exist. */
  static List<String> missingNamespaces(NavigableSet<ServiceImportObjectKey> keys) {
    var messages = new ArrayList<String>();
    // Only the first key of each kind and namespace is visited, because each round calls this.
    for (var key = keys.isEmpty() ? null : keys.first();
        key != null;
        key = keys.ceiling(new ServiceImportObjectKey(key.kind(), key.namespace() + "\0", ""))) {
      messages.add(
          ("the global services of namespace %s have no objects and no ClusterIP, because"
                  + " that namespace does not exist in this cluster or is being"
                  + " deleted: run 'kubectl create namespace %1$s' to use them")
              .formatted(key.namespace()));
    }
    return messages;
  }
}
