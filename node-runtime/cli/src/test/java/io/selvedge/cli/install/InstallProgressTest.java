// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests when an installation is complete, and how the causes of a delay are named. */
class InstallProgressTest {
  private static final String HEALTHY = "conditions: [{ type: Healthy, status: 'True' }]";
  private static final String READY = "conditions: [{ type: Ready, status: 'True' }]";

  private final InstallFixture cluster =
      new InstallFixture()
          .node("cloud1", "{ node-role.kubernetes.io/connector: '' }", "")
          .node("edge1", "{ node-role.kubernetes.io/edge: '' }", "")
          .add(
              "Fabric", "beijing", "metadata: { generation: 2 }, status: { %s }".formatted(HEALTHY))
          .add("DaemonSet", "cloud", "metadata: { generation: 1, uid: u }")
          .add(
              "ConfigMap",
              "operator",
              "data: { observed: 2/1, phase: COMPLETE, state: all pods are up to date }");

  @Test
  void readyFabricIsNotEnoughWhileANodeOrTheOperatorIsLate() {
    pod("cloud1", READY);
    assertThat(progress().summary()).isEqualTo("1 of 2 nodes are healthy; waiting for edge1");
    pod("edge1", READY);
    assertThat(progress().isComplete()).isTrue();
    cluster.add(
        "ConfigMap",
        "operator",
        "data: { observed: 1/1, phase: COMPLETE, state: all pods are up to date }");
    assertThat(progress().isComplete()).isFalse();
  }

  @Test
  void waitsForTheTunnelsAndForTheJoinOfAMember() {
    pod("cloud1", READY);
    pod("edge1", READY);
    cluster.add(
        "Fabric",
        "beijing",
        "metadata: { generation: 2 }, status: { conditions: [{ type: Healthy, status: 'False',"
            + " message: lost }] }");
    assertThat(progress().summary()).endsWith("to confirm the tunnels");
    assertThat(progress().notes()).contains("the Fabric is not healthy: lost");
    cluster.add(
        "Fabric",
        "beijing",
        "metadata: { generation: 2, annotations: { selvedge.io/cluster-token-secret: t } }, status: { %s }"
            .formatted(HEALTHY));
    assertThat(progress().summary()).startsWith("waiting to join");
  }

  @Test
  void rolloutWaitsUntilANewAuthorityNodeRunsTheAuthority() {
    cluster.add(
        "Fabric",
        "beijing",
        "metadata: { generation: 2, annotations: { selvedge.io/authority-node: cloud1 } }");
    var pod =
        "metadata: { labels: { app.kubernetes.io/component: %s } }, spec: { nodeName: cloud1 },"
            + " status: { phase: Running, containerStatuses: [{ state: { running: {} } }] }";

    cluster.add("Pod", "on-cloud1", pod.formatted("cloud-agent"));
    assertThat(InstallProgress.rolloutStatus(cluster.facts()).message())
        .isEqualTo("waiting for the authority's pod on cloud1");

    cluster.add("Pod", "on-cloud1", pod.formatted("cloud"));
    assertThat(InstallProgress.rolloutStatus(cluster.facts()).message())
        .isEqualTo("all pods are up to date");
  }

  @Test
  void namesPodsThatCannotStart() {
    pod(
        "cloud1",
        "conditions: [{ type: PodScheduled, reason: Unschedulable, message: no free ports }]");
    pod(
        "edge1",
        "containerStatuses: [{ name: node, state: { waiting: { reason: ImagePullBackOff } } }]");
    cluster.add(
        "Event", "e", "involvedObject: { name: cloud, uid: u }, message: violates PodSecurity");
    assertThat(String.join("\n", progress().obstacles()))
        .contains(
            "on cloud1 cannot be scheduled: no free ports",
            "on edge1 cannot pull r/edge:1",
            "cloud cannot create its pods: violates PodSecurity");
    assertThat(InstallProgress.hasNeverStarted(cluster.facts())).isFalse();
    cluster.add("Fabric", "beijing", "spec: {}");
    assertThat(InstallProgress.hasNeverStarted(cluster.facts())).isTrue();
  }

  private void pod(String node, String status) {
    cluster.add(
        "Pod",
        "on-" + node,
        "metadata: { labels: { selvedge.io/placement: Pods } }, spec: { nodeName: %s, containers: [{ name: node, image: 'r/edge:1' }] }, status: { %s }"
            .formatted(node, status));
  }

  private InstallProgress progress() {
    return InstallProgress.of(cluster.facts());
  }
}
