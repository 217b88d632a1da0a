// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static io.selvedge.imports.ImportFixture.exported;
import static io.selvedge.imports.ImportFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.imports.ImportFixture;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.ResourceVersionCheckpointFile;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.imports.KubeServiceImportWriter;
import io.selvedge.kube.imports.ServiceExportStatusWriter;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.Intent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests ServiceExports, ServiceImports and imported EndpointSlices on a real API server, with the
 * shipped permissions and admission policies. A fixture provides the exports of other clusters.
 */
@Tag("kubernetes")
class ServiceImportIT {
  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  private static final String DERIVED = DerivedServiceNames.clusterSet("till");
  private static final String MCS_CRDS = ChartDeployer.CHART_DIRECTORY.resolve("mcs").toString();
  private static final String CONDITIONS =
      "{range .status.conditions[*]}{.type}={.status}/{.reason}/{.observedGeneration} {end}";

  @TempDir Path state;
  private final ImportFixture fixture = new ImportFixture();
  private final AtomicReference<IntentLoadResult.@Nullable Loaded> loaded = new AtomicReference<>();
  private KubeApiConnectionConfig access;
  private KubeServiceImportWriter writer;
  private ServiceExportStatusWriter exports;
  private KubernetesIntentSource source;
  private SortedMap<String, Intent.ServiceIntent> services = new TreeMap<>();
  private long millis;

  @BeforeEach
  void prepare() throws IOException {
    ChartDeployer.apply(KUBERNETES.get());
    KUBERNETES.get().apply(SampleManifests.fabricOf(1));
    KUBERNETES.get().apply("{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }");
    access = ChartDeployer.cloudNodeAccess(KUBERNETES.get());
    writer = new KubeServiceImportWriter(access);
    exports = new ServiceExportStatusWriter(access);
    source =
        new KubernetesIntentSource(
            access,
            EnumSet.allOf(IntentObjectKind.class),
            _ -> List.of(),
            new ResourceVersionCheckpointFile(state.resolve("version")),
            0.5,
            exports);
  }

  private void start() {
    var builder = new EffectiveIntentBuilder(state.resolve("good"), _ -> List.of());
    source.start(declared -> {
      try {
        if (declared instanceof IntentSourceReadResult.Snapshot whole
            && builder.update("kubernetes", whole) instanceof IntentLoadResult.Loaded result) {
          loaded.set(result);
        }
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    });
  }

  @AfterEach
  void stop() throws IOException {
    source.close();
    writer.close();
    exports.close();
    kubectl("delete", "--ignore-not-found", "-f", MCS_CRDS);
    kubectl("delete", "nodes,fabrics", "--all");
    kubectl("delete", "namespace", "shop", "--timeout=2m");
  }

  private static String kubectl(String... arguments) throws IOException {
    return KUBERNETES.get().kubectl(arguments);
  }

  private static String get(String object, String jsonPath) throws IOException {
    return kubectl("get", object, "-nshop", "--ignore-not-found", "-ojsonpath=" + jsonPath).strip();
  }

  private static void export(String name, String version) throws IOException {
    KUBERNETES
        .get()
        .apply(
            "{ apiVersion: multicluster.x-k8s.io/%s, kind: ServiceExport, metadata: { name: %s, namespace: shop } }"
                .formatted(version, name));
  }

  /** Runs the writers until the assertion passes. Each round advances their clock by 2 s. */
  private void reconcileUntil(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInSameThread()
        .untilAsserted(() -> {
          reconcile();
          assertion.run();
        });
  }

  private void reconcile() {
    var result = loaded.get();
    if (result != null && !result.intent().services().equals(services)) {
      services = result.intent().services();
      fixture.declareOnly(services.values().stream().map(Intent.ServiceIntent::spec).toList());
    }
    var planner = fixture.planner();
    for (var id : fixture.update()) {
      writer.updateImport(id, planner.serviceImport(id));
      exports.onImportChange(id);
    }
    millis += 2_000;
    writer.reconcile(millis, Instant.now());
    exports.reconcile(services, planner, millis, Instant.now());
  }

  private void awaitValue(String object, String jsonPath, String expected) {
    reconcileUntil(() ->
        assertThat(get(object, jsonPath))
            .as("%s, with the problems %s %s", object, writer.problems(), exports.problems())
            .isEqualTo(expected));
  }

  private void awaitProblem(String text) {
    reconcileUntil(() -> assertThat(String.join("\n", writer.problems())).contains(text));
  }

  @Test
  void exportsImportsAndWithdrawsService() throws Exception {
    start();
    export("till", "v1alpha1");
    awaitValue(
        "svcex/till",
        CONDITIONS,
        "Valid=False/NoService/1 Ready=False/Failed/1 Conflict=False/NoConflicts/1");
    assertThat(KstatusIT.of(KUBERNETES.get(), "svcex/till", "-nshop")).startsWith("InProgress");

    kubectl("apply", "-f", "../../examples/mcs/till.yaml");
    awaitValue(
        "svcex/till",
        CONDITIONS,
        "Valid=True/Valid/2 Ready=True/Exported/2 Conflict=False/NoConflicts/2");
    for (var object : List.of("svcex/till", "svcim/till")) {
      reconcileUntil(() ->
          assertThat(KstatusIT.of(KUBERNETES.get(), object, "-nshop"))
              .startsWith("Current: Resource is Ready"));
    }
    awaitValue(
        "svcim/till",
        "{.status.conditions[0].reason} {.status.endpointSliceObjects}",
        "Ready Present");
    var address = get("service/" + DERIVED, "{.spec.clusterIP}");
    assertThat(get("svcim/till", "{.metadata.labels.team} {.spec}"))
        .isEqualTo(
            """
            checkout {"internalTrafficPolicy":"Cluster","ipFamilies":["IPv4"],"ips":["%s"],\
            "ports":[{"appProtocol":"http","name":"http","port":80,"protocol":"TCP"}],\
            "sessionAffinity":"None","trafficDistribution":"PreferClose","type":"ClusterSetIP"}\
            """
                .formatted(address));

    fixture.export(BEIJING, exported(till(BEIJING, 0, 8080), 1, Map.of()));
    awaitValue(
        "svcex/till",
        "{.status.conditions[2].reason}",
        "PortConflict,TrafficDistributionConflict,LabelsConflict");
    var slice = "endpointslice/" + DERIVED + "-beijing-v4-0";
    awaitValue(
        slice, "{.endpoints[*].addresses[*]} {.endpoints[*].conditions.ready}", "10.100.0.7 true");
    assertThat(get(slice, "{.metadata.labels}"))
        .contains(
            "\"kubernetes.io/service-name\":\"" + DERIVED,
            "multicluster.kubernetes.io/service-name\":\"till",
            "multicluster.kubernetes.io/source-cluster\":\"beijing",
            "endpointslice.kubernetes.io/managed-by\":\"selvedge-imports");
    fixture.down(BEIJING);
    awaitValue(slice, "{.endpoints[*].conditions.ready}", "false");
    assertImportsAreNotExportedAgain();
    assertOnlyOwnConditionsAreRestored();

    kubectl("delete", "svcex/till", "-nshop");
    awaitValue("svcim/till", "{.status.clusters[*].cluster} {.spec.ips[0]}", "beijing " + address);

    var headless = exported(till(BEIJING, 0, 8080), 1, Map.of());
    fixture.export(BEIJING, headless.withFrontend(List.of(), headless.ports()));
    awaitValue("svcim/till", "{.spec.type} {.spec.ips[*]}", "Headless");
    awaitValue(
        "endpointslice/" + DERIVED + "-beijing-v4-pods-0",
        "{.endpoints[*].addresses[*]}",
        "10.100.0.7");
    assertThat(get(slice, "{.metadata.name}")).isEmpty();

    fixture.withdraw(BEIJING);
    reconcileUntil(() ->
        assertThat(
                kubectl(
                    "get",
                    "svc,endpointslices,svcim",
                    "-nshop",
                    "-oname",
                    "-l" + IntentObjectKind.IMPORT_LABEL))
            .isEmpty());
    assertThat(writer.problems()).isEmpty();
    RbacAssertions.assertLeastPrivilege(KUBERNETES.get(), "selvedge-service-exports");
  }

  private void assertOnlyOwnConditionsAreRestored() throws IOException {
    kubectl(
        "patch",
        "svcex/till",
        "-nshop",
        "--subresource=status",
        "--type=json",
        """
        --patch=[{ op: replace, path: /status/conditions/0/reason, value: Changed },
        { op: add, path: /status/conditions/-, value: { type: Other, status: "True", reason: Other,
        message: "", lastTransitionTime: "2026-01-01T00:00:00Z" } }]\
        """);
    awaitValue(
        "svcex/till",
        "{.status.conditions[0].reason} {.status.conditions[*].type}",
        "Valid Valid Ready Conflict Other");
  }

  private void assertImportsAreNotExportedAgain() throws IOException {
    KUBERNETES
        .get()
        .apply(
            """
            apiVersion: discovery.k8s.io/v1
            kind: EndpointSlice
            metadata:
              name: other-implementation
              namespace: shop
              labels: { kubernetes.io/service-name: till, multicluster.kubernetes.io/source-cluster: far }
            addressType: IPv4
            endpoints: [{ addresses: [10.244.1.9] }]
            """);
    export(DERIVED, "v1beta1");
    awaitValue("svcex/" + DERIVED, "{.status.conditions[0].reason}", "InvalidServiceType");
    reconcileUntil(() ->
        assertThat(KstatusIT.of(KUBERNETES.get(), "svcex/" + DERIVED, "-nshop"))
            .startsWith("Failed"));
    assertThat(get("svcim", "{.items[*].metadata.name}")).isEqualTo("till");
    try (var client = new KubeApiClient(access)) {
      var names = new ArrayList<String>();
      client.list(IntentObjectKind.ENDPOINTS, 100, each -> names.add(each.getMetadata().getName()));
      assertThat(names).isNotEmpty().noneMatch(name -> name.matches("global-.*|other-.*"));
    }
  }

  @Test
  void protectsLocalObjectsFromExportedMetadataAndLeavesForeignImport() throws IOException {
    KUBERNETES
        .get()
        .apply(
            """
            apiVersion: multicluster.x-k8s.io/v1beta1
            kind: ServiceImport
            metadata: { name: till, namespace: shop }
            spec: { type: Headless, ports: [] }
            """);
    var foreign = get("svcim/till", "{.metadata.resourceVersion}");
    var hostile =
        Map.of(
            "team", "checkout",
            "app.kubernetes.io/name", "till",
            "app.kubernetes.io/managed-by", "Helm",
            "app.kubernetes.io/instance", "other",
            "meta.helm.sh/release-name", "other",
            "selvedge.io/exported-labels", "local",
            "fabedge.io/global-service", "true");
    fixture.export(BEIJING, exported(till(BEIJING, 0, 8080), 1, hostile));
    start();
    awaitProblem("ServiceImport shop/till exists but is not managed by Selvedge");
    assertThat(get("svcim/till", "{.metadata.resourceVersion}")).isEqualTo(foreign);
    try (var client = new KubeApiClient(access)) {
      var path = "/apis/multicluster.x-k8s.io/v1beta1/namespaces/shop/serviceimports/till";
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.send("DELETE", path + "?dryRun=All", null))
                  .hasMessageContaining("may write only objects with the label"));
    }

    kubectl("delete", "svcim/till", "-nshop");
    awaitValue("svcim/till", "{.status.conditions[0].status}", "True");
    var own = "\"app.kubernetes.io/managed-by\":\"selvedge-imports\",";
    assertThat(get("svcim/till", "{.metadata.labels}"))
        .isEqualTo(
            "{%s\"app.kubernetes.io/name\":\"till\",\"selvedge.io/global-service\":\"till\",\"team\":\"checkout\"}"
                .formatted(own));
    assertThat(get("svcim/till", "{.metadata.annotations}"))
        .contains("checkout")
        .doesNotContain("other", "local");
    assertThat(get("svcim/till", "{.status.conditions[0].message}"))
        .contains("meta.helm.sh/release-name");
    assertThat(get("services,endpointslices", "{.items[*].metadata}")).doesNotContain("checkout");

    kubectl("label", "svcim/till", "-nshop", "local=mine");
    fixture.export(BEIJING, exported(till(BEIJING, 0, 8080), 1, Map.of()));
    awaitValue(
        "svcim/till",
        "{.metadata.labels}{.metadata.annotations}",
        "{%s\"local\":\"mine\",\"selvedge.io/global-service\":\"till\"}".formatted(own));
  }

  @Test
  void followsCrdsThatAreMissingOutdatedOrDeleted() throws IOException {
    kubectl("delete", "-f", MCS_CRDS);
    start();
    fixture.export(BEIJING, exported(till(BEIJING, 0, 8080), 1, Map.of()));
    awaitProblem("their CRD is not installed");
    awaitValue(
        "endpointslice/" + DERIVED + "-beijing-v4-0", "{.endpoints[*].addresses[*]}", "10.100.0.7");
    var address = get("service/" + DERIVED, "{.spec.clusterIP}");

    ChartDeployer.applyEarlyMcsCrds(KUBERNETES.get());
    kubectl("create", "service", "externalname", "alias", "-nshop", "--external-name=example.org");
    export("alias", "v1alpha1");
    var imported = "serviceimports.v1alpha1.multicluster.x-k8s.io/till";
    awaitValue(imported, "{.spec.ips[0]} {.status.clusters[*].cluster}", address + " beijing");
    awaitValue(
        "serviceexports.v1alpha1.multicluster.x-k8s.io/alias",
        "{.status.conditions[0].reason}",
        "InvalidServiceType");
    assertThat(writer.problems()).isEmpty();
    assertWritesEnd();

    kubectl("delete", "-f", MCS_CRDS);
    awaitProblem("their CRD is not installed");
    ChartDeployer.apply(KUBERNETES.get());
    awaitValue(
        "serviceimports.v1beta1.multicluster.x-k8s.io/till",
        "{.spec.ips[0]} {.spec.ipFamilies[0]}",
        address + " IPv4");
  }

  /** Checks that the fields which an outdated CRD drops are not written again and again. */
  private void assertWritesEnd() {
    reconcileUntil(() -> {
      long before = writes();
      for (int round = 0; round < 20; round++) {
        reconcile();
      }
      assertThat(writes()).isEqualTo(before);
    });
  }

  private static long writes() throws IOException {
    return KUBERNETES.get().auditLog().stream()
        .filter(line -> line.matches(".*\"verb\":\"(create|update|patch|delete)\".*"))
        .count();
  }
}
