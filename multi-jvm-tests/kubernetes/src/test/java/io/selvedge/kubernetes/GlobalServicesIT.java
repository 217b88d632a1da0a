// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static io.selvedge.imports.ImportFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.imports.ImportFixture;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.imports.KubeServiceImportWriter;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.ServiceSpec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the objects of global services, and the permissions to write them, on a real API server.
 */
@Tag("kubernetes")
class GlobalServicesIT {
  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  private static final String NEAREST = DerivedServiceNames.nearest("till");

  private final ImportFixture fixture = new ImportFixture();
  private KubeApiConnectionConfig access;
  private KubeServiceImportWriter writer;
  private long millis;

  @BeforeEach
  void start() throws IOException {
    ChartDeployer.apply(KUBERNETES.get());
    access = ChartDeployer.cloudNodeAccess(KUBERNETES.get());
    writer = new KubeServiceImportWriter(access);
  }

  @AfterEach
  void stop() throws IOException {
    writer.close();
    kubectl(
        "delete",
        "services,endpointslices,globalservices,serviceimports",
        "--all-namespaces",
        "-l",
        "app.kubernetes.io/managed-by=selvedge-imports");
    kubectl("delete", "namespace", "shop", "--ignore-not-found", "--wait=false");
    kubectl("delete", "configmap", "coredns", "-n", "kube-system", "--ignore-not-found");
  }

  private static String kubectl(String... arguments) throws IOException {
    return KUBERNETES.get().kubectl(arguments);
  }

  private static String get(String object, String jsonPath) throws IOException {
    return kubectl("get", object, "-n", "shop", "--ignore-not-found", "-o", "jsonpath=" + jsonPath);
  }

  /** Runs the writer until the assertion passes. Each round advances its clock by two seconds. */
  private void reconcileUntil(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .untilAsserted(() -> {
          var planner = fixture.planner();
          for (var id : fixture.update()) {
            writer.update(id, planner.get(id));
            writer.updateImport(id, planner.serviceImport(id));
          }
          writer.updateDns(planner.dnsService(List.of(), 1053));
          millis += 2_000;
          writer.reconcile(millis, Instant.now());
          writer.checkCorefile(planner.hasImports(), millis);
          assertion.run();
        });
  }

  @Test
  void reportsMissingRoleOnlyWhileGlobalServiceExists() throws IOException {
    kubectl("delete", "clusterrolebinding", "selvedge-imports");
    fixture.export(BEIJING, till(BEIJING, 0, 8080));
    reconcileUntil(() ->
        assertThat(String.join("\n", writer.problems()))
            .contains("forbidden", "globalServices.writeObjects"));

    fixture.withdraw(BEIJING);
    reconcileUntil(() -> assertThat(writer.problems()).isEmpty());
  }

  @Test
  void maintainsObjectsWithMinimalPermissions() throws IOException {
    kubectl(
        "create", "configmap", "coredns", "-n", "kube-system", "--from-literal=Corefile=.:53 {}");
    fixture.export(BEIJING, till(BEIJING, 0, 8080));
    reconcileUntil(() ->
        assertThat(String.join("\n", writer.problems()))
            .contains("kubectl create namespace shop", "CoreDNS does not forward"));
    assertThat(kubectl("get", "endpointslices", "-n", "selvedge"))
        .containsPattern("fabdns-v4-0 +IPv4 +1053,1053 +10.101.0.1");

    kubectl("create", "namespace", "shop");
    reconcileUntil(() ->
        assertThat(kubectl("get", "gsvc", "-n", "shop"))
            .containsPattern("till +ClusterIP +True +Managed +True +True +False"));
    var address = get("service/" + NEAREST, "{.spec.clusterIP}");
    assertThat(address).startsWith("10.96.");

    failOverToClusterWithMorePorts();
    assertThat(get("service/" + NEAREST, "{.spec.clusterIP} {.spec.ports[*].port}"))
        .isEqualTo(address + " 80 443");
    assertRestartWritesNothing();
    assertIntentExcludesManagedObjects();

    fixture.withdraw(BEIJING);
    var remote = ImportFixture.exported(till(SUZHOU, 0, 9090), 1, Map.of());
    fixture.export(SUZHOU, remote.withFrontend(List.of(), remote.ports()));
    reconcileUntil(() ->
        assertThat(
                get(
                    "gsvc/till",
                    "{.spec.type} {.spec.endpoints[*].addresses[*]}"
                        + " {.spec.endpoints[*].targetRef.name}"))
            .isEqualTo("Headless 10.102.0.7 till-0"));
    fixture.withdraw(SUZHOU);
    reconcileUntil(() ->
        assertThat(
                get(
                    "services,endpointslices,globalservices,serviceimports",
                    "{.items[*].metadata.name}"))
            .isEmpty());
    assertThat(writer.problems()).isEmpty();
    RbacAssertions.assertLeastPrivilege(KUBERNETES.get(), "selvedge-imports");
  }

  private void failOverToClusterWithMorePorts() throws IOException {
    var remote = ImportFixture.exported(till(SUZHOU, 0, 9090), 1, Map.of());
    var ports = new TreeSet<>(remote.ports());
    ports.add(new ServiceSpec.Port("https", "TCP", 443, 8443, 0));
    fixture.export(SUZHOU, remote.withFrontend(remote.clusterIps(), ports));
    fixture.down(BEIJING);
    reconcileUntil(() ->
        assertThat(
                get(
                    "endpointslice/" + NEAREST + "-v4-0",
                    "{.endpoints[*].addresses[*]} {.ports[*].port}"))
            .isEqualTo("10.102.0.7 9090 8443"));
    assertThat(get("gsvc/till", "{.status}"))
        .contains(
            "PortConflict",
            "cluster beijing is unreachable, and its data is from 2026-01-01T00:00:00Z");
    reconcileUntil(() ->
        assertThat(KstatusIT.of(KUBERNETES.get(), "gsvc/till", "-nshop"))
            .startsWith("Current: Resource is Ready"));
  }

  private void assertRestartWritesNothing() throws IOException {
    long before = writes();
    writer.close();
    writer = new KubeServiceImportWriter(access);
    writer.update(ImportFixture.TILL, fixture.till());
    writer.updateImport(ImportFixture.TILL, fixture.tillImport());
    writer.markComplete();
    reconcileUntil(
        () -> assertThat(writer.problems()).singleElement().asString().contains("CoreDNS"));
    assertThat(writes()).isEqualTo(before);
  }

  private static long writes() throws IOException {
    return KUBERNETES.get().auditLog().stream()
        .filter(line -> line.matches(".*\"verb\":\"(create|update|delete)\".*"))
        .count();
  }

  private void assertIntentExcludesManagedObjects() throws IOException {
    var names = new ArrayList<String>();
    try (var client = new KubeApiClient(access)) {
      for (var kind : List.of(IntentObjectKind.ENDPOINTS, IntentObjectKind.GLOBAL_SERVICE)) {
        client.list(kind, 100, object -> names.add(object.getMetadata().getName()));
      }
    }
    assertThat(names).contains("fabdns-v4-0").noneMatch(name -> name.contains("till"));
  }

  @Test
  void admissionPolicyProtectsOtherServices() throws IOException {
    var label = "\"app.kubernetes.io/managed-by\":\"selvedge-imports\"";
    try (var client = new KubeApiClient(access)) {
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThatThrownBy(() ->
                      client.send(
                          "DELETE",
                          "/api/v1/namespaces/default/services/kubernetes?dryRun=All",
                          null))
                  .hasMessageContaining("may write only objects with the label"));
      var slice =
          "{\"metadata\":{\"name\":\"a\",\"labels\":{%s,\"kubernetes.io/service-name\":\"kubernetes\"}},\"addressType\":\"IPv4\"}"
              .formatted(label);
      assertThatThrownBy(() ->
              client.send(
                  "POST",
                  "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
                  KubeApiClient.JSON.readTree(slice)))
          .hasMessageContaining("may write only derived Services");
      var service =
          "{\"metadata\":{\"name\":\"%s\",\"labels\":{%s}},\"spec\":{\"ports\":[{\"port\":80}],\"externalIPs\":[\"192.0.2.1\"]}}"
              .formatted(NEAREST, label);
      assertThatThrownBy(() ->
              client.send(
                  "POST",
                  "/api/v1/namespaces/default/services",
                  KubeApiClient.JSON.readTree(service)))
          .hasMessageContaining("without a selector or external IPs");
    }
  }
}
