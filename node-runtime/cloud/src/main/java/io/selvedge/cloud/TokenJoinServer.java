// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.ClusterSetTokenManager;
import io.selvedge.enrollment.JoinHttpsServer;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.PendingInvitationCache;
import io.selvedge.enrollment.ServiceAccountJoinSettings;
import io.selvedge.enrollment.ServiceAccountJoinValidator;
import io.selvedge.kube.token.TokenReviews;
import io.selvedge.model.Intent;
import io.selvedge.model.Problem;
import io.selvedge.node.EmbeddedAuthority;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the join port: permanently if hosts can join with Kubernetes tokens, and otherwise while
 * an invitation or a cluster token is pending. Runs until interrupted, and retries if the port is
 * in use.
 *
 * @param settings null if hosts cannot join with Kubernetes tokens
 */
record TokenJoinServer(
    @Nullable ServiceAccountJoinSettings settings,
    NodeEnrollmentAdmin enrollment,
    NodeSettings node,
    EmbeddedAuthority.AuthorityDependencies host,
    Supplier<@Nullable Intent> intent)
    implements Runnable {
  private static final String FAULT_KEY = "tokens";
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  @Override
  public void run() {
    try (var reviews =
        settings == null ? null : new TokenReviews(settings, host.identity().subject().cluster())) {
      var invitations = new PendingInvitationCache(enrollment.authority().invitations());
      while (true) {
        serve(
            invitations,
            reviews == null
                ? ServiceAccountJoinValidator.NONE
                : new ServiceAccountJoinValidator(reviews, reviews, intent));
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Serves join requests for as long as the port is needed. */
  private void serve(PendingInvitationCache invitations, ServiceAccountJoinValidator admission)
      throws InterruptedException {
    try (var listener = isNeeded(invitations) ? listen(admission) : null) {
      host.problems().clear(FAULT_KEY);
      while (listener != null && isNeeded(invitations)) {
        Thread.sleep(settings == null ? POLL_INTERVAL.toMillis() : Long.MAX_VALUE);
      }
    } catch (IOException failed) {
      host.problems()
          .set(FAULT_KEY, Problem.error("nodes and clusters cannot join: " + failed.getMessage()));
    }
  }

  private boolean isNeeded(PendingInvitationCache invitations) throws IOException {
    return settings != null
        || invitations.isAnyPending(Instant.now())
        || new ClusterSetTokenManager(enrollment.authority()).isAnyPending(Instant.now());
  }

  private @Nullable JoinHttpsServer listen(ServiceAccountJoinValidator admission)
      throws IOException {
    return JoinHttpsServer.open(
        new InetSocketAddress(port(node)), enrollment, admission, InstantSource.system());
  }

  static int port(NodeSettings node) {
    return NodeSettings.port(node.all(), "authority.tokens.port");
  }

  static NodeEnrollmentAdmin enrollment(
      ServiceAccountJoinSettings settings, EmbeddedAuthority.AuthorityDependencies host) {
    return enrollment(settings.authority(), settings.authority().path(), host);
  }

  static NodeEnrollmentAdmin enrollment(
      AuthorityDirectory authority, Path manifests, EmbeddedAuthority.AuthorityDependencies host) {
    return new NodeEnrollmentAdmin(
        authority, manifests, new InProcessNodeGrantWaiter(host.records(), host.identity().root()));
  }
}
