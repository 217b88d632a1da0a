// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.KubeObjects;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests the preflight checks and their fixes. */
class PreflightChecksTest {
  private static final PreflightChecks.ProbeResults PASSING =
      new PreflightChecks.ProbeResults(
          "v4.2.0", List.of(), Map.of("edge1", List.of("169.254.25.10")));

  @Test
  void patchRetainsTheExistingAffinityAndResolvesTheFinding() {
    var cluster =
        InstallFixture.withoutCni()
            .daemonSet(
                "kube-flannel-ds",
                """
                { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [
                  { matchExpressions: [{ key: a, operator: Exists }] },
                  { matchExpressions: [{ key: b, operator: NotIn, values: [c] }] }] } } } }\
                """);
    assertThat(findings(cluster, "", PASSING, PreflightFinding.Outcome.FAILED))
        .contains("kubectl -n kube-system patch daemonset kube-flannel-ds", "NotIn");
    var patch =
        new DaemonSetPlacement(cluster.facts().named("DaemonSet", "kube-flannel-ds")).patch();
    cluster.add("DaemonSet", "kube-flannel-ds", "spec: " + patch.path("spec"));
    assertThat(findings(cluster, "", PASSING, PreflightFinding.Outcome.FAILED)).isEmpty();
  }

  @Test
  void rejectsAnUnsupportedBackendOfTheBuiltInFlannelOfK3s() {
    var cluster =
        InstallFixture.withoutCni()
            .version("v1.33.1+k3s1")
            .add(
                "Node",
                "server",
                "metadata: { labels: { node-role.kubernetes.io/control-plane: 'true' },"
                    + " annotations: { k3s.io/node-args: '[server, --flannel-backend,"
                    + " wireguard-native]' } }");
    assertThat(findings(cluster, "", PASSING, PreflightFinding.Outcome.FAILED))
        .contains("the backend wireguard-native");
  }

  @Test
  void advisesARebootAfterDisablingTheFlannelOfK3s() {
    var cluster =
        InstallFixture.singleNodeK3s()
            .node(
                "edge1",
                "{ node-role.kubernetes.io/edge: '' }",
                "status: { nodeInfo: { kubeletVersion: v1.33.1+k3s1 } }");
    assertThat(findings(cluster, "", PASSING, PreflightFinding.Outcome.FAILED))
        .contains("--flannel-backend=none", "reboot all nodes");
  }

  @Test
  void taintKeepsADaemonSetOffAnEdge() {
    var cluster =
        InstallFixture.typical()
            .node(
                "edge1",
                "{ node-role.kubernetes.io/edge: '' }",
                "spec: { taints: [{ key: edge, effect: NoSchedule }] }");
    assertThat(new PreflightChecks(cluster.facts(), cluster.plan("")).conflictingDaemonSets())
        .extracting(set -> KubeObjects.name(set.daemonSet()))
        .containsExactly("kube-flannel-ds");
  }

  @Test
  void reportsEveryFailureInOneRun() {
    var cluster =
        InstallFixture.typical()
            .version("v1.30.9")
            .add(
                "Namespace",
                "selvedge",
                "metadata: { labels: { pod-security.kubernetes.io/enforce: baseline } }")
            .add(
                "Pod",
                "turn",
                "spec: { nodeName: cloud1, containers: [{ ports: [{ hostPort: 3478, protocol: UDP"
                    + " }] }] }")
            .add(
                "Pod",
                "harmless",
                "spec: { nodeName: cloud2, containers: [{ ports: [{ hostPort: 3478, protocol: UDP"
                    + " }] }] }")
            .add("Deployment", "fabedge-operator", "spec: {}");
    var probes = new PreflightChecks.ProbeResults("v3.9.0", List.of("patch nodes"), Map.of());
    assertThat(
            findings(
                cluster,
                "cluster: { clusterCIDR: [10.96.0.0/16, 10.245.0.0/16, x] }",
                probes,
                PreflightFinding.Outcome.FAILED))
        .contains(
            "Helm v3.9.0",
            "Kubernetes v1.30.9",
            "may not patch nodes",
            "level baseline",
            "UDP 3478 on cloud1",
            "FabEdge is still installed",
            "overlaps 10.96.0.0/16",
            "contains the address of cloud2",
            "pod CIDR of edge1 is outside",
            "'x', which is not a CIDR")
        .doesNotContain("harmless");
  }

  @Test
  void rejectsAnAgentOfFabEdgeUntilItIsDeleted() {
    var running =
        InstallFixture.typical().add("Pod", "fabedge-agent-x7k2p", "spec: { nodeName: edge1 }");
    var deleted =
        InstallFixture.typical()
            .add(
                "Pod",
                "fabedge-agent-x7k2p",
                "metadata: { deletionTimestamp: '2026-11-22T10:00:00Z' }");

    assertThat(findings(running, "", PASSING, PreflightFinding.Outcome.FAILED))
        .contains("FabEdge is still installed", "migrate-from-fabedge.md");
    assertThat(findings(deleted, "", PASSING, PreflightFinding.Outcome.FAILED))
        .doesNotContain("FabEdge");
  }

  @Test
  void distinguishesAWrongClusterDnsFromAnUnreachableKubelet() {
    var cluster =
        InstallFixture.typical().node("edge2", "{ node-role.kubernetes.io/edge: '' }", "");
    var probes =
        new PreflightChecks.ProbeResults(null, null, Map.of("edge1", List.of("10.96.0.10")));
    assertThat(findings(cluster, "", probes, PreflightFinding.Outcome.WARNING))
        .contains("the pods on edge1 do not use");
    assertThat(findings(cluster, "", probes, PreflightFinding.Outcome.UNCHECKED))
        .contains("kubelet configuration of edge2");
    cluster.add("Service", "kube-dns", "spec: { clusterIPs: [10.96.0.10] }");
    assertThat(findings(cluster, "", probes, PreflightFinding.Outcome.WARNING))
        .doesNotContain("cluster-dns");
    assertThat(
            findings(
                cluster,
                "dns: { redirectKubeDNS: false }",
                probes,
                PreflightFinding.Outcome.WARNING))
        .contains("cluster-dns");
  }

  @Test
  void singleNodeMemberNeedsNoEdgesAndNoInboundPorts() {
    var cluster = InstallFixture.singleNodeK3s();
    var member = "cluster: { role: member }";
    assertThat(findings(cluster, member, PASSING, PreflightFinding.Outcome.FAILED)).isEmpty();
    assertThat(findings(cluster, member, PASSING, PreflightFinding.Outcome.WARNING)).isEmpty();
    assertThat(findings(cluster, member, PASSING, PreflightFinding.Outcome.UNCHECKED))
        .contains("from till to the host cluster");
  }

  @Test
  void productionProfileNeedsTaintedWorkersAsConnectors() {
    var cluster = InstallFixture.typical();
    var failed = PreflightFinding.Outcome.FAILED;
    var warning = PreflightFinding.Outcome.WARNING;
    assertThat(findings(cluster, "", PASSING, failed)).doesNotContain("production");
    assertThat(findings(cluster, "profile: production", PASSING, failed))
        .contains("the connector cloud1 is a control plane node");
    var values =
        "{ profile: production, cluster: { connectorNode: cloud2, moreConnectors: [{ node: cloud1"
            + " }] } }";
    assertThat(findings(cluster, values, PASSING, failed)).contains("the connector cloud1");
    assertThat(findings(cluster, values, PASSING, warning))
        .contains("kubectl taint node cloud2 selvedge.io/connector=:NoSchedule");
    cluster.node("cloud2", "{}", "spec: { taints: [{ key: selvedge.io/connector }] }");
    assertThat(findings(cluster, values, PASSING, warning)).doesNotContain("production");
  }

  @Test
  void warnsAboutKubeletsThatKubernetesCannotReach() {
    var edge =
        """
        spec: { podCIDRs: [10.244.1.0/24] },
        status: { nodeInfo: { kubeletVersion: v1.34.3 }, addresses: [{ type: InternalIP, address: %s }] }\
        """;
    var label = "{ node-role.kubernetes.io/edge: '' }";
    var failed = PreflightFinding.Outcome.FAILED;
    var warning = PreflightFinding.Outcome.WARNING;
    var cluster = InstallFixture.typical().node("edge1", label, edge.formatted("192.168.1.10"));
    assertThat(findings(cluster, "", PASSING, warning))
        .contains("kubelet-address: Kubernetes dials edge1");

    cluster.node("edge1", label, edge.formatted("10.244.1.1"));
    assertThat(findings(cluster, "", PASSING, warning)).doesNotContain("kubelet-address");
    assertThat(findings(cluster, "", PASSING, failed)).doesNotContain("cidrs");

    cluster
        .node("cloud1", "{ node-role.kubernetes.io/connector: '' }", "status: {}")
        .add("EndpointSlice", "kubernetes", "endpoints: [{ addresses: [172.16.0.4] }]");
    assertThat(findings(cluster, "", PASSING, warning)).contains("the API server runs on no Node");

    cluster.node("edge1", label, edge.formatted("10.244.1.2"));
    assertThat(findings(cluster, "", PASSING, failed)).contains("contains the address of edge1");
  }

  private static String findings(
      InstallFixture cluster,
      String values,
      PreflightChecks.ProbeResults probes,
      PreflightFinding.Outcome outcome) {
    return new PreflightChecks(cluster.facts(), cluster.plan(values))
        .run(probes, /* willPatch= */ false).stream()
            .filter(each -> each.outcome() == outcome)
            .map(PreflightFinding::text)
            .collect(Collectors.joining("\n"));
  }
}
