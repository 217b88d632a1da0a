// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.ServiceAccountJoinProcedure;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.setup.FirstConnectorSetup;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.postgres.PostgresExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests how further authority nodes join, with a real API server and PostgreSQL. */
@Tag("kubernetes")
class AuthorityJoinIT {
  private static final String ROLE = "node-role.kubernetes.io/";
  private static final String FABRIC =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata:
        name: beijing
        annotations: { selvedge.io/more-authority-nodes: "agent,fresh,edge" }
      spec:
        cloudCNI: flannel
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        connectors: [{ node: node0, publicAddresses: [203.0.113.1] }]
      """
          + node("node0", "connector", 0);

  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  @TempDir private static Path directory = Path.of("");

  @SuppressWarnings("NullAway.Init") // initialized by start() before any test runs
  private static StandaloneAuthority cloud;

  private static String node(String name, String role, int subnet) {
    return """
    ---
    apiVersion: v1
    kind: Node
    metadata: { name: %s, labels: { %s%s: "" } }
    spec: { podCIDR: 10.244.%d.0/24 }
    """
        .formatted(name, ROLE, role, subnet);
  }

  @BeforeAll
  static void start() throws IOException {
    ChartDeployer.apply(KUBERNETES.get());
    kubectl("apply", "-f", ChartDeployer.CHART_DIRECTORY.resolve("operator/rbac.yaml").toString());
    KUBERNETES
        .get()
        .apply(
            FABRIC
                + node("agent", "cloud-agent", 1)
                + node("fresh", "selvedge-authority", 2)
                + node("edge", "edge", 3)
                + node("unlisted", "selvedge-authority", 4));
    var database = POSTGRES.newDatabase();
    var secret = Files.createDirectory(directory.resolve("secret"));
    Files.writeString(
        secret.resolve("uri"),
        "postgresql://%s@%s:%d/%s"
            .formatted(database.user(), database.host(), database.port(), database.name()));
    Files.writeString(secret.resolve("password"), database.password());
    cloud =
        new StandaloneAuthority(
            directory, FABRIC, KUBERNETES.get().kubeconfigOf("selvedge", "cloud"), secret);
    var enrollment = cloud.invitationIssuer().enrollment();
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> enrollment.effectiveIntent().nodes().containsKey("unlisted"));
    kubectl(
        "create",
        "configmap",
        "entrance",
        "--from-literal=entrance=" + cloud.invitationIssuer().endpoint().text());
  }

  @AfterAll
  static void stop() throws IOException {
    if (cloud != null) {
      cloud.close();
      kubectl("delete", "nodes,fabrics", "--all", "--wait=false");
      kubectl("delete", "configmap/entrance");
    }
  }

  @Test
  void cloudAgentKeepsItsKeysAndReceivesTheAuthorityKeyOnlyInTheCloudPod() throws IOException {
    var store = cloud.invitationIssuer().enrollment().authority().registrationStore();
    store.approve("agent", PrivilegeLevel.CLOUD_AGENT);
    var host = directory.resolve("agent-host");
    var before = procedure("agent", "agent", host).join();
    Files.writeString(host.resolve("node.conf"), "selvedge.node.name = agent");
    assertThat(before.roles()).containsExactly(NodeRole.AGENT);
    procedure("agent", "agent", host).rejoin();
    assertHasNoAuthorityKey(host);

    assertThat(advance("agent", host)).contains("is not labeled as an authority node");
    assertThat(store.read().approvals().levelOf("agent")).isEqualTo(PrivilegeLevel.CLOUD_AGENT);

    kubectl("label", "node/agent", ROLE + "selvedge-authority=");
    var after = becomeAuthority("agent", host);
    assertThat(List.of(after.recordKey(), after.ikeKey(), after.fabricAddress()))
        .isEqualTo(List.of(before.recordKey(), before.ikeKey(), before.fabricAddress()));
    assertThat(cloud.view().isRevoked(before.recordKey())).isFalse();
  }

  @Test
  void newHostJoinsAndReplacesTheKeysOfALostOne() throws IOException {
    var lost = becomeAuthority("fresh", directory.resolve("lost-host"));
    var reinstalled = becomeAuthority("fresh", directory.resolve("new-host"));
    assertThat(reinstalled.fabricAddress()).isEqualTo(lost.fabricAddress());
    assertThat(cloud.view().isRevoked(lost.recordKey())).isTrue();

    var host = directory.resolve("with-agent-token");
    assertThatThrownBy(() -> procedure("agent", "fresh", host).rejoin())
        .isInstanceOf(JoinRejectedException.class);
    assertHasNoAuthorityKey(host);
  }

  @Test
  void givesNothingToAnUnlistedNodeOrToAnEdge() throws IOException {
    var host = directory.resolve("refused");
    assertThatThrownBy(() -> advance("unlisted", host))
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining("the Fabric does not list unlisted as an authority node");
    assertThat(advance("edge", host)).contains("edge is not labeled as an authority node");
    assertHasNoAuthorityKey(host);
    var store = cloud.invitationIssuer().enrollment().authority().registrationStore();
    assertThat(store.read().approved()).doesNotContainKeys("unlisted", "edge");
  }

  @Test
  void tokenCannotReplaceTheKeysOfTheConnector() throws IOException {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            !kubectl("get", "fabric/beijing", "-o", "jsonpath={.status.conditions}").isEmpty());
    assertThatThrownBy(() -> advance("node0", directory.resolve("reinstalled-connector")))
        .hasMessageContaining("connector node0 has already joined with other keys");
  }

  private static NodeGrant becomeAuthority(String node, Path host) throws IOException {
    await()
        .pollInSameThread()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(advance(node, host)).isNull());
    var settings = NodeSettings.load(host.resolve("node.conf"));
    assertThat(AuthoritySettings.of(settings).key())
        .isEqualTo(host.resolve("authority/authority.key"))
        .hasSameTextualContentAs(directory.resolve("authority/authority.key"));
    assertThat(host.resolve("enrollment/authority.key")).doesNotExist();
    var grant = NodeIdentity.load(settings.enrollment()).grant();
    assertThat(grant.roles()).containsExactly(NodeRole.CLOUD);
    return grant;
  }

  private static void assertHasNoAuthorityKey(Path host) throws IOException {
    try (var files = Files.walk(host)) {
      assertThat(files).noneMatch(file -> file.endsWith("authority.key"));
    }
  }

  private static @Nullable String advance(String node, Path host) throws IOException {
    var access = new KubeApiConnectionConfig(KUBERNETES.get().kubeconfigOf("selvedge", "cloud"));
    try (var client = new KubeApiClient(access)) {
      return new FirstConnectorSetup(
              client, node, host.resolve("node.conf"), host, token("cloud", node, host))
          .advance();
    }
  }

  private static ServiceAccountJoinProcedure procedure(String account, String node, Path host)
      throws IOException {
    return new ServiceAccountJoinProcedure(
        cloud.invitationIssuer().endpoint(),
        token(account, node, host),
        host.resolve("enrollment"));
  }

  /** Returns the token of a pod, which stays the same while that pod repeats its request. */
  private static Path token(String account, String node, Path host) throws IOException {
    var file = Files.createDirectories(host).resolve(account + "-" + node + ".token");
    return Files.exists(file)
        ? file
        : Files.writeString(
            file,
            kubectl(
                "create",
                "token",
                account,
                "--audience=selvedge.io/beijing",
                "--bound-object-kind=Node",
                "--bound-object-name=" + node));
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
