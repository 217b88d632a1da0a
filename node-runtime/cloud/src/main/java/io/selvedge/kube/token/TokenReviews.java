// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.token;

import io.fabric8.kubernetes.api.model.authentication.TokenReviewBuilder;
import io.fabric8.kubernetes.api.model.authentication.TokenReviewStatus;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.enrollment.BoundServiceAccountToken;
import io.selvedge.enrollment.ServiceAccountJoinSettings;
import io.selvedge.failure.FailureReporter;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Validates the tokens of joining nodes with the Kubernetes TokenReview API. Requests are sent one
 * at a time, because unauthenticated clients can trigger them. Thread-safe.
 */
public final class TokenReviews
    implements BoundServiceAccountToken.TokenReviewer,
        BoundServiceAccountToken.NodeLookup,
        AutoCloseable {
  private final FailureReporter failure =
      new FailureReporter("token-reviews", "check that this node reaches the API server");
  private static final String AUTHORITY_USER = "system:serviceaccount:selvedge:cloud";
  private static final String EXTRA_PREFIX = "authentication.kubernetes.io/";

  /** The maximum time that a request waits for earlier requests to finish. */
  private static final Duration QUEUE_TIMEOUT = Duration.ofSeconds(30);

  private final ServiceAccountJoinSettings settings;
  private final String fabric;
  private final String audience;
  private final Semaphore permit = new Semaphore(1, true);
  private volatile @Nullable KubeApiClient client;

  public TokenReviews(ServiceAccountJoinSettings settings, String fabric) {
    this.settings = settings;
    this.fabric = fabric;
    this.audience = ServiceAccountJoinSettings.audience(fabric);
  }

  @Override
  public BoundServiceAccountToken of(String token) throws IOException {
    var review =
        new TokenReviewBuilder()
            .withNewSpec()
            .withToken(token)
            .withAudiences(audience)
            .endSpec()
            .build();
    var status = callExclusively(api -> api.tokenReviews().create(review)).getStatus();
    // Check the returned audience too, because an authenticator that does not support audiences
    // accepts the token regardless and returns no audience.
    if (!Objects.equals(status.getAuthenticated(), true)
        || !status.getAudiences().contains(audience)) {
      throw new JoinRejectedException(
          ("Kubernetes rejected the token (%s): use an unexpired token of"
                  + " this cluster with the audience %s")
              .formatted(
                  Objects.requireNonNullElse(status.getError(), "no reason given"), audience));
    }
    var user = status.getUser().getUsername();
    boolean isAuthority = user.equals(AUTHORITY_USER);
    if (!isAuthority && !user.equals("system:serviceaccount:" + settings.serviceAccount())) {
      throw new JoinRejectedException(
          "the token belongs to %s: use a token of the service account %s"
              .formatted(user, settings.serviceAccount()));
    }
    return new BoundServiceAccountToken(
        extra(status, "credential-id"),
        issuedAt(token),
        extra(status, "node-name"),
        extra(status, "node-uid"),
        isAuthority);
  }

  @Override
  public @Nullable String uidOf(BoundServiceAccountToken token) throws IOException {
    var node = token.node();
    var found =
        callExclusively(api -> Optional.ofNullable(api.nodes().withName(node).get())).orElse(null);
    if (found != null && token.isAuthority()) {
      requireAuthorityNode(node, found.getMetadata().getLabels());
    } else if (found != null
        && !isManagedConnector(found.getMetadata().getLabels())
        && Stream.of(NodeManifestParser.EDGE, NodeManifestParser.CLOUD_AGENT)
            .noneMatch(found.getMetadata().getLabels()::containsKey)) {
      throw new JoinRejectedException(
          ("%s cannot join with a token because it is neither an edge nor a cloud agent: label it"
                  + " %s or %s, or run 'selvedge invite %1$s'")
              .formatted(node, NodeManifestParser.EDGE, NodeManifestParser.CLOUD_AGENT));
    }
    return found == null ? null : found.getMetadata().getUid();
  }

  /** Rejects a Node unless the Fabric lists it as an authority node, and its labels agree. */
  private void requireAuthorityNode(String node, Map<String, String> labels) throws IOException {
    var path =
        KubeApiClient.path(IntentObjectKind.FABRIC) + "?fieldSelector=metadata.name%3D" + fabric;
    String listed = callExclusively(api -> api.raw(path, "GET", null));
    if (!KubeObjects.authorityNodes(KubeApiClient.JSON.readTree(listed).at("/items/0"))
        .contains(node)) {
      throw new JoinRejectedException(
          "the Fabric does not list %s as an authority node; add it to the Helm value cluster.moreAuthorityNodes"
              .formatted(node));
    }
    var connector = labels.get(IntentAssembler.CONNECTOR_LABEL);
    if (labels.containsKey(NodeManifestParser.EDGE)
        || (connector == null
            ? !labels.containsKey(NodeManifestParser.AUTHORITY)
            : connector.equals(NodeManifestParser.AS_AGENT))) {
      throw new IOException(
          "%s is not labeled as an authority node; run 'kubectl label --overwrite node %1$s %s= %s-'"
              .formatted(
                  node,
                  connector == null
                      ? NodeManifestParser.AUTHORITY
                      : IntentAssembler.CONNECTOR_LABEL,
                  NodeManifestParser.EDGE));
    }
  }

  /** Returns whether the labels belong to a connector that the operator runs as a pod. */
  private boolean isManagedConnector(Map<String, String> labels) {
    return settings.privateAddress() != null
        && NodeManifestParser.AS_AGENT.equals(labels.get(IntentAssembler.CONNECTOR_LABEL));
  }

  /**
   * Reads the issue time from a token that has already been authenticated. The TokenReview response
   * does not include it.
   */
  private static Instant issuedAt(String token) throws IOException {
    var claims = Base64.getUrlDecoder().decode(token.split("\\.", -1)[1]);
    return Instant.ofEpochSecond(KubeApiClient.JSON.readTree(claims).path("iat").asLong());
  }

  private static String extra(TokenReviewStatus status, String name) throws JoinRejectedException {
    var values = status.getUser().getExtra().getOrDefault(EXTRA_PREFIX + name, List.of());
    if (values.size() != 1) {
      throw new JoinRejectedException(
          ("the token has no %s: use a token that is bound to the Node or"
                  + " to a pod on it (requires Kubernetes 1.30 or later)")
              .formatted(name));
    }
    return values.getFirst();
  }

  private <T> T callExclusively(Function<KubernetesClient, T> request) throws IOException {
    try {
      if (!permit.tryAcquire(QUEUE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new IOException("timed out waiting for Kubernetes to review the token: retry later");
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("the cloud node is shutting down: retry later", interrupted);
    }
    try {
      var reply = request.apply(client());
      failure.clear();
      return reply;
    } catch (KubernetesClientException failed) {
      close(); // Reconnect on the next request, because the client's own token or the CA may
      // have been rotated.
      failure.occurred(
          "failed to verify the token of a joining node: "
              + KubeApiConnectionConfig.describe(failed),
          null);
      throw new IOException(
          "failed to verify the token with Kubernetes (see the cloud node's log): retry, or join"
              + " with an invitation from 'selvedge invite'",
          failed);
    } finally {
      permit.release();
    }
  }

  private KubernetesClient client() throws IOException {
    var open = client;
    if (open == null) {
      open = new KubeApiClient(settings.access());
      client = open;
    }
    return open.fabric8();
  }

  /** Closes the client. The next review opens a new connection. */
  @Override
  public void close() {
    var open = client;
    client = null;
    if (open != null) {
      open.close();
    }
  }
}
