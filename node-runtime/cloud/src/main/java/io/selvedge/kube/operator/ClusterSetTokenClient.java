// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.control.ServerSideApplier;
import io.selvedge.kube.model.ManagedResourceKind;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Writes the tokens of a host's Cluster objects, and reads a member's token from its Secret. A
 * fabric that has neither sends no requests. Thread-safe; the methods block.
 */
public final class ClusterSetTokenClient implements AutoCloseable {
  private static final Duration SECRET_POLL_INTERVAL = Duration.ofSeconds(10);

  private final ServerSideApplier api;
  private final ClusterSetTokenCache objects;

  private String memberToken = "";
  private @Nullable IOException secretError;
  private long nextPoll = System.nanoTime();

  public ClusterSetTokenClient(KubeApiConnectionConfig access, ClusterSetTokenCache objects) {
    api = new ServerSideApplier(access);
    this.objects = objects;
  }

  public ClusterSetTokenCache objects() {
    return objects;
  }

  /** Sets {@code spec.token} of a Cluster object, or removes the field if the token is empty. */
  public synchronized void writeToken(String cluster, String token) throws IOException {
    var object = KubeObjects.create(IntentObjectKind.CLUSTER, cluster);
    var patch = KubeApiClient.JSON.createObjectNode();
    patch.putObject("spec").put("token", token.isEmpty() ? null : token);
    try {
      var _ =
          api.client()
              .resource(IntentObjectKind.CLUSTER, object)
              .patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
    } catch (KubernetesClientException failed) {
      close();
      throw new IOException(
          KubeApiConnectionConfig.describe(failed, KubeApiConnectionConfig.RBAC_FIX), failed);
    }
  }

  /**
   * Returns the token from the Secret that the Fabric names, or an empty string if there is none.
   * The last token is returned while the API server is unavailable.
   */
  public synchronized String memberToken() throws IOException {
    var name = objects.secretName();
    if (name.isEmpty()) {
      return "";
    }
    if (System.nanoTime() - nextPoll >= 0) {
      nextPoll = System.nanoTime() + SECRET_POLL_INTERVAL.toNanos();
      try {
        // The Roles permit listing the Secret by name, but not getting it.
        var secrets =
            api.client()
                .list(
                    "/api/v1/namespaces/%s/secrets?fieldSelector=metadata.name%%3D%s"
                        .formatted(
                            ManagedResourceKind.NAMESPACE,
                            URLEncoder.encode(name, StandardCharsets.UTF_8)));
        var encoded = secrets.isEmpty() ? "" : secrets.getFirst().at("/data/token").asText();
        memberToken = new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
        secretError = null;
      } catch (IOException failed) {
        close();
        secretError =
            new IOException(
                "failed to read the Secret %s: %s".formatted(name, failed.getMessage()), failed);
      }
    }
    if (secretError != null && memberToken.isEmpty()) {
      throw secretError;
    }
    return memberToken;
  }

  /** Closes the connection. A later request opens a new connection with fresh credentials. */
  @Override
  public synchronized void close() {
    api.close();
  }
}
