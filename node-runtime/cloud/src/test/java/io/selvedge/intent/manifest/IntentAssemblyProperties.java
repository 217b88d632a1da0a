// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks the invariants of the assembled desired state under random edits of the manifests. */
class IntentAssemblyProperties {
  private static final int EDITS = 8;

  /** Generates a fabric so small that almost every edit conflicts with another object. */
  private static String manifests(Random random) {
    var text = new StringBuilder();
    if (random.nextInt(8) > 0) {
      text.append(
          """
          apiVersion: selvedge.io/v1alpha1
          kind: Fabric
          metadata: { name: beijing }
          spec:
            clusterCIDRs: [10.244.0.0/%d]
            serviceCIDRs: [10.96.0.0/16]
            connectors: [{ node: node%d, publicAddresses: [c.example.com, 10.99.1.2] }]
          """
              .formatted(20 + random.nextInt(3), random.nextInt(3)));
    }
    for (int node = 0; node < 6; node++) {
      if (random.nextInt(5) > 0) {
        text.append(
            """
            ---
            apiVersion: v1
            kind: Node
            metadata: { name: node%d, uid: "%d", labels: { node-role.kubernetes.io/%s: "" } }
            spec: { podCIDRs: [10.244.%d.0/24] }
            """
                .formatted(
                    random.nextInt(20) > 0 ? node : random.nextInt(6),
                    random.nextInt(20) > 0 ? node : random.nextInt(6),
                    random.nextInt(3) > 0 && node < 3 ? "connector" : "edge",
                    random.nextInt(3) > 0 ? node : random.nextInt(10)));
      }
    }
    return text.append(
            """
            ---
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: line }
            spec: { members: [beijing.node%d, beijing.connector] }
            """
                .formatted(random.nextInt(7)))
        .append(otherResources(random))
        .toString();
  }

  /** Generates Services, another cluster, and sometimes Calico resources. */
  private static String otherResources(Random random) {
    var text = new StringBuilder();
    for (int service = 0; service < 3; service++) {
      text.append(
          """
          ---
          apiVersion: v1
          kind: Service
          metadata: { name: service%1$d }
          spec: { clusterIP: 10.%2$d.0.%3$d, ports: [{ port: 80, nodePort: 3000%1$d }] }
          ---
          apiVersion: discovery.k8s.io/v1
          kind: EndpointSlice
          metadata: { name: slice%1$d, labels: { kubernetes.io/service-name: service%3$d } }
          ports: [{ port: %4$d }]
          endpoints: [{ nodeName: node%3$d, targetRef: { kind: Pod, name: pod%4$d } }]
          """
              .formatted(
                  service,
                  random.nextInt(9) > 0 ? 96 : 97,
                  random.nextInt(5),
                  80 + random.nextInt(2)));
    }
    text.append(
        """
        ---
        apiVersion: fabedge.io/v1alpha1
        kind: Cluster
        metadata: { name: tianjin }
        spec: { cidrs: [10.%d.0.0/16] }
        """
            .formatted(random.nextInt(5) > 0 ? 50 : 244));
    for (int block = random.nextInt(9); block < 3; block++) {
      text.append(
          """
          ---
          apiVersion: crd.projectcalico.org/v1
          kind: IPAMBlock
          metadata: { name: block%d }
          spec: { cidr: 10.244.%d.64/26, affinity: "host:node%d" }
          ---
          apiVersion: crd.projectcalico.org/v1
          kind: IPPool
          metadata: { name: pool%1$d }
          spec: { cidr: 10.%d.0.0/16, disabled: %b }
          """
              .formatted(
                  block,
                  random.nextInt(10),
                  random.nextInt(4),
                  random.nextInt(3) > 0 ? 244 : 96,
                  random.nextBoolean()));
    }
    return text.toString();
  }

  @Property(tries = 500)
  void acceptedStateIsConsistentAndKeepsUnchangedObjects(@ForAll long seed) {
    var random = new Random(seed);
    var last = LastGoodManifestObjects.EMPTY;
    for (int edit = 0; edit < EDITS; edit++) {
      var declared = ManifestReader.read("all.yaml", manifests(random));
      var reading = IntentAssembler.assemble("intent", declared, last);
      if (!(reading instanceof IntentLoadResult.Loaded(var intent, _, var good))) {
        assertThat(last.objects()).as("an accepted fabric is never dropped").isEmpty();
        assertThat(reading.errors()).isNotEmpty();
        continue;
      }
      var alone = new IntentSourceReadResult.Snapshot(declarations(good), List.of());
      assertThat(IntentAssembler.assemble("good", alone, LastGoodManifestObjects.EMPTY))
          .isInstanceOfSatisfying(
              IntentLoadResult.Loaded.class, again -> assertThat(again.intent()).isEqualTo(intent));
      var before = contents(last);
      for (var declaration : declared.declarations()) {
        if (declaration.content().equals(before.get(declaration.key()))) {
          assertThat(contents(good)).containsEntry(declaration.key(), declaration.content());
        }
      }
      last = good;
    }
  }

  @Property(tries = 100)
  void lastGoodFileSurvivesRoundTrip(@ForAll long seed) throws IOException {
    var declared = ManifestReader.read("all.yaml", manifests(new Random(seed)));
    var reading = IntentAssembler.assemble("intent", declared, LastGoodManifestObjects.EMPTY);
    if (reading instanceof IntentLoadResult.Loaded(_, _, var good)) {
      var path = Files.createTempFile("kept", "");
      try {
        var file = new LastGoodManifestsFile(path);
        file.write(good);
        assertThat(contents(file.read().objects())).isEqualTo(contents(good));
        assertThat(file.read().objects().objects().values())
            .extracting(each -> each.location().file())
            .containsOnly("all.yaml");
      } finally {
        Files.delete(path);
      }
    }
  }

  private static List<DeclaredManifestObject> declarations(LastGoodManifestObjects good) {
    return good.objects().values().stream().toList();
  }

  private static Map<String, Object> contents(LastGoodManifestObjects good) {
    return declarations(good).stream()
        .collect(Collectors.toMap(DeclaredManifestObject::key, DeclaredManifestObject::content));
  }
}
