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
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.lab.ServiceExportManifests;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests a member whose API server, connector and pods share one machine behind a symmetric NAT,
 * with Flannel's layout, a real kube-proxy and a real CoreDNS. Requires root.
 */
@Tag("kubernetes")
@ResourceLock("large-lab")
class SingleNodeMemberIT {
  /** Only checks that Kubernetes is available. */
  @RegisterExtension
  static final BeforeAllCallback KUBERNETES = KubernetesServer.availabilityCheck();

  private static final Path MANIFESTS = Path.of("../../examples/single-node");
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String MACHINE = "till";
  private static final String NEW_PUBLIC_ADDRESS = "198.18.0.7";
  private static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
  private static final LabLifecycleManager SESSION =
      LabLifecycleManager.of("single", PROGRESS).withKubernetes();

  @AfterEach
  void down() {
    SESSION.down();
  }

  @Test
  void joinsFromBehindNatAndSurvivesRestartAndNewPublicAddress() throws Exception {
    SESSION.down();
    var lab = SESSION.upClusters(MANIFESTS, TIMEOUT);
    var host = lab.host();
    var member = lab.cluster("shop");
    join(host, member);
    PROGRESS.print("the member has joined");
    CloudPodServices.startKubeProxy(member);
    var inShop = new Client(member, "shop-client", CloudPodServices.startCoreDns(member));
    var inHq = new Client(host, "hq-client", "169.254.25.10");
    var orders = export(host, "orders", "hq-web");
    var stock = export(member, "stock", "shop-web");
    var ordersIp = inShop.awaitServedBy(orders, "hq-web");
    var stockIp = inShop.awaitServedBy(stock, "shop-web");
    inHq.awaitServedBy(stock, "shop-web");
    inShop.assertReachesImportedPod(orders, "hq-web");
    inHq.assertReachesImportedPod(stock, "shop-web");
    awaitCondition(member, "Healthy", "fabric/shop");

    PROGRESS.print("restarting Selvedge on the machine while the host is unreachable");
    host.cut(NetworkPartition.of("shop", null));
    killSelvedge(member);
    member.process(MACHINE).start();
    assertThat(member.awaitHealthy(TIMEOUT)).as("%s", member.unhealthyNodes()).isTrue();
    assertThat(inShop.awaitServedBy(stock, "shop-web")).isEqualTo(stockIp);
    assertThat(inShop.resolve(orders)).containsExactly(ordersIp);
    var prices = export(member, "prices", "shop-web");
    inShop.awaitServedBy(prices, "shop-web");
    host.healAll();
    assertThat(inShop.awaitServedBy(orders, "hq-web")).isEqualTo(ordersIp);
    inHq.awaitServedBy(prices, "shop-web");

    PROGRESS.print("changing the public address of the NAT");
    changePublicAddress(member);
    inHq.awaitServedBy(stock, "shop-web");
    inShop.awaitServedBy(orders, "hq-web");
    PROGRESS.print("the clusters are connected again");
    var counters = lab.counters().read();
    assertThat(ClearTextCounters.total(counters)).as("clear text: %s", counters).isZero();
  }

  /** Passes the token in a Secret, as the chart and {@code selvedge install} do. */
  private static void join(Lab host, Lab member) {
    host.runKubectl("wait", "cluster/shop", "--for=jsonpath={.spec.token}", "--timeout=3m");
    var token = host.runKubectl("get", "cluster/shop", "-ojsonpath={.spec.token}");
    member.runKubectl(
        "create",
        "secret",
        "generic",
        "cluster-token",
        "--namespace=selvedge",
        "--from-literal=token=" + token);
    awaitCondition(member, "Joined", "fabric/shop");
    awaitCondition(host, "Healthy", "cluster/shop");
  }

  private static void awaitCondition(Lab cluster, String condition, String object) {
    cluster.runKubectl("wait", object, "--for=condition=" + condition, "--timeout=3m");
  }

  private static ServiceExportManifests export(Lab cluster, String name, String pod) {
    var service = new ServiceExportManifests(name);
    cluster.applyManifest(
        name + ".yaml",
        service.service(cluster.fabric().authority(), List.of(cluster.podAddress(pod)))
            + service.export());
    return service;
  }

  /** Kills the JVM and the IKE daemons of the machine. */
  private static void killSelvedge(Lab member) {
    member.process(MACHINE).kill();
    var daemons =
        member.netns(MACHINE).pids().stream()
            .flatMap(pid -> ProcessHandle.of(pid).stream())
            .filter(each -> each.info().command().orElse("").contains("charon"))
            .toList();
    assertThat(daemons).isNotEmpty();
    daemons.forEach(ProcessHandle::destroyForcibly);
  }

  /** Replaces the WAN address of the member's router. The old address stops working. */
  private static void changePublicAddress(Lab member) {
    var router = member.netns("box-lan");
    var wan = member.netns("wan");
    var nextHop = router.runOrThrow("ip", "route", "show", "default").split(" ", -1)[2];
    var link =
        wan.runOrThrow("ip", "-brief", "address", "show", "to", nextHop).split("[@ ]", -1)[0];
    wan.ip(List.of("route add %s dev %s".formatted(NEW_PUBLIC_ADDRESS, link)));
    router.ip(
        List.of(
            "address flush dev wan",
            "address add %s/32 dev wan".formatted(NEW_PUBLIC_ADDRESS),
            "route add default via %s dev wan onlink".formatted(nextHop)));
  }

  /** A pod and its DNS server. */
  private record Client(Lab cluster, String pod, String dnsServer) {
    List<String> resolve(ServiceExportManifests service) {
      return DigResult.query(cluster.netns(pod), "@" + dnsServer, service.dnsName()).values();
    }

    /** Waits until a pod responds at the ClusterSet IP of a Service, and returns that IP. */
    String awaitServedBy(ServiceExportManifests service, String server) {
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(() -> {
            var found = resolve(service);
            assertThat(found).as(service.name()).singleElement().asString().startsWith("10.43.");
            assertThat(call(found.getFirst(), 80)).as(service.name()).isEqualTo(server);
          });
      return resolve(service).getFirst();
    }

    /** Connects to a pod of the other cluster at the address in its imported EndpointSlice. */
    void assertReachesImportedPod(ServiceExportManifests service, String server) {
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() -> {
            var address =
                cluster.runKubectl(
                    "get",
                    "endpointslices",
                    "-lmulticluster.kubernetes.io/service-name=" + service.name(),
                    "-ojsonpath={.items[*].endpoints[*].addresses[0]}");
            assertThat(call(address, 8080)).as(address).isEqualTo(server);
          });
    }

    private String call(String address, int port) {
      return new ServiceConnectionTester(cluster.netns(pod), address, port).once();
    }
  }
}
