// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.LocalClusterProfileBuilder;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.JoinClient;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.join.NodeInvitation;
import io.selvedge.join.NodeInvitationJoiner;
import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.RemoteClusterRoutes;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests clusters joining a host with tokens, over real TLS on the loopback interface. */
@Tag("integration")
class ClusterSetJoinerTest {
  /** The clusters that have been enrolled so far. Each test works on copies. */
  private static final Map<String, LoopbackCluster.Enrolled> ENROLLED = new HashMap<>();

  @TempDir private static Path originals;

  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
  private final List<LoopbackCluster> clusters = new ArrayList<>();

  @TempDir private Path temp;
  private LoopbackCluster host;
  private LoopbackCluster member;

  @BeforeEach
  void createClusters() throws IOException {
    host = cluster("beijing", "10.244.0.0/16");
    member = cluster("shanghai", "10.245.0.0/16");
  }

  @AfterAll
  static void forgetClusters() {
    ENROLLED.clear();
  }

  @AfterEach
  void stopListeners() throws IOException {
    for (var cluster : clusters) {
      cluster.close();
    }
  }

  @Test
  void joinsOnceEndsFromEitherSideAndJoinsAgainOnlyWithNewToken() throws IOException {
    var token = host.invite("shanghai");
    assertThat(host.invite("shanghai")).isEqualTo(token);
    assertThat(host.entry("shanghai").stage()).isEqualTo(Stage.INVITED);
    assertThat(host.invitations().isAnyPending(now.get())).isTrue();
    member.join().join(token);
    for (var side : List.of(host, member)) {
      assertThat(side.inventory().values())
          .map(ClusterSetInventoryEntry::stage)
          .containsExactly(Stage.JOINED, Stage.JOINED);
      assertThat(side.entry("beijing").isHost()).isTrue();
      assertThat(side.entry("shanghai").podCidrs()).containsExactly(Cidr.parse("10.245.0.0/16"));
    }
    assertThat(member.entry("beijing").route()).isEqualTo(RemoteClusterRoutes.State.DOWN);
    assertThat(host.invitations().isAnyPending(now.get())).isFalse();
    var impostor = cluster("shanghai", "10.246.0.0/16");
    assertRejected(() -> impostor.join().join(token), "already used by a cluster with root key");

    assertThat(member.join().leave()).isTrue();
    assertThat(member.entry("shanghai").stage()).isEqualTo(Stage.LEFT);
    assertRejected(() -> member.join().join(token), "has already used the token");
    member.join().join(host.invite("shanghai"));
    assertThat(member.entry("shanghai").stage()).isEqualTo(Stage.JOINED);

    assertThat(host.invitations().remove("shanghai")).isTrue();
    assertThat(host.entry("shanghai").stage()).isEqualTo(Stage.REMOVED);
    assertThat(host.invitations().remove("shanghai")).isFalse();
    member.join().join(host.invite("shanghai"));
    assertThat(host.entry("shanghai").stage()).isEqualTo(Stage.JOINED);
  }

  @Test
  void clusterWithEqualCidrsJoinsOnlyWithTheSettingAndKeepsBlockingItsAliases() throws IOException {
    var equal = cluster("suzhou", "10.244.0.0/16");
    var token = host.invite("suzhou");
    assertRejected(() -> equal.join().join(token), "set spec.translateCIDRs to true");
    host.declareSpec("suzhou", "translateCIDRs: true");

    equal.join().join(token);

    assertThat(host.entry("suzhou").podCidrs()).hasToString("[10.192.0.0/16]");
    assertThat(equal.entry("suzhou").podCidrs()).hasToString("[10.244.0.0/16]");
    assertThat(equal.entry("beijing").addressNote())
        .isEqualTo(
            "suzhou reaches 10.244.0.0/16 of beijing at 10.193.0.0/16; beijing reaches"
                + " 10.244.0.0/16 of suzhou at 10.192.0.0/16");

    assertThat(equal.state().retainedCidrs())
        .as("blocked also by nodes that cannot read the alias in the admission")
        .hasToString("[10.193.0.0/16]");

    host.addToFabric("translationPool: [172.16.0.0/12]");
    host.declareCommunity("beijing.connector, suzhou.connector");
    var second = host.invite("suzhou");
    host.declareSpec("suzhou", "translateCIDRs: true");
    equal.join().join(second);
    assertThat(equal.entry("beijing").podCidrs()).hasToString("[172.17.0.0/16]");
    assertThat(equal.state().retainedCidrs()).hasToString("[10.193.0.0/16, 172.17.0.0/16]");

    var third = host.invite("suzhou");
    host.declareSpec("suzhou", "translateCIDRs: true");
    host.declare("wuhan", "172.16.0.0/16");
    assertRejected(() -> equal.join().join(third), "addresses of its previous membership");
  }

  @Test
  void joinsAgainOnlyAfterTheLeaveIsPublished() throws IOException {
    member.join().join(host.invite("shanghai"));
    member.publish();
    member.stall(true);
    member.join().leave();
    var token = host.invite("shanghai");

    assertThatThrownBy(() -> member.join().join(token))
        .hasMessageContaining("has not published the end of the previous membership");
    member.stall(false);
    member.join().join(token);

    assertThat(member.entry("shanghai").stage()).isEqualTo(Stage.JOINED);
  }

  @Test
  void doesNotRespondWithTheAdmissionFromBeforeARemoval() throws IOException {
    member.join().join(host.invite("shanghai"));
    host.stall(true);
    host.invitations().remove("shanghai");
    var token = host.invite("shanghai");

    assertThatThrownBy(() -> member.join().join(token)).hasMessageContaining("try again");
    host.stall(false);
    member.join().join(token);

    assertThat(host.entry("shanghai").stage()).isEqualTo(Stage.JOINED);
  }

  @Test
  void repeatsTheAnswerOnlyForTheSameRootAndOnlyUntilRemoval() throws IOException {
    var token = host.invite("shanghai");
    host.stall(true);
    assertThatThrownBy(() -> member.join().join(token))
        .isNotInstanceOf(JoinRejectedException.class)
        .hasMessageContaining("try again");
    assertThat(member.state()).isEqualTo(ClusterSetState.EMPTY);
    host.stall(false);
    var impostor = cluster("shanghai", "10.246.0.0/16");
    assertRejected(() -> impostor.join().join(token), "already used");
    var request = request(member, token).text();
    assertThat(token.post(JoinClient.CLUSTER_JOIN, request))
        .isEqualTo(token.post(JoinClient.CLUSTER_JOIN, request));
    member.join().join(token);

    host.invitations().remove("shanghai");
    assertRejected(
        () -> token.post(JoinClient.CLUSTER_JOIN, request), "not valid for cluster shanghai");
    assertThat(host.state().activeMembers()).isEmpty();
  }

  @Test
  void namesOverlapsOnBothSidesWithoutUsingTheToken() throws IOException {
    member.join().join(host.invite("shanghai"));
    var token = host.invite("suzhou");
    var before = host.state();
    for (var overlap :
        Map.of(
                "10.244.128.0/17", "pod CIDR 10.244.0.0/16 of cluster beijing",
                "10.245.0.0/16", "pod CIDR 10.245.0.0/16 of cluster shanghai",
                "10.96.8.0/24", "CIDR 10.96.0.0/16 of cluster beijing",
                "192.168.0.0/16", "connector address 192.168.77.2 of cluster beijing")
            .entrySet()) {
      var ranges =
          new MemberClusterRanges(
              "suzhou",
              new TreeSet<>(Set.of(Cidr.parse(overlap.getKey()))),
              new TreeSet<>(Set.of(Cidr.parse("10.97.0.0/16"))));
      var suzhou = clusters.size() > 2 ? clusters.getLast() : cluster("suzhou", "10.246.0.0/16");
      var valid = request(suzhou, token);
      var request =
          ClusterSetJoinRequest.sign(
              token,
              ranges,
              valid.limits(),
              valid.root(),
              valid.profile(),
              suzhou.enrollment().authority().signer());
      assertRejected(() -> token.post(JoinClient.CLUSTER_JOIN, request.text()), overlap.getValue());
      assertThat(host.entry("suzhou").stage()).isEqualTo(Stage.FAILED);
      assertThat(host.entry("suzhou").problem()).contains(overlap.getKey(), overlap.getValue());
    }
    assertThat(host.state()).isEqualTo(before);
    clusters.getLast().join().join(token);
    assertThat(host.entry("suzhou").problem()).isEmpty();
  }

  @Test
  void newTokenClearsTheRejectionOfThePreviousToken() throws IOException {
    var token = host.invite("shanghai");
    now.set(token.invitation().expiresAt().plusSeconds(1));
    assertRejected(() -> member.join().join(token), "expired");
    assertThat(host.entry("shanghai").stage()).isEqualTo(Stage.FAILED);

    host.invite("shanghai");

    assertThat(host.entry("shanghai").stage()).isEqualTo(Stage.INVITED);
  }

  @Test
  void acceptsPublicCidrsOnlyWithinRemoteCidrsAndSpecCidrs() throws IOException {
    var suzhou = cluster("suzhou", "11.0.0.0/16");
    var token = host.invite("suzhou");
    assertRejected(
        () -> suzhou.join().join(token),
        "11.0.0.0/16 of cluster suzhou is outside spec.remoteCIDRs of Fabric beijing");
    host.addToFabric("remoteCIDRs: [11.0.0.0/8]");
    host.declare("suzhou", "11.0.0.0/17");
    assertRejected(() -> suzhou.join().join(token), "outside spec.cidrs");
    assertThat(suzhou.state()).isEqualTo(ClusterSetState.EMPTY);
    host.declare("suzhou", "11.0.0.0/16");
    suzhou.join().join(token);
    assertThat(suzhou.state().isMember()).isTrue();
  }

  @Test
  void memberMustAllowThePublicCidrsOfTheHostAndOfOtherMembers() throws IOException {
    host = cluster("wuhan", "11.0.0.0/16");
    host.addToFabric("remoteCIDRs: [10.0.0.0/8, 12.0.0.0/8]");
    var suzhou = cluster("suzhou", "12.0.0.0/16");
    assertRejectedOnBothSides(
        suzhou, "11.0.0.0/16 of cluster wuhan is outside spec.remoteCIDRs of Fabric suzhou");
    suzhou.addToFabric("remoteCIDRs: [11.0.0.0/8]");
    suzhou.join().join(host.invite("suzhou"));
    assertThat(suzhou.entry("wuhan").stage()).isEqualTo(Stage.JOINED);

    member.addToFabric("remoteCIDRs: [11.0.0.0/8]");
    assertRejectedOnBothSides(
        member, "12.0.0.0/16 of cluster suzhou is outside spec.remoteCIDRs of Fabric shanghai");
  }

  @Test
  void rejectsHostWhosePodCidrContainsAnAddressThatTheMemberUses() throws IOException {
    var token = host.invite("shanghai");
    var valid = request(member, token);
    var limits =
        new AllowedRemoteClusterCidrs("shanghai", Set.of(), Set.of(Cidr.parse("10.244.9.53/32")));
    var request =
        ClusterSetJoinRequest.sign(
            token,
            valid.ranges(),
            limits,
            valid.root(),
            valid.profile(),
            member.enrollment().authority().signer());

    assertRejected(
        () -> token.post(JoinClient.CLUSTER_JOIN, request.text()),
        "cluster beijing overlaps 10.244.9.53/32, which cluster shanghai uses itself");
    assertThat(host.state()).isEqualTo(ClusterSetState.EMPTY);
  }

  @Test
  void rejectsMemberThatReservesTooManyAddresses() throws IOException {
    member.addToFabric("nodeCIDRs: { cloud: [10.0.0.0/10] }");
    assertRejectedOnBothSides(member, "larger than a /10; reduce spec.serviceCIDRs or");

    var suzhou = cluster("suzhou", "10.246.0.0/16");
    var scattered = IntStream.range(0, 31).mapToObj("10.%d.0.0/24"::formatted).toList();
    suzhou.addToFabric("nodeCIDRs: { cloud: %s }".formatted(scattered));
    assertRejectedOnBothSides(suzhou, "has 33 Service, fabric and node CIDRs");
  }

  @Test
  void acceptsServiceCidrsInSpecCidrsWithoutRoutingThem() throws IOException {
    var token = host.invite("shanghai");
    host.declare("shanghai", "10.245.0.0/16, 10.96.0.0/12");
    host.declare("suzhou", "10.246.0.0/16, 10.96.0.0/16");
    member.join().join(token);

    assertThat(member.entry("shanghai").podCidrs()).hasToString("[10.245.0.0/16]");
    assertThat(host.entry("shanghai").unroutedNote())
        .contains("[10.96.0.0/12] in spec.cidrs is not routed");
  }

  private void assertRejectedOnBothSides(LoopbackCluster joining, String message)
      throws IOException {
    var name = joining.enrollment().authority().fabric();
    var before = host.state();
    assertRejected(() -> joining.join().join(host.invite(name)), message);
    assertThat(host.entry(name).problem()).contains(message);
    assertThat(host.state()).isEqualTo(before);
    assertThat(joining.state()).isEqualTo(ClusterSetState.EMPTY);
  }

  @Test
  void rejectsBadTokensAndChangesNothing() throws IOException {
    var token = host.invite("shanghai");
    var valid = token.invitation();
    var other = host.invite("suzhou");
    assertRejected(
        () -> member.join().join(other),
        "is for cluster suzhou, but this cluster is named shanghai");
    var renamed =
        new ClusterSetToken(
            host.server()
                .invitationFor("shanghai", valid.expiresAt(), other.invitation().secret()));
    assertRejected(() -> member.join().join(renamed), "not valid for cluster shanghai");
    var server = host.server();
    var otherRoot =
        new JoinServerInfo(
            "beijing",
            server.addresses(),
            server.serverFingerprint(),
            member.server().root(),
            server.authority(),
            server.ca());
    assertRejected(
        () ->
            member
                .join()
                .join(
                    new ClusterSetToken(
                        otherRoot.invitationFor("shanghai", valid.expiresAt(), valid.secret()))),
        "not signed for this token");
    var otherServer =
        new JoinServerInfo(
            "beijing",
            member.server().addresses(),
            server.serverFingerprint(),
            server.root(),
            server.authority(),
            server.ca());
    assertThatThrownBy(() ->
            member
                .join()
                .join(
                    new ClusterSetToken(
                        otherServer.invitationFor("shanghai", valid.expiresAt(), valid.secret()))))
        .isInstanceOf(ConnectException.class)
        .hasMessageContaining("cannot reach host cluster beijing");
    assertThatThrownBy(() -> ClusterSetToken.parse(token.text().substring(0, 200)))
        .hasMessageContaining("incomplete or invalid");
    assertThat(host.entry("shanghai").problem()).isEmpty();

    now.set(valid.expiresAt());
    assertRejected(() -> member.join().join(token), "expired at");
    assertThat(List.of(host.state(), member.state())).containsOnly(ClusterSetState.EMPTY);
    assertThat(host.invite("shanghai")).isNotEqualTo(token);
  }

  @Test
  void separatesNodeInvitationsFromClusterTokens() throws IOException {
    var token = host.invite("shanghai");
    var node = token.invitation();
    assertThatThrownBy(() -> NodeInvitation.parse(token.text()))
        .hasMessageContaining("for a cluster, not for a node");
    assertThatThrownBy(() -> ClusterSetToken.parse(node.token()))
        .hasMessageContaining("for a node, not for a cluster");
    assertRejected(
        () -> new NodeInvitationJoiner(node, temp.resolve("node")).join(),
        "no invitation for shanghai");

    var secret = Bytes.of(new byte[] {1, 2, 3});
    host.enrollment()
        .authority()
        .invitations()
        .put(InvitationState.of("shanghai", secret, node.expiresAt()));
    assertRejected(
        () ->
            member
                .join()
                .join(
                    new ClusterSetToken(
                        host.server().invitationFor("shanghai", node.expiresAt(), secret))),
        "not valid for cluster");
  }

  @Test
  void requiresProofByTheClustersOwnAuthorityForThisToken() throws IOException {
    var earlier = request(member, host.invite("shanghai"));
    host.invitations().cancel("shanghai");
    var token = host.invite("shanghai");
    var victim = request(member, token);
    var attacker = cluster("shanghai", "10.245.0.0/16");
    var key = attacker.enrollment().authority().signer();
    for (var forged :
        List.of(
            new ClusterSetJoinRequest(
                earlier.ranges(),
                earlier.limits(),
                victim.secret(),
                earlier.root(),
                earlier.profile(),
                earlier.proof()),
            ClusterSetJoinRequest.sign(
                token, victim.ranges(), victim.limits(), victim.root(), victim.profile(), key),
            ClusterSetJoinRequest.sign(
                token,
                victim.ranges(),
                victim.limits(),
                victim.root(),
                request(attacker, token).profile(),
                key))) {
      assertRejected(
          () -> token.post(JoinClient.CLUSTER_JOIN, forged.text()), "not signed for this token");
    }
    assertThat(host.state()).isEqualTo(ClusterSetState.EMPTY);
    member.join().join(token);
  }

  @Test
  void rejectsRequestWithTooManyPodCidrs() throws IOException {
    var valid = request(member, host.invite("shanghai"));
    var pods = new TreeSet<Cidr>();
    for (int third = 0; third < 17; third++) {
      pods.add(Cidr.parse("172.20.%d.0/24".formatted(third)));
    }
    var ranges = new MemberClusterRanges("shanghai", pods, valid.ranges().reservedCidrs());

    assertThatThrownBy(() ->
            new ClusterSetJoinRequest(
                ranges,
                valid.limits(),
                valid.secret(),
                valid.root(),
                valid.profile(),
                valid.proof()))
        .hasMessageContaining("cluster shanghai has 17 pod CIDRs");
  }

  @Test
  void rejectsSecondRoleForHostAndMember() throws IOException {
    var suzhou = cluster("suzhou", "10.246.0.0/16");
    var issuedBeforeJoining = member.invite("suzhou");
    member.join().join(host.invite("shanghai"));
    assertRejected(
        () -> member.join().join(suzhou.invite("shanghai")), "already a member of host beijing");
    assertRejected(() -> host.join().join(suzhou.invite("beijing")), "is the host of shanghai");
    assertRejected(() -> member.invite("suzhou"), "only a host admits clusters");
    assertRejected(() -> suzhou.join().join(issuedBeforeJoining), "only a host admits clusters");
    assertThat(suzhou.state()).isEqualTo(ClusterSetState.EMPTY);
  }

  private static ClusterSetJoinRequest request(LoopbackCluster cluster, ClusterSetToken token)
      throws IOException {
    var authority = cluster.enrollment().authority();
    var intent = cluster.enrollment().effectiveIntent();
    var own = PublishedAuthorityRecords.await(cluster.enrollment(), _ -> true, "");
    var profile =
        LocalClusterProfileBuilder.signForJoin(
            authority.signer(), token.cluster(), own.view(), own.records(), intent.clusterSet());
    return ClusterSetJoinRequest.sign(
        token,
        own.ranges(intent),
        own.limits(intent),
        authority.root(),
        profile,
        authority.signer());
  }

  private static void assertRejected(ThrowingCallable action, String message) {
    assertThatThrownBy(action)
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining(message);
  }

  private LoopbackCluster cluster(String name, String podCidr) throws IOException {
    // The position distinguishes an impostor from the cluster with the same name and CIDR.
    var key = "%d-%s-%s".formatted(clusters.size(), name, podCidr.replace('/', '-'));
    var enrolled = ENROLLED.get(key);
    if (enrolled == null) {
      enrolled = LoopbackCluster.enroll(originals.resolve(key), name, podCidr);
      ENROLLED.put(key, enrolled);
    }
    clusters.add(new LoopbackCluster(enrolled.copyTo(temp.resolve(key)), now::get));
    return clusters.getLast();
  }
}
