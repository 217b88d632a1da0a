// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServiceExportParserTest {
  private static final String FABRIC =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata: { name: beijing }
      spec:
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        connectors: [{ node: cloud1, publicAddresses: [198.51.100.1] }]
      ---
      apiVersion: v1
      kind: Node
      metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }
      spec: { podCIDRs: [10.244.0.0/24] }
      """;
  private static final String SERVICE =
      """
      apiVersion: v1
      kind: Service
      metadata:
        name: till
        labels: { private: "yes" }
        annotations: { service.kubernetes.io/topology-mode: Auto }
      spec:
        clusterIP: 10.96.0.5
        internalTrafficPolicy: Local
        trafficDistribution: PreferClose
        ports: [{ name: web, port: 80, appProtocol: kubernetes.io/h2c }]
      """;
  private static final String EXPORT =
      """
      apiVersion: multicluster.x-k8s.io/v1beta1
      kind: ServiceExport
      metadata: { name: till, creationTimestamp: 1970-01-01T00:01:00Z }
      spec:
        exportedLabels: { tier: gold }
        exportedAnnotations: { example.com/note: any text }
      """;

  @ParameterizedTest
  @ValueSource(strings = {"v1beta1", "v1alpha1"})
  void marksServiceWithPropertiesOfBothObjects(String version) {
    var loaded = load(SERVICE, EXPORT.replace("v1beta1", version));

    assertThat(loaded.errors()).isEmpty();
    assertThat(till(loaded).options().global()).isFalse();
    assertThat(till(loaded).options().export())
        .isEqualTo(
            new ServiceExportSettings(
                60,
                new TreeMap<>(Map.of("tier", "gold")),
                new TreeMap<>(Map.of("example.com/note", "any text")),
                new TreeMap<>(Map.of("web", "kubernetes.io/h2c")),
                List.of(IpFamily.IPV4),
                true,
                "PreferClose"));
    assertThat(till(load(SERVICE)).options().export()).isNull();
  }

  @Test
  void givesHeadlessServiceItsDeclaredFamiliesOrThoseOfPods() {
    assertThat(export(load(SERVICE.replace("10.96.0.5", "None"), EXPORT)).families())
        .containsExactly(IpFamily.IPV4);
    assertThat(export(load(dualStackHeadless(), EXPORT)).families())
        .containsExactly(IpFamily.IPV6, IpFamily.IPV4);
  }

  @Test
  void readsWhatItWrites() {
    var read = ManifestReader.read("a.yaml", dualStackHeadless() + "---\n" + EXPORT);
    var again = ManifestReader.read("b.yaml", SampleManifests.storedText(read.declarations()));

    assertThat(again.declarations().stream().map(DeclaredManifestObject::content).toList())
        .hasSize(2)
        .isEqualTo(read.declarations().stream().map(DeclaredManifestObject::content).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "exportedLabels, exportLabels, spec.exportLabels",
    "gold, a b, spec.exportedLabels",
    "example.com/note, a..b/note, is not a valid key",
    "1970-01-01T00:01:00Z, yesterday, metadata.creationTimestamp",
    "v1beta1, v2, use multicluster.x-k8s.io/v1beta1"
  })
  void rejectsInvalidExportAndStillServesService(String valid, String invalid, String message) {
    var loaded = load(SERVICE, EXPORT.replace(valid, invalid));

    assertThat(loaded.errors()).singleElement().asString().contains(message);
    assertThat(loaded.errors()).noneMatch(ManifestError::isWarning);
    assertThat(till(loaded).options().export()).isNull();
  }

  @Test
  void boundsExportedValues() {
    assertThat(load(SERVICE, EXPORT.replace("any text", "x".repeat(5_000))).errors())
        .asString()
        .contains("the limit is 4096");

    var loaded = load(SERVICE.replace("kubernetes.io/h2c", "a b"), EXPORT);
    assertThat(loaded.errors()).asString().contains("omits the appProtocol values");
    assertThat(export(loaded).violation()).isNull();
  }

  @Test
  void warnsOfExportWithoutEffect() {
    var alias =
        SERVICE.replace("clusterIP: 10.96.0.5", "type: ExternalName\n  externalName: a.example");

    assertThat(load(EXPORT).errors())
        .allMatch(ManifestError::isWarning)
        .asString()
        .contains("ServiceExport default/till has no effect", "no valid Service");
    assertThat(load(alias, EXPORT).errors()).asString().contains("cannot be exported");
    assertThat(ExportedService.isExported(till(load(alias, EXPORT)))).isFalse();
  }

  private static String dualStackHeadless() {
    return SERVICE.replace("10.96.0.5", "None\n  ipFamilies: [IPv6, IPv4]");
  }

  private static ServiceExportSettings export(IntentLoadResult.Loaded loaded) {
    return Objects.requireNonNull(till(loaded).options().export());
  }

  private static ServiceSpec till(IntentLoadResult.Loaded loaded) {
    return Objects.requireNonNull(loaded.intent().services().get("default/till")).spec();
  }

  private static IntentLoadResult.Loaded load(String... more) {
    var text = FABRIC + "---\n" + String.join("---\n", more);
    return (IntentLoadResult.Loaded)
        IntentAssembler.assemble(
            "intent", ManifestReader.read("all.yaml", text), LastGoodManifestObjects.EMPTY);
  }
}
