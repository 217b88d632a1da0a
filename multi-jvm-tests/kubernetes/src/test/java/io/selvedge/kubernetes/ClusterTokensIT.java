// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.enrollment.ClusterSetTokenManager;
import io.selvedge.enrollment.LoopbackCluster;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the tokens and conditions of a cluster set with a real API server and a real authority. */
@Tag("kubernetes")
class ClusterTokensIT {
  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  @Test
  void hostsMemberThroughClusterObjectAndThenJoinsWithSecret(@TempDir Path directory)
      throws IOException {
    var server = KUBERNETES.get();
    ChartDeployer.apply(server);
    server.kubectl(
        "apply", "-f", ChartDeployer.CHART_DIRECTORY.resolve("operator/rbac.yaml").toString());
    server.apply(
        SampleManifests.fabricOf(0)
            + "---\n"
            + "{ apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: shanghai } }");
    try (var beijing =
            new StandaloneAuthority(
                directory, SampleManifests.fabricOf(0), server.kubeconfigOf("selvedge", "cloud"));
        var shanghai =
            new LoopbackCluster(
                directory.resolve("shanghai"),
                "shanghai",
                "10.245.0.0/16",
                InstantSource.system())) {
      var first = awaitToken(text -> !text.isEmpty());
      awaitJoined("cluster/shanghai", "AwaitingJoin");
      shanghai.join().join(onLoopback(first, beijing));
      awaitJoined("cluster/shanghai", "Joined");
      awaitToken(String::isEmpty);
      RbacAssertions.assertLeastPrivilege(server, "selvedge-cluster-tokens");
      try (var api =
          new KubeApiClient(
              new KubeApiConnectionConfig(server.kubeconfigOf("selvedge", "cloud")))) {
        var object =
            api.resource(
                IntentObjectKind.CLUSTER, api.list(IntentObjectKind.CLUSTER, "").getFirst());
        assertThatThrownBy(() ->
                object.patch(
                    PatchContext.of(PatchType.JSON_MERGE),
                    "{\"spec\":{\"cidrs\":[\"10.9.0.0/16\"]}}"))
            .hasMessageContaining("may change only spec.token");
      }

      new ClusterSetTokenManager(beijing.invitationIssuer().enrollment().authority())
          .remove("shanghai");
      shanghai.join().leave();
      var second = awaitToken(text -> !text.isEmpty());
      assertThat(second).isNotEqualTo(first);
      shanghai.join().join(onLoopback(second, beijing));
      server.kubectl("delete", "cluster/shanghai");
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> !beijing.view().clusterSet().clusters().containsKey("shanghai"));

      shanghai.join().leave();
      server.kubectl(
          "create",
          "secret",
          "generic",
          "cluster-token",
          "--namespace=selvedge",
          "--from-literal=token=" + shanghai.invite("beijing").text());
      server.kubectl(
          "annotate", "fabric/beijing", "selvedge.io/cluster-token-secret=cluster-token");
      awaitJoined("fabric/beijing", "Joined");
      assertThat(beijing.view().clusterSet().host()).isEqualTo("shanghai");
    } finally {
      server.kubectl("delete", "nodes,fabrics,clusters", "--all", "--wait=false");
      server.kubectl(
          "delete", "secret", "cluster-token", "--namespace=selvedge", "--ignore-not-found");
      server.kubectl(
          "delete", "-f", ChartDeployer.CHART_DIRECTORY.resolve("operator/rbac.yaml").toString());
    }
  }

  /** Replaces the address in a token, because the connector's public address does not exist. */
  private static ClusterSetToken onLoopback(String text, StandaloneAuthority host)
      throws IOException {
    var token = ClusterSetToken.parse(text).invitation();
    return new ClusterSetToken(
        host.invitationIssuer()
            .endpoint()
            .invitationFor(token.node(), token.expiresAt(), token.secret()));
  }

  private static String awaitToken(Predicate<String> condition) {
    return await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () ->
                KUBERNETES.get().kubectl("get", "cluster/shanghai", "-o", "jsonpath={.spec.token}"),
            condition);
  }

  private static void awaitJoined(String object, String reason) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(
                    KUBERNETES
                        .get()
                        .kubectl(
                            "get",
                            object,
                            "-o",
                            "jsonpath={.status.conditions[?(@.type=='Joined')]}"))
                .contains("\"reason\":\"%s\"".formatted(reason)));
  }
}
