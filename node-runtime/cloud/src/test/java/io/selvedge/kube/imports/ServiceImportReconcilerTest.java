// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import static io.selvedge.imports.ImportFixture.TILL;
import static io.selvedge.imports.ImportFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.imports.DerivedClusterIpService;
import io.selvedge.imports.ImportFixture;
import io.selvedge.imports.ImportedEndpoint;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.testing.TestCluster;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ServiceImportReconcilerTest {
  private static final String NEAREST = DerivedServiceNames.nearest("till");
  private static final ServiceImportObjectKey SERVICE =
      new ServiceImportObjectKey(ServiceImportObjectKind.SERVICE, "shop", NEAREST);
  private static final ServiceImportObjectKey SLICE =
      new ServiceImportObjectKey(ServiceImportObjectKind.SLICE, "shop", NEAREST + "-v4-0");
  private static final ServiceImportObjectKey GLOBAL =
      new ServiceImportObjectKey(ServiceImportObjectKind.GLOBAL_SERVICE, "shop", "till");

  private static final String DERIVED = DerivedServiceNames.clusterSet("till");
  private static final ServiceImportObjectKey IMPORT =
      new ServiceImportObjectKey(ServiceImportObjectKind.SERVICE_IMPORT, "shop", "till");

  private final ImportFixture fixture = new ImportFixture();
  private final Map<String, ObjectNode> stored = new TreeMap<>();
  private final List<String> requests = new ArrayList<>();
  private ServiceImportReconciler reconciler = new ServiceImportReconciler();
  private long version;
  private long millis;

  ServiceImportReconcilerTest() {
    fixture.export(BEIJING, till(BEIJING, 0, 8080));
    reconciler.observeNamespace("shop", true);
    desireTill();
  }

  private void desireTill() {
    reconciler.desire(TILL, GlobalServiceObjects.of(fixture.till()));
  }

  /** Behaves like an API server without validation, defaults and watches. */
  private ObjectNode send(String method, String path, JsonNode body) {
    var object = (ObjectNode) body.deepCopy();
    var target =
        method.equals("POST")
            ? path + "/" + object.at("/metadata/name").asText()
            : path.replace("/status", "");
    requests.add(method + " " + target);
    if (method.equals("DELETE")) {
      return Objects.requireNonNull(stored.remove(target));
    }
    if (method.equals("POST") && stored.containsKey(target)) {
      throw new KubernetesClientException("already exists", 409, null);
    }
    object.withObject("/metadata").put("resourceVersion", Long.toString(++version));
    stored.put(target, object.deepCopy());
    return object;
  }

  /** Lets a minute pass, and returns the requests that follow. */
  private List<String> reconcile() {
    requests.clear();
    millis += 60_000;
    assertThat(reconciler.reconcile(this::send, millis, Instant.ofEpochMilli(millis))).isFalse();
    return List.copyOf(requests);
  }

  private void restart() {
    reconciler = new ServiceImportReconciler();
    for (var kind : ServiceImportObjectKind.values()) {
      stored.values().stream()
          .filter(object -> object.path("kind").asText().equals(kind.kindName()))
          .forEach(object -> reconciler.observe(kind, object.deepCopy(), false));
    }
    reconciler.observeNamespace("shop", true);
  }

  private ObjectNode get(ServiceImportObjectKey key) {
    return Objects.requireNonNull(stored.get(key.path()));
  }

  private void desireImport() {
    reconciler.setWatchesImports(true);
    reconciler.desire(TILL, ServiceImportObjects.of(fixture.tillImport()));
  }

  private ObjectNode importedSlice(String suffix) {
    return get(new ServiceImportObjectKey(ServiceImportObjectKind.SLICE, "shop", DERIVED + suffix));
  }

  /** Returns an exported Service whose pod has a hostname and a zone. */
  private static ServiceSpec statefulTill(TestCluster cluster, String distribution) {
    var service = till(cluster, 0, 8080);
    var attributes =
        new ServiceSpec.PodAttributes(
            ServiceSpec.EndpointCondition.READY,
            "west",
            "till-0",
            List.of(),
            List.of(),
            new TreeMap<>(),
            Collections.emptySortedSet());
    var none = new TreeMap<String, String>();
    return service
        .withPods(List.of(service.pods().getFirst().withAttributes(attributes)))
        .withExport(
            new ServiceExportSettings(
                1, none, none, none, List.of(IpFamily.IPV4), false, distribution));
  }

  @Test
  void labelsSlicesOfHeadlessImportForCoreDnsAndHidesThemFromKubeProxy() {
    var service = statefulTill(SHANGHAI, "PreferClose");
    fixture.declare(service.withFrontend(List.of(), service.ports()));
    desireImport();
    reconcile();

    var slice = importedSlice("-shanghai-v4-pods-0");
    assertThat(slice.at("/metadata/labels").toString())
        .contains("\"kubernetes.io/service-name\":\"" + DERIVED, "service.kubernetes.io/headless");
    assertThat(slice.at("/endpoints/0/hostname").asText()).isEqualTo("till-0");
    assertThat(slice.toString()).doesNotContain("hints");
  }

  @Test
  void addsHintsOnlyToLocalEndpointsWithTrafficDistribution() {
    fixture.export(SUZHOU, statefulTill(SUZHOU, ""));
    var zone = "\"forZones\":[{\"name\":\"west\"}]";
    var node = "\"forNodes\":[{\"name\":\"cloud1\"}]";
    for (var expected :
        List.of(
            Map.entry("PreferSameNode", "{" + zone + "," + node + "}"),
            Map.entry("PreferClose", "{" + zone + "}"),
            Map.entry("", ""))) {
      fixture.declare(statefulTill(SHANGHAI, expected.getKey()));
      desireImport();
      reconcile();

      assertThat(importedSlice("-shanghai-v4-0").at("/endpoints/0/hints"))
          .hasToString(expected.getValue());
      assertThat(importedSlice("-suzhou-v4-0").toString())
          .doesNotContain("hints", "headless", "hostname");
    }
  }

  @Test
  void attachesNoObjectToForeignServiceImport() {
    stored.put(IMPORT.path(), JsonNodeFactory.instance.objectNode());
    fixture.export(BEIJING, statefulTill(BEIJING, ""));
    desireImport();
    reconcile();
    assertThat(stored.toString()).doesNotContain("multicluster.kubernetes.io");
    assertThat(importedSlice("-beijing-v4-0").toString()).contains("10.100.0.7");
    assertThat(reconcile()).containsExactly("POST " + IMPORT.path());

    stored.remove(IMPORT.path());
    reconcile();
    assertThat(importedSlice("-beijing-v4-0").toString())
        .contains(IntentObjectKind.MCS_SERVICE_LABEL, IntentObjectKind.MCS_CLUSTER_LABEL);
  }

  @Test
  void retainsImportWhileRestartedNodeHasOnlySomeRecords() {
    var local = statefulTill(SHANGHAI, "");
    fixture.declare(local);
    fixture.declare(
        ServiceSpec.tombstone("shop", DERIVED)
            .withFrontend(List.of(IpAddress.parse("10.96.200.1")), local.ports()));
    fixture.export(BEIJING, statefulTill(BEIJING, ""));
    desireImport();
    reconcile();

    restart();
    fixture.withdraw(BEIJING);
    fixture.declareOnly(List.of(local));
    desireImport();
    assertThat(reconcile()).isEmpty();

    reconciler.markComplete();
    reconcile();
    assertThat(stored.toString()).doesNotContain("beijing", "10.96.200.1");
  }

  /** Desires the import of {@code shop/till} in many other namespaces. */
  private void desireCopies(int count) {
    var objects = ServiceImportObjects.of(fixture.tillImport());
    for (int i = 0; i < count; i++) {
      var namespace = "copy" + i;
      var copies = new TreeMap<ServiceImportObjectKey, ObjectNode>();
      objects.forEach((key, object) -> {
        var copy = object.deepCopy();
        copy.withObject("/metadata").put("namespace", namespace);
        copies.put(new ServiceImportObjectKey(key.kind(), namespace, key.name()), copy);
      });
      reconciler.observeNamespace(namespace, true);
      reconciler.desire(namespace, copies);
    }
  }

  private void allocateClusterSetIp() {
    fixture.declare(
        ServiceSpec.tombstone("shop", DERIVED)
            .withFrontend(List.of(IpAddress.parse("10.96.200.1")), till(BEIJING, 0, 8080).ports()));
  }

  /** Writes one batch of a longer backlog, and returns its requests. */
  private List<String> reconcileBatch() {
    requests.clear();
    assertThat(reconciler.reconcile(this::send, millis, Instant.EPOCH)).isTrue();
    return List.copyOf(requests);
  }

  @Test
  void completesEachImportOfLargeImportBeforeTheNext() {
    fixture.export(BEIJING, statefulTill(BEIJING, ""));
    allocateClusterSetIp();
    desireCopies(100);
    reconciler.reset();
    reconciler.setWatchesImports(true);
    IntStream.range(0, 100).forEach(i -> reconciler.observeNamespace("copy" + i, true));

    assertThat(reconcileBatch().subList(0, 4))
        .allMatch(request -> request.contains("/copy0/"))
        .anyMatch(request -> request.contains("/serviceimports/"));
  }

  @Test
  void writesServiceImportOfLargeImportAsSoonAsItsAddressIsKnown() {
    reconcile();
    fixture.export(BEIJING, statefulTill(BEIJING, ""));
    reconciler.setWatchesImports(true);
    desireCopies(100);
    assertThat(reconcileBatch()).noneMatch(request -> request.contains("/serviceimports/"));

    allocateClusterSetIp();
    desireCopies(1);

    assertThat(reconcileBatch().getFirst()).endsWith("/copy0/serviceimports/till");
  }

  @Test
  void failsOverBeforeContinuingLargeImport() {
    fixture.export(SUZHOU, till(SUZHOU, 0, 9090));
    desireTill();
    reconcile();
    fixture.export(BEIJING, statefulTill(BEIJING, ""));
    desireCopies(100);
    reconcileBatch();

    fixture.down(BEIJING);
    desireTill();

    assertThat(reconcileBatch())
        .startsWith("PUT " + SLICE.path())
        .contains("DELETE " + SLICE.path().replace("-v4-0", "-v4-1"));
  }

  @Test
  void writesNothingAfterRestart() {
    reconcile();
    restart();
    assertThat(reconcile()).isEmpty();
    desireTill();
    reconciler.markComplete();

    assertThat(reconcile()).isEmpty();
    assertThat(stored).hasSize(5);
  }

  @Test
  void deletesObjectsOfEarlierRunOnlyWhenRecordsAreLoaded() {
    reconciler.desire("", ImportedServiceKubeObjects.of(dnsService()));
    reconciler.observeNamespace("selvedge", true);
    reconcile();
    restart();
    assertThat(reconcile()).isEmpty();

    reconciler.markComplete();
    reconcile();
    reconcile();
    assertThat(stored).containsOnlyKeys(ServiceImportReconciler.DNS_SERVICE.path());
  }

  static DerivedClusterIpService dnsService() {
    var targets = new TreeMap<>(Map.of(new ServiceSpec.Port("dns", "UDP", 53, 53, 0), 1053));
    var backend = ImportedEndpoint.of(IpAddress.parse("fd00:0:0:1::1"), targets);
    return new DerivedClusterIpService(
        "selvedge",
        "fabdns",
        new TreeSet<>(targets.keySet()),
        0,
        List.of(IpFamily.IPV6),
        List.of(backend));
  }

  @Test
  void formatsIpv6AddressesCanonically() {
    assertThat(ImportedServiceKubeObjects.of(dnsService()).toString())
        .contains("\"fd00:0:0:1::1\"");
  }

  @Test
  void deletesWithdrawnServicesOnlyAfterDelay() {
    reconcile();
    reconciler.desire(TILL, Map.of());
    reconcile();
    assertThat(stored).hasSize(2).containsKey(SERVICE.path());
    desireTill();
    assertThat(reconcile()).isNotEmpty().noneMatch(request -> request.contains("/services/"));

    reconciler.desire(TILL, Map.of());
    assertThat(reconcile()).noneMatch(request -> request.contains("/services/"));
    reconcile();
    assertThat(stored).isEmpty();
  }

  @Test
  void failsOverWithoutWritingServices() {
    fixture.export(SUZHOU, till(SUZHOU, 0, 9090));
    desireTill();
    reconcile();
    assertThat(stored).containsKey(SLICE.path().replace("-v4-0", "-v4-1"));

    fixture.down(BEIJING);
    desireTill();

    assertThat(reconcile()).noneMatch(request -> request.contains("/services/"));
    assertThat(get(SLICE).toString()).contains("10.102.0.7", "9090").doesNotContain("10.100.0.7");
    assertThat(get(GLOBAL).at("/status/staleSince").asText()).isEqualTo("2026-01-01T00:00:00Z");
    assertThat(get(GLOBAL).at("/status/conditions/1/lastTransitionTime").asText())
        .isEqualTo("1970-01-01T00:01:00Z");
  }

  @Test
  void neitherModifiesForeignObjectsNorAddsEndpointsToThem() {
    var foreign = JsonNodeFactory.instance.objectNode();
    stored.put(SERVICE.path(), foreign);
    stored.put(GLOBAL.path(), foreign);

    assertThat(reconcile()).allMatch(request -> request.startsWith("POST"));
    assertThat(reconcile()).containsExactly("POST " + SERVICE.path(), "POST " + GLOBAL.path());
    assertThat(stored).doesNotContainKey(SLICE.path());
    assertThat(reconciler.problems())
        .hasSize(2)
        .allMatch(problem -> problem.contains("is not managed by Selvedge"));

    stored.values().removeIf(JsonNode::isEmpty);
    reconcile();
    assertThat(stored).containsKeys(SERVICE.path(), SLICE.path(), GLOBAL.path());
    assertThat(reconciler.problems()).isEmpty();
  }

  @Test
  void revertsEditsButPreservesClusterIp() {
    reconcile();
    var edited = get(SERVICE).deepCopy();
    edited
        .withObject("/spec")
        .put("clusterIP", "10.96.7.7")
        .putObject("selector")
        .put("app", "till");
    edited.withObject("/metadata").put("resourceVersion", Long.toString(++version));
    reconciler.observe(ServiceImportObjectKind.SERVICE, edited, false);

    assertThat(reconcile()).containsExactly("PUT " + SERVICE.path());
    assertThat(get(SERVICE).toString()).contains("10.96.7.7").doesNotContain("selector");
  }

  @Test
  void replacesServiceOfAnotherFamilyAndBacksOffIfTheDeletionIsRejected() {
    reconcile();
    var edited = get(SERVICE).deepCopy();
    edited.withObject("/spec").putArray("ipFamilies").add("IPv6");
    edited.withObject("/metadata").put("resourceVersion", Long.toString(++version));
    reconciler.observe(ServiceImportObjectKind.SERVICE, edited, false);
    requests.clear();
    ServiceImportReconciler.KubeApiWriter rejecting =
        (method, _, _) -> {
          requests.add(method);
          throw new KubernetesClientException("denied by a webhook", 403, null);
        };

    assertThat(reconciler.reconcile(rejecting, millis, Instant.EPOCH)).isFalse();
    assertThat(requests).containsExactly("DELETE");

    assertThat(reconcile())
        .containsSubsequence("DELETE " + SERVICE.path(), "POST " + SERVICE.path());
  }

  @Test
  void reportsForbiddenWritesOnlyWhileGlobalServiceExists() {
    reconciler.desire("", ImportedServiceKubeObjects.of(dnsService()));
    reconciler.observeNamespace("selvedge", true);
    ServiceImportReconciler.KubeApiWriter forbidding =
        (_, _, _) -> {
          throw new KubernetesClientException("forbidden", 403, null);
        };
    reconciler.reconcile(forbidding, 0, Instant.EPOCH);
    reconciler.reconcile(forbidding, 60_000, Instant.EPOCH);
    assertThat(reconciler.problems()).anyMatch(each -> each.contains("fabdns"));

    reconciler.desire(TILL, Map.of());
    reconciler.reconcile(forbidding, 120_000, Instant.EPOCH);

    assertThat(reconciler.problems()).isEmpty();
  }

  @Test
  void waitsForMissingNamespace() {
    reconciler.observeNamespace("shop", false);
    assertThat(reconcile()).isEmpty();
    assertThat(reconciler.problems())
        .singleElement()
        .asString()
        .contains("kubectl create namespace shop");

    reconciler.observeNamespace("shop", true);
    reconcile();
    assertThat(stored).hasSize(5);
    assertThat(reconciler.problems()).isEmpty();
  }

  @Test
  void warnsOfCorefileThatForwardsOnlyOneZone() {
    var zones = List.of("clusterset.local", "svc.global");
    var block = "svc.global:53 {\n  forward . 10.96.7.7\n}";

    assertThat(KubeServiceImportWriter.corefileProblem(block, "10.96.7.7", zones))
        .contains("forward clusterset.local to 10.96.7.7:");
    assertThat(
            KubeServiceImportWriter.corefileProblem(
                "clusterset.local. " + block, "10.96.7.7", zones))
        .isNull();
  }

  @Test
  void warnsOfCorefileThatDoesNotForwardToDnsService() {
    var zones = List.of("svc.global");
    var block = "svc.global:53 {\n  forward . 10.96.7.70 {\n force_tcp }\n}";

    assertThat(KubeServiceImportWriter.corefileProblem(block, "10.96.7.70", zones)).isNull();
    assertThat(KubeServiceImportWriter.corefileProblem(block, "10.96.7.7", zones))
        .contains("svc.global to 10.96.7.7:");
    assertThat(KubeServiceImportWriter.corefileProblem("# forward . 10.96.7.7", "10.96.7.7", zones))
        .isNotNull();
    assertThat(
            KubeServiceImportWriter.corefileProblem("import custom/*.server", "10.96.7.7", zones))
        .isNull();
  }
}
