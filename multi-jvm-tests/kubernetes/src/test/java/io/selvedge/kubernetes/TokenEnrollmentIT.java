// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.join.ImpostorClient;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.join.NodeInvitationJoiner;
import io.selvedge.join.ServiceAccountJoinProcedure;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.pki.IkeKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the enrollment of edges with service account tokens from a real API server. Each test uses
 * different nodes.
 */
@Tag("kubernetes")
class TokenEnrollmentIT {
  private static final String AUDIENCE = "selvedge.io/beijing";
  private static final int INDIVIDUAL_EDGES = 5;
  private static final int CONCURRENT_EDGES = Integer.getInteger("enrollment.edges", 5);
  private static final String MANIFESTS =
      SampleManifests.fabricOf(INDIVIDUAL_EDGES + CONCURRENT_EDGES);

  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  @TempDir private static Path directory = Path.of("");

  @SuppressWarnings("NullAway.Init") // initialized by start() before any test runs
  private static StandaloneAuthority cloud;

  @BeforeAll
  static void start() throws IOException {
    ChartDeployer.apply(KUBERNETES.get());
    KUBERNETES.get().apply(MANIFESTS);
    cloud =
        new StandaloneAuthority(
            directory,
            SampleManifests.fabricOf(0),
            KUBERNETES.get().kubeconfigOf("selvedge", "cloud"));
    awaitDeclared("node1", true);
  }

  @AfterAll
  static void stop() throws IOException {
    if (cloud != null) {
      cloud.close();
      kubectl("delete", "nodes,fabrics,pods", "--all", "--wait=false");
    }
  }

  @Test
  void acceptsTokenOnceAndRevokesOldKeyOnReenrollment() throws Exception {
    ChartDeployer.createPod(KUBERNETES.get(), "agent", "node1");
    var token = token("agent", AUDIENCE, "Pod", "agent-node1");
    var first = join(token, "first");
    assertThat(first.name()).isEqualTo("node1");
    assertThat(join(tokenOf("node1"), "first"))
        .as("a later start of the agent keeps the grant")
        .isEqualTo(first);
    assertRejected(token, "was already used");
    assertRejected(signed(token, claims -> claims, clusterKeys()), "was already used");

    var second = join(tokenOf("node1"), "reinstalled");
    assertThat(second.fabricAddress()).isEqualTo(first.fabricAddress());
    assertThat(cloud.view().isRevoked(first.recordKey())).isTrue();
    assertThat(directory.resolve("authority/tokens/node1"))
        .content()
        .contains(first.recordKey().hex(), second.recordKey().hex());
    RbacAssertions.assertLeastPrivilege(KUBERNETES.get(), "selvedge-enrollment");
  }

  @Test
  void rejectsInvalidTokensWithReason() throws Exception {
    var good = tokenOf("node2");
    kubectl("create", "serviceaccount", "other");
    assertRejected(
        token("agent", "selvedge.io/shanghai", "Node", "node2"),
        "is invalid for the target audiences");
    assertRejected(
        token("other", AUDIENCE, "Node", "node2"),
        "use a token of the service account selvedge:agent");
    assertRejected(
        tokenOf("node0"), "node0 cannot join with a token because it is neither an edge");
    assertRejected(
        signed(good, claims -> claims.replaceAll("\"exp\":\\d+", "\"exp\":1"), clusterKeys()),
        "has expired");
    assertRejected(
        signed(good, claims -> claims, IkeKeys.generate(new SecureRandom())),
        "Kubernetes rejected the token");
    var tampered =
        withChangedClaims(good, claims -> claims.replace("node2", "node3"))
            + good.substring(good.lastIndexOf('.'));
    assertRejected(tampered, "Kubernetes rejected the token");
    var unbound = kubectl("create", "token", "agent", "--audience", AUDIENCE);
    assertThatThrownBy(() -> join(unbound, "unbound"))
        .hasMessageContaining("does not contain a token that is bound to a Node");
    assertThatThrownBy(() -> joinAs("node2", unbound)).hasMessageContaining("has no node-name");
    assertThatThrownBy(() -> joinAs("node3", good))
        .hasMessage("this token is bound to node node2 and cannot be used to join as node3");
    var now = cloud.invitationIssuer().endpoint();
    var outdated =
        new JoinServerInfo(
            now.fabric(),
            now.addresses(),
            now.serverFingerprint(),
            now.root(),
            now.authority(),
            now.serverFingerprint());
    assertThatThrownBy(
            () -> ImpostorClient.joinAs(outdated, "node2", good, directory.resolve("late")))
        .hasMessageContaining("the fabric's CA has changed");
    assertThat(directory.resolve("authority/registrations/node2.properties")).doesNotExist();
  }

  @Test
  void givesRecreatedNodeNewKeyAndRevokesOldKey() throws IOException {

    var before = join(tokenOf("node3"), "recreated");
    kubectl("delete", "node/node3");
    awaitDeclared("node3", false);
    KUBERNETES.get().apply(MANIFESTS);
    awaitDeclared("node3", true);

    assertThat(join(tokenOf("node3"), "recreated").recordKey()).isNotEqualTo(before.recordKey());
    assertThat(cloud.view().isRevoked(before.recordKey())).isTrue();
  }

  @Test
  void rejectsTokensOfRevokedNodeUntilReadmitted() throws IOException {
    var issuer = cloud.invitationIssuer();
    join(tokenOf("node4"), "stolen");
    issuer.enrollment().revoke("node4");
    assertRejected(tokenOf("node4"), "node4 was revoked");
    new NodeInvitationJoiner(
            issuer.invite("node4", Duration.ofHours(1), Instant.now()), directory.resolve("spare"))
        .join();
    assertRejected(tokenOf("node4"), "node4 was revoked");
    Files.delete(
        directory.resolve(
            "authority/token-leave/node4")); // this file is missing after the authority
    // is rebuilt
    assertRejected(tokenOf("node4"), "node4 was revoked");
    issuer.readmit("node4", Instant.now());
    assertThat(join(tokenOf("node4"), "found").name()).isEqualTo("node4");
  }

  @Test
  void relabeledEdgeGainsNothingUntilItIsApproved() throws IOException {
    join(tokenOf("node5"), "honest");
    kubectl(
        "label",
        "node/node5",
        "node-role.kubernetes.io/edge-",
        "node-role.kubernetes.io/cloud-agent=");
    var reason = "the labels of node node5 request the role authority, which is not approved";
    awaitText(() -> kubectl("get", "node/node5", "-o", "jsonpath={.status.conditions}"), reason);
    awaitText(
        () -> cloud.authority().problems().toString(), "'selvedge approve node5 --role authority'");

    assertThat(join(tokenOf("node5"), "rejoined").roles()).containsExactly(NodeRole.EDGE);

    kubectl("delete", "node/node5");
    awaitDeclared("node5", false);
    KUBERNETES
        .get()
        .apply(
            """
            apiVersion: v1
            kind: Node
            metadata:
              name: node5
              labels: { node-role.kubernetes.io/edge: "", node-role.kubernetes.io/selvedge-relay: "" }
            spec: { podCIDR: 10.244.5.0/24 }
            """);
    awaitText(
        () -> kubectl("get", "node/node5", "-o", "jsonpath={.status.conditions}"), "role relay");
    assertThat(cloud.view().nodeGrants()).noneMatch(grant -> grant.name().equals("node5"));
    assertThat(cloud.invitationIssuer().enrollment().effectiveIntent().nodes())
        .doesNotContainKey("node5");

    cloud
        .invitationIssuer()
        .enrollment()
        .authority()
        .registrationStore()
        .approve("node5", PrivilegeLevel.RELAY);
    awaitDeclared("node5", true);
    assertThat(join(tokenOf("node5"), "approved").roles()).contains(NodeRole.RELAY);
  }

  @Test
  void admitsNoFurtherAuthorityWhileTheJournalIsEmbedded() throws IOException {
    var token = token("cloud", AUDIENCE, "Node", "node0");
    assertThatThrownBy(() -> join(token, "second-authority"))
        .isNotInstanceOf(JoinRejectedException.class) // The pod waits for the migration.
        .hasMessageContainingAll("embedded database", "cluster.databaseSecret");
  }

  private static void awaitText(Callable<String> source, String text) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(source.call()).contains(text));
  }

  /** The system property {@code enrollment.edges} sets the number of edges. */
  @Test
  void assignsDistinctAddressesToConcurrentJoins() throws Exception {
    var joins = new ArrayList<Callable<NodeGrant>>();
    for (int i = 1; i <= CONCURRENT_EDGES; i++) {
      var node = "node" + (INDIVIDUAL_EDGES + i);
      var token = tokenOf(node);
      joins.add(() -> join(token, node));
    }
    long start = System.nanoTime();
    var addresses = new HashSet<IpAddress>();
    try (var threads = Executors.newCachedThreadPool()) {
      for (var joined : threads.invokeAll(joins)) {
        addresses.add(joined.get().fabricAddress());
      }
    }
    assertThat(addresses).hasSize(CONCURRENT_EDGES);
    System.out.printf(
        "FIGURE %d edges joined at once in %.1f s%n",
        CONCURRENT_EDGES, (System.nanoTime() - start) / 1e9);
  }

  private static void assertRejected(String token, String reason) {
    assertThatThrownBy(() -> join(token, "refused"))
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining(reason);
    assertThat(directory.resolve("authority/refused.log"))
        .content()
        .contains(reason)
        .doesNotContain(token);
  }

  private static NodeGrant join(String token, String host) throws IOException {
    var file = Files.writeString(directory.resolve(host + ".token"), token);
    return new ServiceAccountJoinProcedure(
            JoinServerInfo.parse(cloud.invitationIssuer().endpoint().text()),
            file,
            directory.resolve(host))
        .join();
  }

  private static void joinAs(String node, String token) throws IOException {
    ImpostorClient.joinAs(
        cloud.invitationIssuer().endpoint(), node, token, directory.resolve("impostor"));
  }

  private static void awaitDeclared(String node, boolean declared) {
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() ->
            cloud.invitationIssuer().enrollment().effectiveIntent().nodes().containsKey(node)
                == declared);
  }

  private static String tokenOf(String node) throws IOException {
    return token("agent", AUDIENCE, "Node", node);
  }

  private static String token(String serviceAccount, String audience, String kind, String name)
      throws IOException {
    return kubectl(
        "create",
        "token",
        serviceAccount,
        "--audience",
        audience,
        "--bound-object-kind",
        kind,
        "--bound-object-name",
        name);
  }

  /**
   * Returns the cluster's token signing keys. The API server does not issue expired tokens, so the
   * test signs them itself.
   */
  private static IkeKeys clusterKeys() throws IOException {
    return IkeKeys.fromPem(Files.readString(KUBERNETES.get().directory().path("tokens.key")));
  }

  private static String signed(String token, UnaryOperator<String> change, IkeKeys keys)
      throws GeneralSecurityException {
    var unsigned = withChangedClaims(token, change);
    var signature = Signature.getInstance("SHA256withECDSAinP1363Format");
    signature.initSign(keys.privateKey());
    signature.update(unsigned.getBytes(StandardCharsets.UTF_8));
    return unsigned
        + "."
        + Base64.getUrlEncoder().withoutPadding().encodeToString(signature.sign());
  }

  /** Returns the token's header and modified claims, without a signature. */
  private static String withChangedClaims(String token, UnaryOperator<String> change) {
    var parts = token.split("\\.", -1);
    var claims =
        change.apply(new String(Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8));
    return parts[0]
        + "."
        + Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString(claims.getBytes(StandardCharsets.UTF_8));
  }

  private static String kubectl(String... arguments) throws IOException {
    return KUBERNETES
        .get()
        .kubectl(
            Stream.concat(Stream.of("--namespace=selvedge"), Stream.of(arguments))
                .toArray(String[]::new))
        .strip();
  }
}
