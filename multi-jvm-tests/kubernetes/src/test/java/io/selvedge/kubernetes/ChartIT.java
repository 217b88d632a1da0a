// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.RootKeyDirectory;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.setup.FirstConnectorSetup;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import io.selvedge.model.NodeRole;
import io.selvedge.node.settings.NodeIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Tests the Helm chart with the real Helm 3 and Helm 4, on a dedicated control plane without
 * kubelets.
 */
@Tag("kubernetes")
class ChartIT {
  /** Only checks that a control plane can run on this host. The tests start their own. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  static final String CHART = ChartDeployer.CHART_DIRECTORY.toString();
  private static final Path FABEDGE_VALUES =
      Path.of("src/test/resources/io/selvedge/kubernetes/fabedge-values.yaml");
  static final String REQUIRED_VALUES =
      "--set=cluster.name=beijing,cluster.connectorNode=cloud1,cluster.connectorPublicAddresses={203.0.113.9}";
  static final String CIDR_VALUES =
      "--set=cluster.clusterCIDR={10.244.0.0/16},cluster.serviceClusterIPRange={10.96.0.0/16}";

  @ParameterizedTest
  @ValueSource(strings = {"helm3", "helm4"})
  void installsUpgradesRollsBackAndUninstalls(String program) throws Exception {
    try (var cluster = ControlPlane.start()) {
      var kubeconfig = "--kubeconfig=" + cluster.kubeconfig();
      assertThat(
              helmOrFail(
                  program,
                  "install",
                  "selvedge",
                  CHART,
                  kubeconfig,
                  "--create-namespace",
                  REQUIRED_VALUES,
                  CIDR_VALUES))
          .contains("create secret generic authority");
      assertThat(isAllowed(cluster, "list", "secrets", "--namespace=selvedge")).isTrue();
      assertThat(isAllowed(cluster, "list", "secrets", "--all-namespaces")).isFalse();
      assertThat(isAllowed(cluster, "list", "nodes", "--all-namespaces")).isTrue();
      var first = hash(cluster);
      for (var framework : List.of("kubeedge", "superedge", "openyurt")) {
        helmOrFail(
            program,
            "upgrade",
            "--no-hooks",
            "selvedge",
            CHART,
            kubeconfig,
            REQUIRED_VALUES,
            CIDR_VALUES,
            "--values=%s/frameworks/%s.yaml".formatted(CHART, framework));
        assertThat(
                cluster.kubectl(
                    "get",
                    "fabric/beijing",
                    "-o",
                    "jsonpath={.spec.workloads.edges} {.spec.workloads.arguments}"))
            .isEqualTo(
                "Pods {\"enable-dns\":\"%1$s\",\"enable-proxy\":\"%1$s\"}"
                    .formatted(framework.equals("kubeedge")));
      }
      assertThat(hash(cluster)).as("the upgrade restarts only edge pods").isEqualTo(first);
      helmOrFail(
          program,
          "upgrade",
          "--no-hooks",
          "selvedge",
          CHART,
          kubeconfig,
          REQUIRED_VALUES,
          "--values=%s/frameworks/k3s.yaml".formatted(CHART),
          "--set=monitoring.dashboard=true");
      assertThat(hash(cluster)).isNotEqualTo(first);
      helmOrFail(program, "rollback", "selvedge", "1", kubeconfig);
      assertThat(hash(cluster)).isEqualTo(first);

      uninstall(program, cluster);
      assertThat(workloads(cluster)).containsExactly("daemonset.apps/uninstall");
      assertThat(
              helmOrFail(
                  program,
                  "install",
                  "selvedge",
                  CHART,
                  kubeconfig,
                  REQUIRED_VALUES,
                  "--values=" + FABEDGE_VALUES))
          .contains("have no effect", "cluster.connectorAsMediator", "keepalived");
      await()
          .untilAsserted(() ->
              assertThat(workloads(cluster))
                  .containsExactly(
                      "daemonset.apps/cloud",
                      "daemonset.apps/uninstall",
                      "fabric.selvedge.io/beijing"));
      assertThat(
              cluster.kubectl(
                  "get",
                  "fabric/beijing",
                  "-o",
                  "jsonpath={.spec.cloudCNI} {.spec.podPools[0]} {.spec.clusterCIDRs[1]}"))
          .isEqualTo("calico {\"cidr\":\"10.245.0.0/16\",\"maskSize\":26} 10.245.0.0/16");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          cluster.name=                      | cluster.name is missing: set it to the name
          cluster.connectorPublicAddresses=null | Only a member with a single node needs none
          cluster.nmae=beijing               | 'nmae' not allowed
          cluster.clusterCIDR={10.244.0.0}   | which is not a CIDR
          cluster.cniType=cilium             | 'flannel', 'calico'
          cluster.cniType=calico             | cluster.edgePodCIDR is missing
          cluster.initToken=x                | set cluster.role to member
          cluster.role=member,cluster.initToken=eyJhbGciOi | not a Selvedge cluster token
          cluster.edgeLabels={is-edge=true}  | add that label to the nodes
          monitoring.podMonitor=true         | needs the Prometheus Operator
          monitoring.rules=true              | has no PrometheusRule CRD
          connector.replicas=2               | connector.replicas must be 1
          cluster.fabricCIDR=100.71/16a      | which is not a CIDR
          profile=production                 | cluster.authorityNode is missing
          profile=production,cluster.authorityNode=cloud2 | certificates must expire
          profile=production,admission=false | needs the admission policies
          cluster.authorityNode=cloud1       | is the connector cloud1
          cluster.moreAuthorityNodes={b}     | one of two is not a majority
          cluster.moreAuthorityNodes={b,c}   | cluster.databaseSecret is missing
          cluster.moreAuthorityNodes={b,cloud1} | contain a Node twice
          cluster.authorityNode=a,cluster.moreAuthorityNodes={b,cloud1} | contains the connector cloud1
          backup.schedule=@daily             | needs backup.volume
          agent.image.digest=0123            | does not match pattern
          image.tag=20260101                 | want string
          strongswan.image.tag=5.9.9         | refers to a FabEdge image
          agent.resources.limits.memory=64M  | too low for a JVM
          cloudAgent.resources.limits.memory=64Mi | too low for a JVM
          """)
  void rejectsInvalidValueWithReason(String value, String expectedError) throws Exception {
    var result = helm("helm4", "template", CHART, REQUIRED_VALUES, CIDR_VALUES, "--set=" + value);
    assertThat(result.code()).isNotZero();
    assertThat(result.err()).contains(expectedError);
  }

  @Test
  void enrollsSeparateAuthorityOnceLabelsAreRight(@TempDir Path host) throws Exception {
    try (var cluster = ControlPlane.start()) {
      helmOrFail(
          "helm4",
          "install",
          "selvedge",
          CHART,
          "--kubeconfig=" + cluster.kubeconfig(),
          "--create-namespace",
          "--values=%s/profiles/production.yaml".formatted(CHART),
          "--set=cluster.authorityNode=cloud2,cluster.cniType=flannel,cluster.moreAuthorityNodes={cloud5,cloud6}",
          "--set=cluster.databaseSecret=db",
          "--no-hooks",
          REQUIRED_VALUES,
          CIDR_VALUES);
      cluster.apply(
          """
          apiVersion: v1
          kind: Node
          metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }
          spec: { podCIDRs: [10.244.0.0/24] }
          ---
          apiVersion: v1
          kind: Node
          metadata: { name: cloud2 }
          spec: { podCIDRs: [10.244.1.0/24] }
          ---
          apiVersion: v1
          kind: Node
          metadata: { name: worker, labels: { node-role.kubernetes.io/cloud-agent: "" } }
          ---
          apiVersion: v1
          kind: Node
          metadata: { name: unlabeled }
          """);
      var random = new SecureRandom();
      var root = RootKeyDirectory.create(host.resolve("root"), random);
      var keys = AuthorityDirectory.create(host.resolve("keys"), root.signer(), "beijing", random);
      cluster.kubectl(
          "create",
          "secret",
          "generic",
          "authority",
          "--namespace=selvedge",
          "--from-file=" + keys.path());
      var access = new KubeApiConnectionConfig(cluster.kubeconfigOf("selvedge", "cloud"));
      try (var client = new KubeApiClient(access)) {
        var config = host.resolve("node.conf");
        assertThat(
                new FirstConnectorSetup(client, "cloud1", config, host, host.resolve("token"))
                    .advance())
            .contains("the active authority to admit this node: it has not started");
        var setup = new FirstConnectorSetup(client, "cloud2", config, host, host.resolve("token"));
        for (var node : List.of("cloud2", "cloud1")) {
          var fix = String.valueOf(setup.advance());
          assertThat(fix).contains("kubectl label", node);
          cluster.kubectl(fix.replaceFirst(".*'kubectl (.*)'", "$1").split(" ", -1));
        }
        assertThat(setup.advance()).isNull();
      }
      assertThat(NodeIdentity.load(host.resolve("enrollment")).grant().roles())
          .containsExactly(NodeRole.CLOUD);
      assertThat(
              new AuthorityDirectory(host.resolve("authority"))
                  .registrationStore()
                  .read()
                  .approved())
          .hasToString("{cloud2=authority, worker=cloud-agent}");
      assertThat(
              cluster.kubectl(
                  "get",
                  "daemonset/cloud",
                  "--namespace=selvedge",
                  "-o",
                  "jsonpath={.spec.template.spec.affinity}"))
          .as("no label brings the operator's token to another host")
          .contains("cloud2", "cloud5", "DoesNotExist")
          .doesNotContain("\"Exists\"");
      assertThat(cluster.kubectl("get", "secrets", "--namespace=selvedge", "-o", "name"))
          .doesNotContain("authority");
      assertThat(permissions(cluster, "agent")).isEqualTo(permissions(cluster, "unknown"));
    }
  }

  @Test
  void viewersMayOnlyForwardThePortsOfTheConsolePod() throws Exception {
    try (var cluster = ControlPlane.start()) {
      helmOrFail(
          "helm4",
          "install",
          "selvedge",
          CHART,
          "--kubeconfig=" + cluster.kubeconfig(),
          "--create-namespace",
          REQUIRED_VALUES,
          CIDR_VALUES,
          "--set-json=console.viewers=[{\"kind\":\"ServiceAccount\",\"name\":\"viewer\",\"namespace\":\"selvedge\"}]");

      var granted = new ArrayList<>(words(permissions(cluster, "viewer")));
      granted.removeAll(words(permissions(cluster, "unknown")));

      assertThat(granted)
          .containsExactlyInAnyOrder(
              "pods [] [console-0] [get]", "pods/portforward [] [console-0] [get create]");
      assertThat(
              cluster.kubectl("get", "statefulset/console", "--namespace=selvedge", "-o", "json"))
          .doesNotContain("hostNetwork", "hostPID", "privileged\"");
    }
  }

  private static List<String> words(List<String> lines) {
    return lines.stream().map(line -> line.strip().replaceAll(" +", " ")).toList();
  }

  private static List<String> permissions(ControlPlane cluster, String account) throws IOException {
    var user = "--as=system:serviceaccount:selvedge:" + account;
    return cluster
        .kubectl("auth", "can-i", "--list", "--namespace=selvedge", user)
        .lines()
        .sorted()
        .toList();
  }

  @Test
  void installsSingleNodeMemberWithTheValuesFromTheGuide(@TempDir Path directory) throws Exception {
    var guide = Files.readString(Path.of("../../docs/how-to/connect-clusters.md"));
    var section = guide.substring(guide.indexOf("## Join a single-node cluster"));
    var values = section.split("```yaml", -1)[1].split("```", -1)[0];
    var file =
        Files.writeString(
            directory.resolve("values.yaml"),
            values.replace("TOKEN", "selvedge-cluster-abc").replace("NODE", "till"));
    try (var cluster = ControlPlane.start()) {
      helmOrFail(
          "helm4",
          "install",
          "selvedge",
          CHART,
          "--kubeconfig=" + cluster.kubeconfig(),
          "--create-namespace",
          "--values=" + file);
      assertThat(workloads(cluster))
          .containsExactly("daemonset.apps/cloud", "fabric.selvedge.io/shop");
      assertThat(cluster.kubectl("get", "fabric/shop", "-ojsonpath={.spec.connectors}"))
          .isEqualTo("[{\"node\":\"till\"}]");
    }
  }

  @Test
  void givesTheAuthorityPodOnlyTheNodeSettingsThatCertainlySelectIt() throws Exception {
    var settings =
        """
        --set-json=nodeSettings=[{"settings":{"dns.ttl":"1 s"}},\
        {"nodeSelector":{"selvedge.io/site":"a"},"settings":{"dns.ttl":"2s"}},\
        {"nodeSelector":{"node-role.kubernetes.io/connector":""},"settings":{"uplinks":[]}}]\
        """;
    var rendered = helmOrFail("helm4", "template", CHART, REQUIRED_VALUES, CIDR_VALUES, settings);
    assertThat(rendered)
        .contains("value: '[{\"dns.ttl\":\"1 s\"},{\"uplinks\":[]}]'", "{\"dns.ttl\":\"2s\"}")
        .containsPattern("(?s)selvedge.io/hash: \"?(\\w{12}).*authorityHash: \"\\1\"");
  }

  @Test
  void servesMetricsWithoutPrometheusOperator() throws Exception {
    assertThat(
            helmOrFail(
                "helm4",
                "template",
                CHART,
                REQUIRED_VALUES,
                CIDR_VALUES,
                "--set=monitoring.metrics=true"))
        .contains("metrics.cloud-port=7951", "metrics: true")
        .doesNotContain("monitoring.coreos.com");
  }

  @Test
  void storesTokenOfMemberOnlyInSecret() throws Exception {
    var token = "selvedge-cluster-abc";
    var encoded = Base64.getEncoder().encodeToString(token.getBytes(StandardCharsets.UTF_8));
    assertThat(
            helmOrFail(
                "helm4",
                "template",
                CHART,
                REQUIRED_VALUES,
                CIDR_VALUES,
                "--set=cluster.role=member,cluster.zone=pudong,cluster.region=east,cluster.initToken="
                    + token))
        .contains(
            "selvedge.io/cluster-token-secret: cluster-token",
            "zone: \"pudong\"",
            "region: \"east\"")
        .containsOnlyOnce(encoded)
        .doesNotContain(token);
  }

  @ParameterizedTest
  @CsvSource({
    "admission=false, true",
    "globalServices=null, true",
    "globalServices.writeObjects=false, false"
  })
  void grantsWriteAccessForGlobalServicesUnlessDisabled(String value, boolean granted)
      throws Exception {
    var manifests =
        helmOrFail("helm4", "template", CHART, REQUIRED_VALUES, CIDR_VALUES, "--set=" + value);
    assertThat(manifests.contains("kind: ClusterRole, name: selvedge-imports")).isEqualTo(granted);
  }

  @Test
  void documentsEveryFabEdgeValue() throws IOException {
    var page = Files.readString(Path.of("../../docs/reference/helm-values.md"));
    JsonNode values =
        new ObjectMapper()
            .valueToTree(
                new Load(LoadSettings.builder().build())
                    .loadFromString(Files.readString(FABEDGE_VALUES)));
    values
        .properties()
        .forEach(part ->
            part.getValue()
                .fieldNames()
                .forEachRemaining(name ->
                    assertThat(page)
                        .containsAnyOf(
                            "`%s.%s`".formatted(part.getKey(), name),
                            "`%s.*`".formatted(part.getKey()))));
  }

  @Test
  void usesNoLookupAndMatchesProjectVersion() throws IOException {
    try (var templates = Files.list(ChartDeployer.CHART_DIRECTORY.resolve("templates"))) {
      assertThat(templates)
          .isNotEmpty()
          .allSatisfy(file -> assertThat(file).content().doesNotContain("lookup"));
    }
    var version =
        Files.readString(ChartDeployer.CHART_DIRECTORY.resolve("Chart.yaml"))
            .replaceFirst("(?s).*appVersion: (\\S+).*", "$1");
    assertThat(Path.of("pom.xml")).content().contains("<version>%s</version>".formatted(version));
  }

  /** Uninstalls the release, and completes the pod of its cleanup Job as a kubelet would. */
  private static void uninstall(String program, ControlPlane cluster) throws Exception {
    try (var threads = Executors.newSingleThreadExecutor()) {
      var kubeconfig = "--kubeconfig=" + cluster.kubeconfig();
      var helm = threads.submit(() -> helmOrFail(program, "uninstall", "selvedge", kubeconfig));
      var pod =
          await()
              .atMost(Duration.ofMinutes(2))
              .until(
                  () ->
                      cluster.kubectl(
                          "get",
                          "pods",
                          "--namespace=selvedge",
                          "--selector=job-name=clean-nodes",
                          "--output=name"),
                  name -> !name.isBlank());
      cluster.kubectl(
          "auth",
          "can-i",
          "patch",
          "nodes",
          "--subresource=status",
          "--all-namespaces",
          "--as=system:serviceaccount:selvedge:clean-nodes");
      cluster.kubectl(
          "patch",
          pod.strip(),
          "--namespace=selvedge",
          "--subresource=status",
          "--patch=status: { phase: Succeeded }");
      helm.get();
    }
    assertThat(cluster.kubectl("get", "clusterroles,clusterrolebindings", "--output=name"))
        .doesNotContain("selvedge");
  }

  private static List<String> workloads(ControlPlane cluster) throws IOException {
    return cluster
        .kubectl("get", "daemonsets,fabrics", "--namespace=selvedge", "-o", "name")
        .lines()
        .toList();
  }

  private static String hash(ControlPlane cluster) throws IOException {
    return cluster.kubectl(
        "get",
        "daemonset/cloud",
        "--namespace=selvedge",
        "-o",
        "jsonpath={.spec.template.metadata.annotations}");
  }

  private static boolean isAllowed(ControlPlane cluster, String verb, String resource, String scope)
      throws IOException {
    try {
      cluster.kubectl(
          "auth", "can-i", verb, resource, scope, "--as=system:serviceaccount:selvedge:cloud");
      return true;
    } catch (IOException denied) {
      assertThat(denied).hasMessage("no");
      return false;
    }
  }

  static String helmOrFail(String program, String... arguments) throws Exception {
    var result = helm(program, arguments);
    assertThat(result.code()).as(result.err()).isZero();
    assertThat(result.err()).doesNotContain("unknown field");
    return result.out();
  }

  private static ProcessRunner.Result helm(String program, String... arguments) throws Exception {
    var command =
        new ArrayList<>(
            List.of(
                KubernetesBinaries.find(Path.of("../.."), program).path(program),
                "--namespace=selvedge"));
    command.addAll(List.of(arguments));
    return ProcessRunner.run(command, "");
  }
}
