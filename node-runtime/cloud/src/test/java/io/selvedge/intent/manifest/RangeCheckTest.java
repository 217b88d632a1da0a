// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.behavior.InMemoryEntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.OfflineAuthorityRunner;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ReservedCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the address ranges of the Fabric, of other clusters and of Calico cannot overlap. */
class RangeCheckTest {
  private LastGoodManifestObjects last = LastGoodManifestObjects.EMPTY;
  private IntentLoadResult.@Nullable Loaded loaded;

  private static String cluster(String name, String cidrs) {
    return """
    ---
    apiVersion: fabedge.io/v1alpha1
    kind: Cluster
    metadata: { name: %s }
    spec: { token: eyJhbGciOi, cidrs: [%s], endpoints: [] }
    """
        .formatted(name, cidrs);
  }

  private static String pool(String cidr, boolean disabled) {
    return """
    ---
    apiVersion: crd.projectcalico.org/v1
    kind: IPPool
    metadata: { name: default }
    spec: { cidr: %s, blockSize: 26, disabled: %s }
    """
        .formatted(cidr, disabled);
  }

  private static String block(String cidr, String node) {
    return """
    ---
    apiVersion: crd.projectcalico.org/v1
    kind: IPAMBlock
    metadata: { name: %s }
    spec: { cidr: %s, affinity: "host:%s", allocations: [0, null], deleted: false }
    """
        .formatted(cidr.replaceAll("[./]", "-"), cidr, node);
  }

  private static String fabric() {
    var more =
        """
          fabricCIDR: 100.71.0.0/16
          podPools: [{ cidr: 10.244.128.0/17, maskSize: 24 }]
          connectors:\
        """;
    return SampleManifests.fabricOf(2).replace("  connectors:", more);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          10.240.0.0/13  | 10.240.0.0/13 overlaps 10.244.0.0/16 of Fabric beijing, declared at all.yaml:3
          100.71.8.0/24  | 100.71.8.0/24 overlaps 100.71.0.0/16 of Fabric beijing, declared at all.yaml:3
          10.50.0.0/17   | 10.50.0.0/17 overlaps 10.50.0.0/16 of Cluster shanghai, declared at all.yaml:
          """)
  void rejectsClusterWithOverlappingCidr(String cidr, String error) {
    var clusters = cluster("shanghai", "10.50.0.0/16, 10.50.3.0/24");

    assertThat(assemble(fabric() + clusters + cluster("tianjin", "10.60.0.0/16, " + cidr)))
        .singleElement()
        .asString()
        .contains(error);
  }

  @Test
  void clustersMayListEqualServiceCidrsButNotAsTheirOnlyCidr() {
    var clusters =
        cluster("shanghai", "10.50.0.0/16, 10.96.0.0/16, 10.43.0.0/16")
            + cluster("suzhou", "10.51.0.0/16, 10.96.0.0/12, 10.43.0.0/16")
            + pool("10.244.0.0/17", false);
    assertThat(assemble(fabric() + clusters)).isEmpty();

    assertThat(assemble(fabric() + clusters + cluster("tianjin", "10.96.4.0/24")))
        .singleElement()
        .asString()
        .contains("10.96.4.0/24 overlaps 10.96.0.0/16 of Fabric beijing");
  }

  @Test
  void acceptsClusterObjectOfLocalCluster() {
    assertThat(assemble(fabric() + cluster("beijing", "10.244.0.0/16, 10.96.0.0/16"))).isEmpty();
  }

  @Test
  void rejectsFabricCidrThatGrowsIntoAnotherCluster() {
    assertThat(assemble(fabric() + cluster("tianjin", "10.245.0.0/16"))).isEmpty();

    var grown = fabric().replace("[10.244.0.0/16]", "[10.244.0.0/15]");
    assertThat(assemble(grown + cluster("tianjin", "10.245.0.0/16")))
        .singleElement()
        .asString()
        .contains("spec.clusterCIDRs[0]: 10.244.0.0/15 overlaps 10.245.0.0/16 of Cluster tianjin");
  }

  @Test
  void rejectsEnabledCalicoPoolOverlappingPodPool() {
    assertThat(assemble(fabric() + pool("10.244.0.0/16", false)))
        .singleElement()
        .asString()
        .contains("10.244.0.0/16 overlaps 10.244.128.0/17 of Fabric beijing");
    last = LastGoodManifestObjects.EMPTY;
    assertThat(assemble(fabric() + pool("10.244.0.0/16", true))).isEmpty();
    assertThat(assemble(fabric() + pool("10.244.0.0/17", false))).isEmpty();
  }

  @Test
  void usesCalicoBlocksForCloudNodeWithoutPodCidr() {
    var calico = calico() + block("10.244.5.0/26", "node0");

    assertThat(assemble(calico + block("10.244.7.64/26", "node0"))).isEmpty();
    assertThat(blocks("node0")).isEqualTo("[10.244.5.0/26, 10.244.7.64/26]");
    assertThat(assemble(calico())).isEmpty();
    assertThat(blocks("node0"))
        .as("blocks after Calico has released the last block")
        .isEqualTo("[]");
  }

  @Test
  void prefersCalicoBlocksOverPodCidr() {
    assertThat(assemble(fabric() + block("10.244.0.64/26", "node0"))).isEmpty();

    assertThat(blocks("node0")).isEqualTo("[10.244.0.64/26]");
  }

  @Test
  void doesNotGrantRangesThatCalicoAllocates() throws Exception {
    assertThat(assemble(fabric() + block("10.244.0.64/26", "node0"))).isEmpty();
    var random = new SecureRandom();
    var own = RecordKeyPair.generate(random);
    var authority =
        new InMemoryAuthority(
            "beijing", new RecordSigner(own.privateKey(), own.recordKey()), random);
    var reconciler = new IntentReconciler(new InMemoryEntityClient(authority), "beijing", random);
    var keys = new TreeMap<String, NodeKeys>();
    for (var node : List.of("node0", "node1")) {
      keys.put(
          node,
          new NodeKeys(
              RecordKeyPair.generate(random).recordKey(), IkeKeys.generate(random).ikeKey()));
    }

    assertThat(
            reconciler.reconcile(
                new IntentReconciler.DesiredState(
                    Objects.requireNonNull(loaded).intent(), keys, new TreeSet<>())))
        .anyMatch(problem -> problem.toString().startsWith("node node0 cannot get a new grant"));
    assertThat(
            new OfflineAuthorityRunner.Result.Enrolled(reconciler.published(), List.of()).grants())
        .extracting(NodeGrant::name)
        .containsExactly("node1");
  }

  @ParameterizedTest
  @CsvSource({
    "10.244.9.0/24, Fabric beijing",
    "100.71.0.0/24, Fabric beijing",
    "10.50.0.0/24, Cluster shanghai"
  })
  void rejectsServiceCidrOverlappingOtherRanges(String cidr, String owner) {
    var before =
        fabric()
            + cluster("shanghai", "10.50.0.0/16")
            + services("kubernetes", "10.96.0.0/16")
            + services("wider", "10.96.0.0/15");
    assertThat(assemble(before)).isEmpty();

    assertThat(assemble(before + services("more", cidr)))
        .singleElement()
        .asString()
        .contains(cidr + " overlaps", owner);
  }

  private static String services(String name, String cidr) {
    return """
    ---
    apiVersion: networking.k8s.io/v1
    kind: ServiceCIDR
    metadata: { name: %s }
    spec: { cidrs: [%s] }
    """
        .formatted(name, cidr);
  }

  /**
   * Dropping the node together with its range would remove a node whose manifest did not change.
   */
  @Test
  void keepsNodesWhenCalicoBlockConflicts() {
    var before = calico() + block("10.244.5.0/26", "node0");
    assertThat(assemble(before)).isEmpty();

    assertThat(assemble(before + block("10.244.1.64/26", "node0")))
        .singleElement()
        .asString()
        .contains("10.244.1.64/26 overlaps 10.244.1.0/24 of Node node1");
    assertThat(last.objects()).containsKeys("Node node0", "Node node1");

    assertThat(assemble(calico().replace(pool("10.244.0.0/17", false), ""))).hasSize(1);
    assertThat(last.objects())
        .as("accepted objects after Calico is removed")
        .containsKey("Node node0");
  }

  @Test
  void rejectsEdgePodCidrOverlappingCalicoBlock() {
    var before = calico() + block("10.244.5.0/26", "node0");
    assertThat(assemble(before)).isEmpty();

    assertThat(assemble(before.replace("10.244.1.0/24", "10.244.5.0/24")))
        .singleElement()
        .asString()
        .contains("10.244.5.0/24 overlaps 10.244.5.0/26 of IPAMBlock");
  }

  @Test
  void detectsOverlapWithFabricCidrChosenByAuthority() {
    assertThat(assemble(SampleManifests.fabricOf(2) + cluster("tianjin", "100.64.0.0/12")))
        .isEmpty();
    var reserved = new ReservedCidrs(last);

    assertThat(reserved.withRoutes(new TreeSet<>())).containsExactly(Cidr.parse("100.64.0.0/12"));
    assertThat(reserved.overlapping(Cidr.parse("100.99.0.0/16"))).isEmpty();
    assertThat(reserved.overlapping(Cidr.parse("100.71.0.0/16")))
        .singleElement()
        .asString()
        .contains("100.64.0.0/12 overlaps the fabric CIDR 100.71.0.0/16");
  }

  private static String calico() {
    return fabric().replace("spec: { podCIDRs: [10.244.0.0/24] }", "spec: {}")
        + pool("10.244.0.0/17", false);
  }

  /**
   * Assembles the manifests, stores the accepted objects as the last good state, and returns the
   * errors.
   */
  private List<ManifestError> assemble(String text) {
    var reading = IntentAssembler.assemble("intent", ManifestReader.read("all.yaml", text), last);
    loaded = (IntentLoadResult.Loaded) reading;
    last = loaded.good();
    return loaded.validationErrors();
  }

  private String blocks(String node) {
    var intent = Objects.requireNonNull(loaded).intent();
    return Objects.requireNonNull(intent.nodes().get(node)).blocks().toString();
  }
}
