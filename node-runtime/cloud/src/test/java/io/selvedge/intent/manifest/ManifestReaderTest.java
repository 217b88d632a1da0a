// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.IntentSourceReadResult.Rejection;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ManifestReaderTest {
  private static final String NODE =
      """
      apiVersion: v1
      kind: Node
      metadata:
        name: edge1
        uid: 5f0c
        labels:
          node-role.kubernetes.io/edge: ""
          selvedge.io/site: plant-a
          topology.kubernetes.io/zone: cn-north-1a
        annotations:
          fabedge.io/node-public-addresses: "10.99.2.2, 2001:db8::2"
      spec:
        podCIDRs: [10.244.1.0/24]
      status: { addresses: [{ type: InternalIP, address: 10.99.2.2 }] }
      """;
  private static final String COMMUNITY =
      """
      apiVersion: fabedge.io/v1alpha1
      kind: Community
      metadata: { name: line-1 }
      spec: { members: [beijing.edge1] }
      """;
  private static final String FABRIC =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata: { name: beijing }
      spec:
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
      """;

  @Test
  void readsANodeAsKubernetesWritesIt() {
    var declared = (DeclaredManifestObject.OfNode) only(ManifestReader.read("a.yaml", NODE));

    assertThat(declared.node().name()).isEqualTo("edge1");
    assertThat(declared.node().uid()).isEqualTo("5f0c");
    assertThat(declared.node().roles()).containsExactly(NodeRole.EDGE);
    assertThat(declared.node().site()).isEqualTo("plant-a");
    assertThat(declared.node().zone()).isEqualTo("cn-north-1a");
    assertThat(declared.node().region()).isEmpty();
    assertThat(declared.node().podCidrs()).containsExactly(Cidr.parse("10.244.1.0/24"));
    assertThat(declared.node().publicAddresses())
        .containsExactly(IpAddress.parse("10.99.2.2"), IpAddress.parse("2001:db8::2"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"100.71.0.0/16", "fd71:5e1::/64", "fd71:5e1::/120"})
  void acceptsIpv4OrIpv6FabricCidr(String range) {
    var declared =
        (DeclaredManifestObject.OfFabric) only(ManifestReader.read("a.yaml", fabric(range)));
    assertThat(declared.fabricCidr())
        .isNotNull()
        .extracting(ValueWithLocation::value)
        .isEqualTo(Cidr.parse(range));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          [100.71.0.0/16, fd71::/64] | must be a single CIDR; specify one IPv4 or IPv6 CIDR
          100.71.0.0/16,fd71::/64    | must be a single CIDR; specify one IPv4 or IPv6 CIDR
          fd71::/121                 | at least 256 addresses
          100.71.0.0/25              | at least 256 addresses
          fe80::/64                  | an otherwise unused CIDR
          """)
  void rejectsUnusableFabricCidr(String range, String problem) {
    assertThat(ManifestReader.read("a.yaml", fabric(range)).toString())
        .contains("spec.fabricCIDR", problem);
  }

  private static String fabric(String range) {
    return FABRIC + "  fabricCIDR: " + range + "\n";
  }

  @ParameterizedTest
  @ValueSource(strings = {"control-plane", "master", "worker", "infra", "etcd", "ingress", "node"})
  void treatsNodeWithOnlyKubernetesRoleAsCloudNode(String role) {
    var text = NODE.replace("kubernetes.io/edge", "kubernetes.io/" + role);
    var declared = (DeclaredManifestObject.OfNode) only(ManifestReader.read("a.yaml", text));
    assertThat(declared.node().roles()).containsExactly(NodeRole.CLOUD);
  }

  @Test
  void readsJsonToo() {
    String json =
        """
        {
        \t"apiVersion": "v1", "kind": "Node",
        \t"metadata": { "name": "cloud1", "labels": { "node-role.kubernetes.io/connector": "" } },
        \t"spec": { "podCIDR": "10.244.0.0/24" }
        }
        """;

    var declared = (DeclaredManifestObject.OfNode) only(ManifestReader.read("a.json", json));

    assertThat(declared.node().roles()).containsExactly(NodeRole.CLOUD, NodeRole.CONNECTOR);
    assertThat(declared.node().podCidrs()).containsExactly(Cidr.parse("10.244.0.0/24"));
  }

  @Test
  void readsListPrintedByKubectl() {
    String list =
        """
        apiVersion: v1
        items:
        - apiVersion: v1
          kind: Node
          metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "" } }
          spec: { podCIDR: 10.244.1.0/24 }
        - apiVersion: v1
          kind: Node
          metadata: { name: Edge2 }
        - apiVersion: fabedge.io/v1alpha1
          kind: Community
          metadata: { name: line-1 }
          spec: { members: [beijing.edge1] }
        kind: List
        metadata: { resourceVersion: "" }
        """;

    var read = ManifestReader.read("all.yaml", list + "---\n" + FABRIC);

    assertThat(read.declarations())
        .extracting(DeclaredManifestObject::title)
        .containsExactly("Node edge1", "Community line-1", "Fabric beijing");
    assertThat(read.rejections())
        .singleElement()
        .satisfies(rejection -> {
          assertThat(rejection.key()).isEqualTo("Node Edge2");
          assertThat(rejection.error().line()).isEqualTo(9);
          assertThat(rejection.error().field()).isEqualTo("items[1].metadata.name");
        });
    assertThat(ManifestReader.read("none.yaml", "{apiVersion: v1, kind: List, items: []}"))
        .isEqualTo(new IntentSourceReadResult.Snapshot(List.of(), List.of()));
  }

  @Test
  void infersKindOfItemsInTypedList() {
    String nodes =
        """
        { "kind": "NodeList", "apiVersion": "v1", "metadata": {}, "items": [
          { "metadata": { "name": "edge1" }, "spec": { "podCIDR": "10.244.1.0/24" } } ] }
        """;
    String communities =
        """
        apiVersion: fabedge.io/v1alpha1
        kind: CommunityList
        items: [{ metadata: { name: line-1 }, spec: { members: [beijing.edge1] } }]
        """;

    assertThat(only(ManifestReader.read("nodes.json", nodes)).title()).isEqualTo("Node edge1");
    assertThat(only(ManifestReader.read("communities.yaml", communities)).title())
        .isEqualTo("Community line-1");
  }

  @Test
  void acceptsHostNamesAndTrailingCommaInPublicAddresses() {
    String text = NODE.replace("2001:db8::2\"", "Edge1.example.com, \"");

    var declared = (DeclaredManifestObject.OfNode) only(ManifestReader.read("a.yaml", text));

    assertThat(declared.node().publicAddresses()).containsExactly(IpAddress.parse("10.99.2.2"));
    assertThat(declared.hosts()).containsExactly("edge1.example.com");
  }

  @Test
  void dropsOnlyThePublicAddressWithADifferentPort() {
    var node = ManifestReader.read("a.yaml", NODE.replace("2001:db8::2", "10.99.2.3:4500"));
    assertThat(node.declarations())
        .singleElement()
        .asInstanceOf(InstanceOfAssertFactories.type(DeclaredManifestObject.OfNode.class))
        .returns(List.of(IpAddress.parse("10.99.2.2")), it -> it.node().publicAddresses());
    assertThat(node.rejections())
        .singleElement()
        .satisfies(rejection -> {
          assertThat(rejection.key()).isEqualTo("Node edge1");
          assertThat(rejection.error().line()).isEqualTo(11);
          assertThat(rejection.error().problem())
              .contains("'10.99.2.3' is ignored because its port 4500");
        });

    var fabric = FABRIC.replace("[10.99.1.2]", "['[2001:db8::1]:65536']");
    var none = ManifestReader.read("a.yaml", fabric);
    assertThat(none.declarations()).isEmpty();
    assertThat(none.rejections())
        .extracting(rejection -> rejection.error().field())
        .containsExactly("spec.connectors[0].publicAddresses[0]");
  }

  @Test
  void readsEveryDocumentOfAFile() {
    String text = String.join("---\n", NODE, COMMUNITY, FABRIC, "# nothing\n", LAB);

    assertThat(ManifestReader.read("all.yaml", text).declarations())
        .extracting(DeclaredManifestObject::title)
        .containsExactly("Node edge1", "Community line-1", "Fabric beijing", "Lab demo");
  }

  private static final String LAB =
      "{apiVersion: selvedge.io/v1alpha1, kind: Lab, metadata: {name: demo}, any: [thing]}\n";

  @Test
  void readsTheWorkedExampleOfTheDesign() {
    var parsed = ManifestReader.read("example.yaml", WORKED_EXAMPLE);

    assertThat(parsed.rejections()).isEmpty();
    assertThat(parsed.declarations())
        .extracting(DeclaredManifestObject::title)
        .containsExactly("Node edge1", "Community all-edge-nodes", "Fabric beijing");
  }

  private static final String WORKED_EXAMPLE =
      """
      apiVersion: v1
      kind: Node
      metadata:
        name: edge1
        uid: 5f0c                            # optional; the source generates and stores a uid if it is missing
        labels: { node-role.kubernetes.io/edge: "" , selvedge.io/site: plant-a, topology.kubernetes.io/zone: cn-north-1a }
        annotations: { fabedge.io/node-public-addresses: "10.99.2.2" }
      spec: { podCIDRs: [10.244.1.0/24] }
      status: { addresses: [{ type: InternalIP, address: 10.99.2.2 }] }
      ---
      apiVersion: fabedge.io/v1alpha1
      kind: Community                         # cluster-scoped
      metadata: { name: all-edge-nodes }
      spec: { members: [beijing.edge1, beijing.edge2] }
      ---
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric                            # settings; exactly one
      metadata: { name: beijing }
      spec: { clusterCIDRs: [10.244.0.0/16], serviceCIDRs: [10.96.0.0/16], connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }] }
      """;

  static Stream<Arguments> bad() {
    return Stream.of(
        bad(NODE, "name: edge1", "name: Edge_1", 4, "metadata.name", "lower-case"),
        bad(NODE, "name: edge1", "name: 1", 4, "metadata.name", "quotes"),
        bad(NODE, "  name: edge1", "  x: y", 4, "metadata.name", "name: edge1"),
        bad(NODE, "uid: 5f0c", "uid: a/b", 5, "metadata.uid", "letters"),
        bad(
            NODE,
            "[10.244.1.0/24]",
            "[10.244.1.1/24]",
            13,
            "spec.podCIDRs[0]",
            "write 10.244.1.0/24"),
        bad(
            NODE,
            "[10.244.1.0/24]",
            "[10.244.1.0/24, 10.244/16]",
            13,
            "spec.podCIDRs[1]",
            "use a form such as 10.99.2.2"),
        bad(NODE, "[10.244.1.0/24]", "[10.244.1.0]", 13, "spec.podCIDRs[0]", "/24"),
        bad(NODE, "[10.244.1.0/24]", "[10.244.1.0/33]", 13, "spec.podCIDRs[0]", "32"),
        bad(NODE, "[10.244.1.0/24]", "10.244.1.0/24", 13, "spec.podCIDRs", "a list"),
        bad(NODE, "[10.244.1.0/24]", "[]", 13, "spec.podCIDRs", "10.244.1.0/24"),
        bad(NODE, "[10.244.1.0/24]", "[1.5]", 13, "spec.podCIDRs[0]", "quotes"),
        bad(NODE, "podCIDRs: [10", "podCIDR: [10", 13, "spec.podCIDR", "quotes"),
        bad(NODE, "plant-a", "plant a", 8, "metadata.labels[\"selvedge.io/site\"]", "letters"),
        bad(
            NODE,
            "selvedge.io/site: plant-a",
            "node-role.kubernetes.io/connector: ''",
            8,
            "metadata.labels[\"node-role.kubernetes.io/connector\"]",
            "remove one of the two labels"),
        bad(
            NODE,
            "10.99.2.2,",
            "edge1_example,",
            11,
            "metadata.annotations[\"fabedge.io/node-public-addresses\"]",
            "use a form such as"),
        bad(
            NODE,
            "10.99.2.2,",
            "127.0.0.1,",
            11,
            "metadata.annotations[\"fabedge.io/node-public-addresses\"]",
            "other nodes"),
        bad(
            FABRIC,
            "[10.99.1.2]",
            "[', ']",
            7,
            "spec.connectors[0].publicAddresses",
            "at least one"),
        bad(
            NODE,
            "kubernetes.io/edge",
            "kubernetes.io/egde",
            7,
            "metadata.labels[\"node-role.kubernetes.io/egde\"]",
            "did you mean node-role.kubernetes.io/edge?"),
        bad(NODE, "kind: Node", "kind: List", 1, "items", "items: []"),
        bad(NODE, "kind: Node", "kind: Secret", 2, "kind", "use Fabric, Node, Community"),
        bad(NODE, "kind: Node", "kind: Noed", 2, "kind", "did you mean Node?"),
        bad(NODE, "apiVersion: v1", "apiVersion: v2", 1, "apiVersion", "use v1"),
        bad(NODE, "apiVersion: v1", "x: v1", 1, "apiVersion", "add it"),
        bad(NODE, "spec:", "kind: Node\nspec:", 12, "kind", "remove one"),
        bad(NODE, "  podCIDRs: [", "  podCIDRs: {", 13, "", "correct the syntax"),
        bad(NODE, "spec:", "\tspec:", 12, "", "correct the syntax"),
        bad(COMMUNITY, "beijing.edge1", "edge4", 4, "spec.members[0]", "CLUSTER.edge4"),
        bad(COMMUNITY, "members:", "member:", 4, "spec.member", "did you mean members?"),
        bad(COMMUNITY, "fabedge.io/", "selvedge.io/", 1, "apiVersion", "use fabedge.io/"),
        bad(FABRIC, "beijing", "bei.jing", 3, "metadata.name", "63"),
        bad(FABRIC, "spec:", "specs: {}\nspec:", 4, "specs", "remove it"),
        bad(FABRIC, "[{ node", "[{ public: x, node", 7, "spec.connectors[0].public", "remove"),
        bad(FABRIC, "[10.99.1.2]", "[]", 7, "spec.connectors[0].publicAddresses", "at least one"),
        bad(
            FABRIC,
            "connectors:",
            pools(16),
            7,
            "spec.podPools[0].maskSize",
            "each node's pod CIDR"),
        bad(
            FABRIC,
            "connectors:",
            pools(33),
            7,
            "spec.podPools[0].maskSize",
            "each node's pod CIDR"),
        bad("# x\n", "", "", 1, "", "delete the file"),
        bad("- x\n", "", "", 1, "", "a mapping"));
  }

  private static String pools(int maskSize) {
    return "podPools: [{ cidr: 10.244.0.0/16, maskSize: %d }]\n  connectors:".formatted(maskSize);
  }

  private static Arguments bad(
      String text, String old, String now, int line, String field, String fix) {
    assertThat(text).contains(old);
    return Arguments.of(text.replace(old, now), line, field, fix);
  }

  @ParameterizedTest
  @MethodSource("bad")
  void reportsLineFieldAndFixForInvalidManifest(String text, int line, String field, String fix) {
    var parsed = ManifestReader.read("bad.yaml", text);

    assertThat(parsed.declarations()).isEmpty();
    assertThat(parsed.rejections()).hasSize(1);
    var error = parsed.rejections().getFirst().error();
    assertThat(error.file()).isEqualTo("bad.yaml");
    assertThat(error.line()).as(error.toString()).isEqualTo(line);
    assertThat(error.field()).as(error.toString()).isEqualTo(field);
    assertThat(error.fix()).as(error.toString()).contains(fix);
    assertThat(error.problem()).isNotBlank();
  }

  @Test
  void readsOtherDocumentsWhenOneIsInvalid() {
    var parsed =
        ManifestReader.read("two.yaml", NODE.replace("plant-a", "a b") + "---\n" + COMMUNITY);

    assertThat(parsed.rejections()).extracting(Rejection::key).containsExactly("Node edge1");
    assertThat(parsed.declarations()).extracting(DeclaredManifestObject::title).hasSize(1);
  }

  private static DeclaredManifestObject only(IntentSourceReadResult.Snapshot parsed) {
    assertThat(parsed.rejections()).isEqualTo(List.of());
    assertThat(parsed.declarations()).hasSize(1);
    return parsed.declarations().getFirst();
  }
}
