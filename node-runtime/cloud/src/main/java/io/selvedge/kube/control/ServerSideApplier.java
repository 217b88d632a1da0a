// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.control;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.intent.WatchedKubernetesKind;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes objects with server-side apply, which preserves the fields of other managers. That adopts
 * an existing object, so imports, whose names users may have taken, must not be written this way.
 *
 * <p>The first request opens the connection, and so does the first request after {@link #close}.
 * Credentials are read again each time, because they are rotated. Not thread-safe.
 */
public final class ServerSideApplier implements AutoCloseable {
  private final KubeApiConnectionConfig access;
  private @Nullable KubeApiClient client;

  /** Sends the requests for one item of a batch. */
  public interface Writer<T> {
    void write(T item) throws IOException, InterruptedException;
  }

  public ServerSideApplier(KubeApiConnectionConfig access) {
    this.access = access;
  }

  /**
   * Writes a batch while this node is the leader. A rejected object does not block the others; the
   * last rejection is thrown at the end.
   */
  public static <T> void writeAll(List<T> batch, BooleanSupplier isLeader, Writer<T> writer)
      throws IOException, InterruptedException {
    KubernetesClientException rejected = null;
    for (var item : batch) {
      if (!isLeader.getAsBoolean()) {
        return;
      }
      try {
        writer.write(item);
      } catch (KubernetesClientException failed) {
        if (!KubeApiConnectionConfig.isObjectError(failed)) {
          throw failed;
        }
        rejected = failed;
      }
    }
    if (rejected != null) {
      throw rejected;
    }
  }

  public KubeApiClient client() throws IOException {
    if (client == null) {
      client = new KubeApiClient(access);
    }
    return client;
  }

  /**
   * Applies the status of an object.
   *
   * @param id the object's name, as {@code namespace/name} for namespaced kinds
   * @param uid the UID that the object must have, or null for any
   */
  public void applyStatus(
      WatchedKubernetesKind kind,
      String manager,
      String id,
      @Nullable String uid,
      Map<String, Object> status)
      throws IOException {
    int slash = id.indexOf('/');
    var metadata =
        new ObjectMetaBuilder()
            .withNamespace(slash < 0 ? null : id.substring(0, slash))
            .withName(id.substring(slash + 1))
            .withUid(uid);
    client().applyStatus(kind, manager, metadata.build(), Map.of("status", status));
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
      client = null;
    }
  }
}
