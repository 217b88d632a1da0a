// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.TILL;
import static io.selvedge.plan.service.GlobalServiceFixture.headless;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.memory.MemoryServiceTable;
import io.selvedge.json.Json;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IpAddress;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.services.ServiceController;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.service.ClusterSetFixture;
import io.selvedge.plan.service.GlobalServiceFixture;
import io.selvedge.plan.service.ServiceFrontend;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs the service controller with global Services, and checks its rules and explanations. */
class GlobalServiceDiagnosticsTest {
  private static final ServiceFrontend.MatchKey DERIVED =
      new ServiceFrontend.MatchKey(
          ServiceFrontend.Kind.CLUSTER_IP,
          IpAddress.parse("10.96.0.9"),
          ServiceFrontend.Protocol.TCP,
          80);

  private final GlobalServiceFixture set = new GlobalServiceFixture();
  private final MemoryServiceTable table = new MemoryServiceTable();
  private final NodeStatusRegistry status = new NodeStatusRegistry();
  private final List<NodeAgentInputEvent> published = new ArrayList<>();
  private final ServiceController controller =
      new ServiceController(
          new ServiceController.Dependencies(
              true,
              table,
              new DriverOperationCounter(),
              status,
              published::add,
              _ -> {},
              InstantSource.system(),
              () -> 0));

  @Test
  void failsOverAndExplainsChoice() {
    set.put(service("shop", DerivedServiceNames.nearest("till"), "10.96.0.9"));
    List.of(SHANGHAI, SUZHOU).forEach(each -> set.export(each, till(pod(each, EDGE))));
    reconcile(EDGE);
    assertThat(table.backends(DERIVED)).hasToString("[10.101.1.7:8080]");

    set.down(SHANGHAI);
    reconcile(EDGE);
    assertThat(table.backends(DERIVED)).hasToString("[10.102.1.7:8080]");
    assertThat(explanation())
        .contains(
            "at=till.shop.svc.global at 10.96.0.9:80/TCP, external=false, rule=cluster-region",
            "cluster=suzhou, address=10.102.1.7:8080, verdict=chosen",
            "cluster=shanghai, address=10.101.1.7:8080, verdict=down",
            "the service exists only in other clusters");
  }

  @Test
  void explainsHeadlessServiceOnNodeWithoutLocalServices() {
    List.of(SHANGHAI, SUZHOU).forEach(each -> set.export(each, headless(pod(each, EDGE))));
    reconcile(EDGE);

    assertThat(explanation())
        .contains(
            "verdict=chosen, why=in cluster shanghai, which is in the same zone",
            "verdict=not-nearest, why=a nearer cluster");
  }

  @Test
  void servesAndExplainsClusterSetIp() {
    set.export(SHANGHAI, ClusterSetFixture.exported(till(pod(SHANGHAI, EDGE)), 1));
    set.put(ClusterSetFixture.exported(headless(pod(BEIJING, EDGE)), 2));
    reconcile(EDGE);
    assertThat(explanation()).contains("has no ClusterSet IP");

    set.put(service("shop", DerivedServiceNames.clusterSet("till"), "10.96.0.9"));
    reconcile(EDGE);
    assertThat(table.backends(DERIVED)).hasToString("[10.100.1.7:8080, 10.101.1.7:8080]");
    assertThat(explanation())
        .contains(
            "at=till.shop.svc.clusterset.local at 10.96.0.9:80/TCP, external=false,"
                + " rule=cluster-set",
            "the oldest ServiceExport, which is in cluster shanghai",
            "TypeConflict: ")
        .doesNotContain("svc.global", "has no ClusterSet IP");
    assertThat(Json.toTree(ServiceImportDiagnostics.list(status.serviceState().inputs())))
        .hasToString(
            "{serviceimports=[{name=shop/till, type=ClusterSetIP, ips=[10.96.0.9], ports=[80/TCP],"
                + " clusters=[shanghai, beijing], conflicts=[TypeConflict]}]}");

    set.down(SHANGHAI);
    reconcile(EDGE);
    assertThat(table.backends(DERIVED)).hasToString("[10.100.1.7:8080]");
  }

  @Test
  void explainsServiceExportInForbiddenNamespace() {
    set.put(ClusterSetFixture.exported(service("kube-system", "till", "10.96.0.5"), 1));
    reconcile(EDGE);

    assertThat(explanation()).contains("the ServiceExport has no effect", "may not export");
  }

  @Test
  void connectorPublishesExportsOnce() {
    set.put(till(pod(BEIJING, EDGE)));
    reconcile(CONNECTOR);
    reconcile(CONNECTOR);

    assertThat(published)
        .singleElement()
        .isInstanceOfSatisfying(
            NodeAgentInputEvent.LocalExportsChanged.class,
            change -> {
              var expected = ExportedService.of(till(), List.of(pod(BEIJING, EDGE)));
              assertThat(change.parts().partNames()).containsExactly(TILL);
              assertThat(change.parts().part(TILL)).isEqualTo(expected.spec());
            });
  }

  private void reconcile(int node) {
    controller.update(
        new NodeAgentEffect.UpdateServices(
            set.services, set.view, set.snapshot(node).plan(), Map.of(), set.exports));
    controller.reconcile();
  }

  private String explanation() {
    return String.valueOf(
        Json.toTree(
            ServiceDiagnostics.local(
                status,
                set.view,
                "edge1",
                ServiceDiagnostics.findService(status.serviceState(), "till"))));
  }
}
