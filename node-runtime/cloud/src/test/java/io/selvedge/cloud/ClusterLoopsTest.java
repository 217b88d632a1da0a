// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.enrollment.ClusterSetTokenManager;
import io.selvedge.enrollment.LoopbackCluster;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.kube.status.MemberClusterConditions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the automatic join of a member, and the tokens and conditions of the Cluster objects. */
class ClusterLoopsTest {
  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
  private final AtomicReference<String> secret = new AtomicReference<>("");
  private final Map<String, String> objects = new TreeMap<>();

  private LoopbackCluster host;
  private LoopbackCluster member;
  private ClusterSetTokenReconciler tokens;
  private ClusterSetJoinLoop loop;

  @BeforeEach
  void createClusters(@TempDir Path temp) throws IOException {
    host = new LoopbackCluster(temp.resolve("host"), "beijing", "10.244.0.0/16", now::get);
    member = new LoopbackCluster(temp.resolve("member"), "shanghai", "10.245.0.0/16", now::get);
    tokens = new ClusterSetTokenReconciler(host.invitations());
    loop = new ClusterSetJoinLoop(member.join(), secret::get);
  }

  @AfterEach
  void stopListeners() throws IOException {
    host.close();
    member.close();
  }

  @Test
  void retriesWithBackoffAndJoinsAgainOnlyWithNewToken() throws IOException {
    assertThat(step()).isEqualTo("Pending");
    secret.set("eyJhbGciOi");
    assertThat(step()).isEqualTo("JoinFailed");
    assertThat(member.join().failure()).contains("incomplete or invalid");

    secret.set(host.invite("shanghai").text() + "\n");
    host.declare("shanghai", "10.9.0.0/16");
    assertThat(step()).isEqualTo("JoinFailed");
    assertThat(member.join().failure()).contains("outside spec.cidrs");
    assertThat(joinedReason(host)).isEqualTo("JoinFailed");
    host.declare("shanghai", "");
    assertThat(step()).as("before the retry is due").isEqualTo("JoinFailed");
    now.set(now.get().plusSeconds(2));
    assertThat(step()).isEqualTo("Joined");
    assertThat(ClusterObjectUpdateLoop.status(host.inventory().values(), "", "").healthy().values())
        .map(MemberClusterConditions.Condition::reason)
        .containsExactly("TunnelsDown");

    member.join().leave();
    loop = new ClusterSetJoinLoop(member.join(), secret::get);
    assertThat(step()).isEqualTo("Left");
    secret.set(host.invite("shanghai").text());
    assertThat(step()).isEqualTo("Joined");
  }

  @Test
  void advisesMemberThatMissedItsRemovalAndLetsItJoinWithoutLeaving() throws IOException {
    secret.set(host.invite("shanghai").text());
    assertThat(step()).isEqualTo("Joined");
    host.invitations().remove("shanghai");
    assertThat(joinedReason(host)).isEqualTo("Removed");

    var status = ClusterObjectUpdateLoop.status(member.inventory().values(), "cluster-token", "");
    assertThat(Objects.requireNonNull(status.joined().get("shanghai")).message())
        .contains("no connector reaches the host", "join again with a new token");
    assertThat(member.entry("shanghai").unreachableHostNote()).isEmpty();

    secret.set(host.invite("shanghai").text());
    assertThat(step()).isEqualTo("Joined");
    assertThat(member.join().failure()).isEmpty();
    assertThat(joinedReason(host)).isEqualTo("Joined");
    assertThat(host.state().generation("shanghai")).isEqualTo(2);
    assertThat(host.entry("shanghai").unreachableHostNote()).isEmpty();
  }

  @Test
  void writesRenewsAndRemovesTheTokenOfAClusterObject() throws IOException {
    host.declare("shanghai", "");
    objects.putAll(Map.of("shanghai", "a FabEdge token", "beijing", "another FabEdge token"));
    var first = reconcile();
    assertThat(objects).containsEntry("beijing", "another FabEdge token");
    assertThat(ClusterSetToken.parse(first).cluster()).isEqualTo("shanghai");
    assertThat(joinedReason(host)).isEqualTo("AwaitingJoin");
    tokens = new ClusterSetTokenReconciler(host.invitations());
    assertThat(reconcile()).as("after a restart").isEqualTo(first);

    objects.put("shanghai", "");
    var second = reconcile();
    assertThat(second).as("after a user emptied the field").isNotEmpty().isNotEqualTo(first);
    now.set(now.get().plus(ClusterSetTokenManager.DEFAULT_VALIDITY));
    var third = reconcile();
    assertThat(third).as("after the expiry").isNotEmpty().isNotEqualTo(second);

    member.join().join(ClusterSetToken.parse(third));
    assertThat(reconcile()).isEmpty();
    assertThat(reconcile()).isEmpty();
    host.invitations().remove("shanghai");
    assertThat(reconcile()).isNotEmpty().isNotEqualTo(third);
    objects.remove("shanghai");
    reconcile();
    assertThat(host.invitations().isAnyPending(now.get())).isFalse();
  }

  private String reconcile() throws IOException {
    objects.putAll(tokens.reconcile(objects, host.inventory(), host.server(), now.get()));
    return objects.getOrDefault("shanghai", "");
  }

  private String step() throws IOException {
    loop.step(now::get);
    return joinedReason(member);
  }

  private static String joinedReason(LoopbackCluster side) throws IOException {
    var status = ClusterObjectUpdateLoop.status(side.inventory().values(), "cluster-token", "");
    return Objects.requireNonNull(status.joined().get("shanghai")).reason();
  }
}
