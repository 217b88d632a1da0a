// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.authority.CloudAuthority;
import io.selvedge.enrollment.ClusterSetInventory;
import io.selvedge.enrollment.ClusterSetInventoryEntry;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.kube.control.ControlLoop;
import io.selvedge.kube.control.ControlLoopClock;
import io.selvedge.kube.operator.ClusterSetTokenClient;
import io.selvedge.kube.status.MemberClusterConditions;
import io.selvedge.model.Backoff;
import io.selvedge.model.Intent;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.EmbeddedAuthority;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes tokens to the Cluster objects in Kubernetes, and passes the state of each cluster to the
 * status writer.
 */
record ClusterObjectUpdateLoop(
    NodeEnrollmentAdmin enrollment,
    CloudAuthority authority,
    EmbeddedAuthority.AuthorityDependencies host,
    ClusterSetTokenClient kubernetes,
    int port,
    ClusterSetTokenReconciler tokens)
    implements ControlLoop.Task {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  ControlLoop loop() {
    return ControlLoop.periodic(
        this,
        ControlLoopClock.SYSTEM,
        Backoff.between(Duration.ofSeconds(4), Duration.ofSeconds(30)));
  }

  @Override
  public boolean isLeader() {
    return authority.isStatusWriter();
  }

  @Override
  public Duration reconcile(boolean notified) throws IOException {
    var intent = authority.intent();
    if (intent == null) {
      return POLL_INTERVAL;
    }
    var clusters = ClusterSetInventory.read(enrollment, intent, host.view().get(), Instant.now());
    var error = "";
    try {
      var observed = kubernetes.objects().tokens();
      if (tokens.hasWork(observed)) {
        for (var change :
            tokens.reconcile(observed, clusters, server(intent), Instant.now()).entrySet()) {
          kubernetes.writeToken(change.getKey(), change.getValue());
        }
      }
    } catch (IOException | RuntimeException failed) {
      error = TextFormatting.message(failed);
      throw failed;
    } finally {
      if (!clusters.isEmpty()) {
        authority.updateClusterSet(
            status(clusters.values(), kubernetes.objects().secretName(), error));
      }
    }
    return POLL_INTERVAL;
  }

  @Override
  public void reportFailure(@Nullable Throwable failure) {
    host.problems()
        .set(
            "cluster-objects",
            failure == null
                ? null
                : Problem.warning("failed to update the Cluster objects: " + failure.getMessage()));
  }

  @Override
  public void disconnect() {
    kubernetes.close();
  }

  private JoinServerInfo server(Intent intent) throws IOException {
    var own = host.identity().grant();
    var addresses =
        InvitationIssuer.addresses(
            InvitationIssuer.hosts(own.name(), intent, enrollment.authority()), intent, port);
    if (addresses.isEmpty()) {
      throw new IOException(
          "node %s has no public address; run 'selvedge cluster invite NAME --address HOST'"
              .formatted(own.name()));
    }
    return new InvitationIssuer(enrollment, addresses).endpoint();
  }

  /**
   * Returns the conditions of the Cluster objects and of the Fabric.
   *
   * @param secret the name of the Secret with this cluster's token, or empty
   * @param tokenError the reason why tokens cannot be written, or empty
   */
  static MemberClusterConditions status(
      Collection<ClusterSetInventoryEntry> clusters, String secret, String tokenError) {
    var joined = new TreeMap<String, MemberClusterConditions.Condition>();
    var ready = new TreeMap<String, MemberClusterConditions.Condition>();
    var hostNote = TextFormatting.join("", clusters, ClusterSetInventoryEntry::unreachableHostNote);
    for (var cluster : clusters) {
      if (!cluster.isSelf()) {
        var condition = joined(cluster, tokenError, cluster.addressNote());
        joined.put(cluster.name(), condition);
        ready.put(cluster.name(), condition.isTrue() ? ready(cluster) : condition);
      } else if (cluster.stage() != Stage.STANDALONE) {
        if (!cluster.isHost()) {
          joined.put(cluster.name(), joined(cluster, "", hostNote));
        } else if (!cluster.problem().isEmpty()) {
          joined.put(
              cluster.name(),
              new MemberClusterConditions.Condition(false, "JoinFailed", cluster.problem()));
        }
      } else if (!secret.isEmpty()) {
        joined.put(
            cluster.name(),
            new MemberClusterConditions.Condition(
                false,
                "Pending",
                "waiting to join with the key 'token' of the Secret selvedge/" + secret));
      }
    }
    return new MemberClusterConditions(joined, ready);
  }

  /** Returns the Joined condition. A note is appended to the message of a joined cluster. */
  private static MemberClusterConditions.Condition joined(
      ClusterSetInventoryEntry cluster, String tokenError, String note) {
    var problem = cluster.problem();
    var waiting =
        tokenError.isEmpty()
            ? "the cluster has not joined; install it with cluster.role=member and with spec.token"
                + " as cluster.initToken"
            : "failed to write spec.token: " + tokenError;
    return switch (cluster.stage()) {
      case JOINED ->
          new MemberClusterConditions.Condition(
              true,
              "Joined",
              "the cluster is in the cluster set"
                  + (problem.isEmpty() ? "" : ", but another join failed: " + problem)
                  + (note.isEmpty() ? "" : "; " + note));
      case STANDALONE, DECLARED, INVITED ->
          problem.isEmpty()
              ? new MemberClusterConditions.Condition(false, "AwaitingJoin", waiting)
              : new MemberClusterConditions.Condition(false, "NotHost", problem);
      case FAILED -> new MemberClusterConditions.Condition(false, "JoinFailed", problem);
      case PENDING ->
          new MemberClusterConditions.Condition(
              false,
              "Pending",
              problem.isEmpty() ? "the membership is not published yet" : problem);
      case LEFT ->
          new MemberClusterConditions.Condition(
              false, "Left", problem.isEmpty() ? waiting : problem);
      case REMOVED ->
          new MemberClusterConditions.Condition(
              false, "Removed", problem.isEmpty() ? waiting : problem);
    };
  }

  private static MemberClusterConditions.Condition ready(ClusterSetInventoryEntry cluster) {
    return switch (cluster.route()) {
      case null ->
          new MemberClusterConditions.Condition(
              false, "NoTunnels", "no tunnel is needed: the clusters share no Community");
      case DIRECT ->
          new MemberClusterConditions.Condition(
              true, "TunnelsHealthy", "a tunnel to the cluster is healthy");
      case RELAYED ->
          new MemberClusterConditions.Condition(
              true, "Relayed", "the host relays the traffic to the cluster");
      case DOWN ->
          new MemberClusterConditions.Condition(
              false,
              "TunnelsDown",
              "no connector reaches the cluster: check that it is running, that it has not left the"
                  + " cluster set, and that the UDP ports of the connectors are reachable");
    };
  }
}
