// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.testkit.SharedFixture;
import io.selvedge.testkit.SharesFixture;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests ServiceExports in the manifest directories of {@code examples/multi-cluster}. Beijing and
 * suzhou export two Services, and a pod on shanghai's edge uses them while clusters fail and
 * shanghai cannot read its manifests. Requires root.
 */
@Tag("lab")
@SharesFixture("example-clusters")
@ResourceLock("large-lab")
class MultiClusterServiceExportIT {
  @RegisterExtension static final SharedFixture<ExampleClusters> FIXTURE = ExampleClusters.shared();

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String ORDERS = "orders.default.svc.clusterset.local";
  private static final String DB = "db.default.svc.clusterset.local";

  private MultiClusterLab lab;

  @BeforeEach
  void up() {
    FIXTURE.get().connect();
    lab = FIXTURE.get().lab();
  }

  @AfterEach
  void deleteServices() {
    List.of("beijing", "suzhou")
        .forEach(cluster -> lab.cluster(cluster).deleteManifest("exported.yaml", ""));
  }

  @Test
  void servesExportsDuringPartitionsUntilTheyAreDeleted() {
    var beijing = export("beijing", "bj-cloud", "v1beta1", 80);
    var suzhou = export("suzhou", "sz-cloud", "v1alpha1", 81);

    awaitEqual(
        "a ClusterSet IP",
        true,
        () -> resolve(ORDERS).stream().anyMatch(each -> each.startsWith("10.96.")));
    var address = resolve(ORDERS).getFirst();
    awaitResponders(address, 79, "bj-cloud", "sz-cloud");
    awaitResponders(address, 80, "bj-cloud");
    awaitResponders(address, 81, "sz-cloud");
    awaitEqual("the pods of " + DB, Set.of(beijing, suzhou), () -> Set.copyOf(resolve(DB)));
    assertThat(dig("orders.default.svc.global").status()).isEqualTo("NXDOMAIN");
    assertThat(lab.selvedge("shanghai", "service", "orders", "--from", "edge1"))
        .contains(ORDERS, "all reachable clusters", "PortConflict");

    lab.cluster("shanghai").disableIntentSource();
    lab.host().cut(NetworkPartition.of("beijing", null));
    awaitResponders(address, 79, "sz-cloud");
    awaitEqual("the pods of " + DB, List.of(suzhou), () -> resolve(DB));
    assertThat(resolve("bj-cloud.beijing." + DB)).containsExactly(beijing);

    lab.cluster("suzhou").faultInjector().restart("sz-cloud", null, true);
    var moved = lab.cluster("suzhou").podAddress("sz-cloud");
    assertThat(moved).isNotEqualTo(suzhou);
    awaitEqual("the moved pod", List.of(moved), () -> resolve("sz-cloud.suzhou." + DB));
    awaitResponders(address, 79, "sz-cloud");

    lab.host().healAll();
    lab.cluster("shanghai").restoreIntentSource();
    awaitResponders(address, 79, "bj-cloud", "sz-cloud");
    assertThat(resolve(ORDERS)).containsExactly(address);

    lab.cluster("beijing").deleteManifest("exports.yaml", "");
    awaitResponders(address, 79, "sz-cloud");
    lab.cluster("suzhou").deleteManifest("exports.yaml", "");
    awaitEqual("the status of " + ORDERS, "NXDOMAIN", () -> dig(ORDERS).status());
    assertThat(ClearTextCounters.total(lab.counters().read())).as("clear text").isZero();
  }

  /**
   * Exports a ClusterIP Service and a headless Service, and returns the address of their pod.
   *
   * @param ownPort a port that only this cluster has, unlike port 79
   */
  private String export(String cluster, String pod, String version, int ownPort) {
    var address = lab.cluster(cluster).podAddress(pod);
    var service =
        """
        ---
        apiVersion: v1
        kind: Service
        metadata: { name: %1$s }
        spec:
          clusterIP: %2$s
          ports: [{ name: all, port: 79 }, { name: p%3$d, port: %3$d }]
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata: { name: %1$s-1, labels: { kubernetes.io/service-name: %1$s } }
        addressType: IPv4
        ports: [{ name: all, port: 8080 }, { name: p%3$d, port: 8080 }]
        endpoints:
          - { addresses: [%4$s], hostname: %5$s, nodeName: cloud1, targetRef: { kind: Pod, name: %5$s } }
        """;
    var export =
        """
        ---
        apiVersion: multicluster.x-k8s.io/%s
        kind: ServiceExport
        metadata: { name: %s }
        """;
    lab.cluster(cluster)
        .applyManifest(
            "exported.yaml",
            service.formatted("orders", "10.96.0.90", ownPort, address, pod)
                + service.formatted("db", "None", ownPort, address, pod));
    lab.cluster(cluster)
        .applyManifest(
            "exports.yaml", export.formatted(version, "orders") + export.formatted(version, "db"));
    return address;
  }

  private void awaitResponders(String address, int port, String... pods) {
    var client =
        new ServiceConnectionTester(lab.cluster("shanghai").netns("sh-edge"), address, port);
    awaitEqual("the pods at port " + port, Set.of(pods), () -> client.responders(10));
  }

  private static void awaitEqual(String description, Object expected, Supplier<Object> actual) {
    if (!Await.until(TIMEOUT, () -> expected.equals(actual.get()))) {
      assertThat(actual.get()).as(description).isEqualTo(expected);
    }
  }

  private List<String> resolve(String name) {
    return dig(name).values();
  }

  private DigResult dig(String name) {
    return DigResult.query(lab.cluster("shanghai").netns("sh-edge"), name);
  }
}
