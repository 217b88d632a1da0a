// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.CloudPodServices;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests a host and a member with an API server each. The member joins through a Secret, and a cloud
 * pod of the host uses global services through a real CoreDNS and a real kube-proxy. Requires root.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
class MultiClusterKubernetesIT {
  /** Only checks that Kubernetes is available. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  private static final Path MANIFESTS =
      Path.of("src/test/resources/io/selvedge/kubernetes/clusters");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String WEB = "web.default.svc.global";
  private static final String STOCK = "stock.default.svc.global";
  private static final String IMPORTED = "web.default.svc.clusterset.local";
  private static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
  private static final LabLifecycleManager SESSION =
      LabLifecycleManager.of("mck", PROGRESS).withKubernetes();

  @AfterEach
  void down() {
    SESSION.down();
  }

  @Test
  void cloudPodUsesGlobalServicesOfMemberThroughCoreDnsAndKubeProxy() throws Exception {
    SESSION.down();
    var lab = SESSION.upClusters(MANIFESTS, TIMEOUT);
    var host = lab.host();
    var member = lab.cluster("shanghai");
    join(host, member);
    PROGRESS.print("the member has joined");
    export(host, "bj-web");
    export(member, "sh-web");
    CloudPodServices.startKubeProxy(host);
    var client = new Client(host, CloudPodServices.startCoreDns(host, "shanghai.global:53"));

    client.awaitServedBy(WEB, "bj-web");
    client.awaitServedBy("shanghai." + WEB, "sh-web");
    client.awaitServedBy("web.default.shanghai.global", "sh-web");
    client.awaitResolves(STOCK, host.podAddress("bj-web"));
    for (var name :
        List.of("shanghai." + STOCK, "sh-web.shanghai." + STOCK, "stock.default.shanghai.global")) {
      client.awaitResolves(name, member.podAddress("sh-web"));
    }

    client.awaitResolves(
        "sh-web.shanghai.stock.default.svc.clusterset.local", member.podAddress("sh-web"));
    client.awaitServedBy(IMPORTED, "bj-web");
    client.awaitServedBy(IMPORTED, "sh-web");
    awaitCondition(member, "Ready", "serviceexport/web");
    var clusterSetIp = client.resolve(IMPORTED);
    assertThat(clusterSetIp.getFirst())
        .hasToString(
            host.runKubectl("get", "serviceimport/web", "-ojsonpath={.spec.ips[0]}").strip());

    PROGRESS.print("deleting the host's own endpoints");
    var clusterIp = client.resolve(WEB);
    host.runKubectl("delete", "endpointslices", "web", "stock");
    client.awaitServedBy(WEB, "sh-web");
    assertThat(client.resolve(WEB)).isEqualTo(clusterIp);

    PROGRESS.print("restarting the member's pod without its API server");
    member.disableIntentSource();
    var before = member.podAddress("sh-web");
    member.faultInjector().restart("sh-web", null, true);
    assertThat(member.podAddress("sh-web")).isNotEqualTo(before);
    client.awaitResolves(STOCK, member.podAddress("sh-web"));
    client.awaitServedBy(WEB, "sh-web");

    PROGRESS.print("disconnecting the member");
    host.cut(NetworkPartition.of("shanghai", null));
    awaitCondition(host, "Healthy=false", "globalservice/web");
    assertThat(client.resolve(IMPORTED)).isEqualTo(clusterSetIp);
    var imported = new ServiceConnectionTester(host.netns("client"), clusterSetIp.getFirst(), 80);
    await().atMost(TIMEOUT).until(imported::once, ServiceConnectionTester.REFUSED::equals);
    // One rejection must suffice, because the kernel rate-limits ICMP errors.
    var web = new ServiceConnectionTester(host.netns("client"), clusterIp.getFirst(), 80);
    await().atMost(TIMEOUT).until(web::once, ServiceConnectionTester.REFUSED::equals);
    host.healAll();
    client.awaitServedBy(WEB, "sh-web");
    var counters = lab.counters().read();
    assertThat(ClearTextCounters.total(counters)).as("clear text: %s", counters).isZero();
  }

  private static void join(Lab host, Lab member) {
    host.runKubectl("wait", "cluster/shanghai", "--for=jsonpath={.spec.token}", "--timeout=2m");
    var token = host.runKubectl("get", "cluster/shanghai", "-ojsonpath={.spec.token}");
    member.runKubectl(
        "create",
        "secret",
        "generic",
        "cluster-token",
        "--namespace=selvedge",
        "--from-literal=token=" + token);
    awaitCondition(member, "Joined", "fabric/shanghai");
    awaitCondition(host, "Healthy", "cluster/shanghai");
  }

  private static void awaitCondition(Lab cluster, String condition, String object) {
    cluster.runKubectl("wait", object, "--for=condition=" + condition, "--timeout=2m");
  }

  /** Exports web, which has a ClusterIP, and stock, which is headless, to both zones. */
  private static void export(Lab cluster, String pod) {
    var template =
        """
        ---
        apiVersion: v1
        kind: Service
        metadata: { name: %1$s, labels: { fabedge.io/global-service: "true" } }
        spec: { clusterIP: "%2$s", ports: [{ name: web, port: 80, targetPort: 8080 }] }
        ---
        apiVersion: multicluster.x-k8s.io/v1beta1
        kind: ServiceExport
        metadata: { name: %1$s }
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata: { name: %1$s, labels: { kubernetes.io/service-name: %1$s } }
        addressType: IPv4
        ports: [{ name: web, port: 8080 }]
        endpoints:
        - { addresses: [%3$s], hostname: %4$s, nodeName: cloud1, targetRef: { kind: Pod, name: %4$s } }
        """;
    var address = cluster.podAddress(pod);
    ProcessRunner.runOrThrow(
        cluster.kubectl(List.of("create", "-f", "-")),
        template.formatted("web", "", address, pod)
            + template.formatted("stock", "None", address, pod));
  }

  /** The pod that sends its queries to CoreDNS. */
  private record Client(Lab cluster, String coreDns) {
    List<String> resolve(String name) {
      return DigResult.query(cluster.netns("client"), "@" + coreDns, name).values();
    }

    void awaitResolves(String name, String address) {
      awaitEqual(name, List.of(address), () -> resolve(name));
    }

    /** Waits until a name resolves to one ClusterIP, at which only one pod responds. */
    void awaitServedBy(String name, String pod) {
      awaitEqual(
          name,
          List.of(pod),
          () -> {
            var found = resolve(name);
            return found.size() == 1 && found.getFirst().startsWith("10.96.")
                ? List.copyOf(
                    new ServiceConnectionTester(cluster.netns("client"), found.getFirst(), 80)
                        .responders(4))
                : found;
          });
    }

    private static void awaitEqual(
        String name, List<String> expected, Supplier<List<String>> actual) {
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(() -> assertThat(actual.get()).as(name).isEqualTo(expected));
    }
  }
}
