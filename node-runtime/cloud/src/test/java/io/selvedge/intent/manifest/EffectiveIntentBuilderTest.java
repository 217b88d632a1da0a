// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ManifestErrorSummary;
import io.selvedge.intent.RestrictionsFromInvalidManifest;
import io.selvedge.intent.UnreachableNodeIndex;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.directory.ManifestDirectoryReaderTest;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which parts of the desired state remain in effect while the manifests contain errors. */
class EffectiveIntentBuilderTest {
  private static final String READINESS_UNKNOWN =
      "status: { conditions: [{ type: Ready, status: Unknown }] }\n";

  private final Map<String, List<IpAddress>> dnsRecords = new HashMap<>();
  @TempDir private Path directory;
  @TempDir private Path state;
  private EffectiveIntentBuilder effective;
  private List<ManifestError> errors = List.of();

  EffectiveIntentBuilderTest() {
    this.effective = new EffectiveIntentBuilder(Path.of("none"), this::resolve);
  }

  @BeforeEach
  void startWithTwoEdges() throws IOException {
    restart();
    write("fabric.yaml", SampleManifests.fabric());
    for (int i = 0; i < 3; i++) {
      write("node%d.yaml".formatted(i), SampleManifests.node(i));
    }
    write("line.yaml", community("line", "node1", "node2"));
    assertThat(intent().nodes().keySet()).containsExactly("node0", "node1", "node2");
    assertThat(errors).isEmpty();
  }

  @Test
  void keepsLastGoodVersionOfInvalidObjectAndAppliesRest() throws IOException {
    replace("node1.yaml", "10.244.1.0/24", "10.244.1.0/33");
    write("node3.yaml", SampleManifests.node(3));

    assertThat(podCidrs("node1")).isEqualTo("[10.244.1.0/24]");
    assertThat(podCidrs("node3")).isEqualTo("[10.244.3.0/24]");
    assertThat(errors)
        .singleElement()
        .hasToString(
            "node1.yaml:6:20: spec.podCIDRs[0]: '10.244.1.0/33' has a prefix length greater than"
                + " 32; use a prefix length from 0 to 32");

    restart();
    assertThat(podCidrs("node1")).isEqualTo("[10.244.1.0/24]");
    replace("node1.yaml", "10.244.1.0/33", "10.244.9.0/24");
    assertThat(podCidrs("node1")).isEqualTo("[10.244.9.0/24]");
    assertThat(errors).isEmpty();
  }

  @Test
  void keepsAllObjectsOfUnparsableFile() throws IOException {
    write("node1.yaml", SampleManifests.node(1) + "---\n" + SampleManifests.node(3));
    assertThat(intent().nodes()).hasSize(4);
    for (var text : List.of("kind: [", "", "kind: Nod\napiVersion: v1\n")) {
      write("node1.yaml", text);
      Files.deleteIfExists(directory.resolve("node2.yaml"));

      restart();
      assertThat(intent().nodes().keySet()).containsExactly("node0", "node1", "node3");
      assertThat(errors).extracting(ManifestError::file).contains("node1.yaml");
    }
  }

  @Test
  void removesObjectsOfDeletedFiles() throws IOException {
    Files.delete(directory.resolve("line.yaml"));
    Files.delete(directory.resolve("node1.yaml"));

    assertThat(intent().communities()).isEmpty();
    assertThat(intent().nodes().keySet()).containsExactly("node0", "node2");
    assertThat(errors).isEmpty();
  }

  @Test
  void rejectsTheChangedObjectOfAConflict() throws IOException {
    replace("node1.yaml", "10.244.1.0", "10.244.2.0");
    assertThat(podCidrs("node1")).isEqualTo("[10.244.1.0/24]");
    assertThat(errors).singleElement().returns("node1.yaml", ManifestError::file);

    write("node1.yaml", SampleManifests.node(1));
    replace("node2.yaml", "10.244.2.0", "10.244.1.0");
    assertThat(podCidrs("node2")).isEqualTo("[10.244.2.0/24]");
    assertThat(errors).singleElement().returns("node2.yaml", ManifestError::file);

    replace("node1.yaml", "10.244.1.0", "10.244.2.0");
    assertThat(podCidrs("node1"))
        .as("two nodes may swap their pod CIDRs")
        .isEqualTo("[10.244.2.0/24]");
    assertThat(errors).isEmpty();
  }

  @Test
  void keepsExistingObjectWhenNameIsDuplicated() throws IOException {
    write("a-copy.yaml", SampleManifests.node(2).replace("10.244.2.0", "10.244.9.0"));

    assertThat(podCidrs("node2")).isEqualTo("[10.244.2.0/24]");
    assertThat(errors).singleElement().returns("a-copy.yaml", ManifestError::file);
  }

  @Test
  void keepsLastGoodFabricWhenItExcludesNodesOrIsDeleted() throws IOException {
    replace("fabric.yaml", "10.244.0.0/16", "10.244.0.0/23");

    assertThat(intent().fabric().clusterCidrs()).hasToString("[10.244.0.0/16]");
    assertThat(errors)
        .singleElement()
        .satisfies(error -> {
          assertThat(error.file()).isEqualTo("fabric.yaml");
          assertThat(error.problem()).contains("Node node2");
        });

    Files.delete(directory.resolve("fabric.yaml"));
    assertThat(intent().fabric().clusterCidrs()).hasToString("[10.244.0.0/16]");
    assertThat(errors).singleElement().matches(error -> error.problem().contains("no Fabric"));
  }

  @Test
  void keepsConnectorWhileFabricReferencesIt() throws IOException {
    Files.delete(directory.resolve("node0.yaml"));
    assertThat(intent().fabric().connectors().keySet()).containsExactly("node0");
    assertThat(errors).singleElement().matches(error -> error.problem().contains("was deleted"));

    write("node0.yaml", SampleManifests.node(0).replace("/connector", "/edge"));
    assertThat(intent().fabric().connectors().keySet()).containsExactly("node0");
    assertThat(errors).singleElement().matches(e -> e.problem().contains("not a connector"));
  }

  @Test
  void acceptsCommunityWithoutItsUnknownMembers() throws IOException {
    write("line.yaml", community("line", "node1", "node9"));

    assertThat(members()).containsExactly("beijing.node1");
    assertThat(errors)
        .singleElement()
        .matches(e -> e.problem().contains("Node node9 does not exist"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{ members: [beijing.node1, beijing.node0, node3] }",
        "{ members: [beijing.node1, beijing.node0, 7] }",
        "{ members: [beijing.node1, beijing.node0], ports: [80] }"
      })
  void invalidCommunityLosesRemovedMembersAndGainsNone(String spec) throws IOException {
    replace("line.yaml", "{ members: [beijing.node1, beijing.node2] }", spec);
    assertThat(members()).containsExactly("beijing.node1");
    assertThat(errors).hasSize(1);

    write("line.yaml", "kind: [");
    restart();
    assertThat(members()).containsExactly("beijing.node1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{ members: beijing.node1 }", "{ member: [beijing.node1] }", "7"})
  void communityWithUnreadableListKeepsItsMembers(String spec) throws IOException {
    replace("line.yaml", "{ members: [beijing.node1, beijing.node2] }", spec);

    assertThat(members()).containsExactly("beijing.node1", "beijing.node2");
    assertThat(errors).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{ members: [] }", "{ members: null }", "{}", "null"})
  void communityWithoutMembersIsValid(String spec) throws IOException {
    replace("line.yaml", "{ members: [beijing.node1, beijing.node2] }", spec);

    assertThat(members()).isEmpty();
    assertThat(errors).isEmpty();
  }

  @Test
  void communityDeclaredTwiceHasOnlyTheCommonMembers() throws IOException {
    write("new-line.yaml", community("line", "node0", "node1"));

    assertThat(members()).containsExactly("beijing.node1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"# commented out\n", "{ apiVersion: v1, kind: Secret }"})
  void deletesCommunityThatAReadableFileWithErrorsOmits(String text) throws IOException {
    write("line.yaml", "");
    assertThat(members()).hasSize(2);

    write("line.yaml", text);
    assertThat(intent().communities()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.244.1.0/33", "10.244.2.0/24"})
  void rejectedNodeLosesTheAccessThatItsLabelsRemove(String podCidr) throws IOException {
    var relay = IntentAssembler.RELAY_LABEL + ": \"\", ";
    replace("node1.yaml", "labels: { ", "labels: { " + relay);
    assertThat(node("node1").roles()).contains(NodeRole.RELAY);

    replace("node1.yaml", relay, CloudToEdgeAccessSettings.LABEL + ": \"false\", ");
    replace("node1.yaml", "10.244.1.0/24", podCidr);
    assertThat(podCidrs("node1")).isEqualTo("[10.244.1.0/24]");
    assertThat(node("node1").roles()).containsExactly(NodeRole.EDGE);
    assertThat(node("node1").cloudAccess().denied()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.244.1.0/33", "10.244.2.0/24"})
  void followsReadinessOfRejectedNode(String podCidr) throws IOException {
    var node = SampleManifests.node(1).replace("10.244.1.0/24", podCidr);
    write("node1.yaml", node + READINESS_UNKNOWN);
    assertThat(unknownNodes(reload())).containsExactly("node1");

    write("node1.yaml", node);
    assertThat(unknownNodes(reload())).isEmpty();
  }

  private static Set<String> unknownNodes(IntentLoadResult result) {
    return new UnreachableNodeIndex().namesIn(((IntentLoadResult.Loaded) result).good());
  }

  @Test
  void deletedNodeLosesAccessWhileDeletionIsUnconfirmed() throws IOException {
    write("node1.yaml", SampleManifests.node(1) + READINESS_UNKNOWN);
    assertThat(unknownNodes(reload())).containsExactly("node1");
    Files.delete(directory.resolve("node1.yaml"));
    var unconfirmed =
        new IntentSourceReadResult.Rejection(
            "Node node1",
            new ManifestError("nodes", 0, 0, "", "were deleted", "confirm"),
            new RestrictionsFromInvalidManifest.NodeDeleted());
    var files = (IntentSourceReadResult.Snapshot) new ManifestDirectoryReader(directory).declared();
    effective.update(
        "intent", new IntentSourceReadResult.Snapshot(files.declarations(), List.of(unconfirmed)));

    restart();
    assertThat(unknownNodes(effective.stored("intent"))).isEmpty();
    var stored = ManifestDirectoryReaderTest.loaded(effective.stored("intent"));
    assertThat(stored.communities().values())
        .flatExtracting(Intent.CommunityIntent::members)
        .containsExactly("beijing.node2");
    assertThat(stored.nodes().values())
        .filteredOn(node -> node.cloudAccess().denied())
        .extracting(Intent.NodeIntent::name)
        .containsExactly("node1");
  }

  @Test
  void partlyAcceptedObjectsDoNotBlockTheFirstIntent() throws IOException {
    Files.delete(lastGoodFile());
    restart();
    replace("line.yaml", "beijing.node2", "hangzhou.connector");

    assertThat(members()).containsExactly("beijing.node1");
    assertThat(errors)
        .singleElement()
        .asString()
        .contains("hangzhou.connector is ignored", "no Cluster named hangzhou");
  }

  @Test
  void rejectsClusterWithTooManyCidrs() throws IOException {
    var cidrs = IntStream.range(0, 17).mapToObj("172.20.%d.0/24"::formatted).toList();
    write(
        "c.yaml",
        "{ apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: c }, spec: { cidrs: %s } }"
            .formatted(cidrs));

    assertThat(reload().errors()).singleElement().asString().contains("at most 16 CIDRs");
  }

  @Test
  void clusterAndLocationSurviveARestart() throws IOException {
    write(
        "c.yaml",
        "{ apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: c }, spec: {"
            + " exportNamespaces: [shop] } }");
    replace("fabric.yaml", "spec:", "spec:\n  zone: pudong\n  region: east");

    assertThat(reload().errors()).isEmpty();
    restart();

    var stored = ManifestDirectoryReaderTest.loaded(effective.stored("intent")).clusterSet();
    assertThat(List.of(stored.zone(), stored.region())).containsExactly("pudong", "east");
    assertThat(stored.clusters().values())
        .flatExtracting(cluster -> cluster.exportNamespaces())
        .containsExactly("shop");
  }

  @Test
  void summarizesHundredsOfPoliciesInOneLine() throws IOException {
    var policy =
        "--- { apiVersion: policy.networking.k8s.io/v1alpha1, kind: AdminNetworkPolicy, metadata: {"
            + " name: p%d } }\n";
    write(
        "a.yaml",
        IntStream.range(0, 300).mapToObj(policy::formatted).collect(Collectors.joining()));
    replace("node1.yaml", "10.244.1.0/24", "10.244.1.0/33");

    assertThat(ManifestErrorSummary.of(reload().errors()))
        .satisfiesExactly(
            line -> assertThat(line).asString().contains("is not enforced", "and 299 more"),
            line -> assertThat(line).asString().startsWith("node1.yaml"));
  }

  @Test
  void expandsConnectorMemberUnlessNodeHasThatName() throws IOException {
    write("line.yaml", community("line", "node1", "connector"));
    assertThat(members()).containsExactly("beijing.node0", "beijing.node1");
    assertThat(errors).isEmpty();

    write("node3.yaml", SampleManifests.node(3).replace("name: node3", "name: connector"));
    assertThat(members()).containsExactly("beijing.connector", "beijing.node1");
  }

  @Test
  void skipsAndReportsEdgeWithoutPodCidr() throws IOException {
    write("node3.yaml", SampleManifests.node(3).replaceAll("spec: .*", "spec: {}"));

    assertThat(intent().nodes().keySet()).containsExactly("node0", "node1", "node2");
    assertThat(errors).singleElement().matches(e -> e.problem().contains("no pod CIDR yet"));
  }

  @Test
  void resolvesHostNamesEachTimeAndKeepsLastAddresses() throws IOException {
    dnsRecords.put("connector.example.com", addresses("203.0.113.7", "127.0.0.1", "203.0.113.5"));
    replace("fabric.yaml", "[10.99.1.2]", "[Connector.example.com]");
    assertThat(connector()).isEqualTo(addresses("203.0.113.5", "203.0.113.7"));

    dnsRecords.put("connector.example.com", addresses("203.0.113.9"));
    assertThat(connector()).isEqualTo(addresses("203.0.113.9"));

    dnsRecords.clear();
    assertThat(connector()).isEqualTo(addresses("203.0.113.9"));
    restart();
    assertThat(connector()).isEqualTo(addresses("203.0.113.9"));
    assertThat(errors).isEmpty();
  }

  @Test
  void acceptsConnectorWithoutAddressAndWarnsWhileOtherNodesNeedOne() throws IOException {
    replace("fabric.yaml", ", publicAddresses: [10.99.1.2]", "");
    assertThat(connector()).isEmpty();
    assertThat(errors)
        .singleElement()
        .matches(error -> error.problem().contains("node0 has no publicAddresses"));

    for (var file : List.of("line.yaml", "node1.yaml", "node2.yaml")) {
      Files.deleteIfExists(directory.resolve(file));
    }
    assertThat(connector()).isEmpty();
    assertThat(errors).isEmpty();

    write("fabric.yaml", "kind: [");
    restart();
    assertThat(connector()).as("the stored Fabric").isEmpty();
  }

  @Test
  void keepsConnectorAddressWhenNewNameDoesNotResolve() throws IOException {
    replace("fabric.yaml", "[10.99.1.2]", "[unknown.example.com]");

    assertThat(connector()).isEqualTo(addresses("10.99.1.2"));
    assertThat(errors)
        .singleElement()
        .satisfies(error -> {
          assertThat(error.field()).isEqualTo("spec.connectors[0].publicAddresses[0]");
          assertThat(error.problem())
              .contains("unknown.example.com does not resolve to an address");
        });
  }

  @Test
  void requiresValidManifestsWithoutLastGoodCopy() throws IOException {
    Files.delete(lastGoodFile());
    restart();
    write("node1.yaml", "kind: [");
    assertThat(reload()).isInstanceOf(IntentLoadResult.Rejected.class);
    assertThat(lastGoodFile()).doesNotExist();

    Files.writeString(lastGoodFile(), "files: [");
    restart();
    assertThat(reload()).isInstanceOf(IntentLoadResult.Rejected.class);

    write("node1.yaml", SampleManifests.node(1));
    assertThat(reload()).isInstanceOf(IntentLoadResult.Loaded.class);
  }

  /** Many clusters already contain invalid Services when their desired state is first read. */
  @Test
  void toleratesServiceErrorsWithoutLastGoodCopy() throws IOException {
    Files.delete(lastGoodFile());
    restart();
    replace("fabric.yaml", "[10.96.0.0/16]", "[]");
    write("till.yaml", SampleManifests.service("till-a"));
    write("desk.yaml", "apiVersion: v1\nkind: Service\nmetadata: { name: desk }\n");

    assertThat(intent().nodes()).hasSize(3);
    assertThat(errors).extracting(ManifestError::file).containsExactly("desk.yaml", "fabric.yaml");
  }

  @Test
  void storesOnlyTheFieldsThatTheParsersUse() throws IOException {
    replace("node1.yaml", "labels: { ", "annotations: { unused: a }\n  labels: { ");
    write(
        "c.yaml",
        "{ apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: c, annotations: {"
            + " unused: a } }, spec: { token: unused } }");

    assertThat(reload().errors()).isEmpty();
    assertThat(lastGoodFile()).content().contains("\"kind\":\"Cluster\"").doesNotContain("unused");
  }

  @Test
  void storesItemOfTypedListAndAnyText() throws IOException {
    write(
        "list.yaml",
"""
{ apiVersion: v1, kind: ServiceList, items: [{ metadata: { name: &name a, labels: { b: *name } },
  spec: { clusterIP: None, selector: { c: "\\ud800\\n\\0\\u00e9" } } }] }
""");
    assertThat(reload().errors()).isEmpty();
    var before = effective.accepted().stream().map(DeclaredManifestObject::content).toList();
    restart();

    assertThat(effective.accepted())
        .map(DeclaredManifestObject::content)
        .hasSize(6)
        .isEqualTo(before);
  }

  @Test
  void ignoresTruncatedLastGoodFile() throws IOException {
    var lines = Files.readAllLines(lastGoodFile());
    Files.write(lastGoodFile(), lines.subList(0, lines.size() - 2));
    restart();

    assertThat(effective.accepted()).isEmpty();
  }

  @Test
  void lastGoodFileIsReadableOnlyByOwner() throws IOException {
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(lastGoodFile())))
        .isEqualTo("rw-------");
  }

  private Path lastGoodFile() {
    return state.resolve("kept");
  }

  private void restart() {
    effective = new EffectiveIntentBuilder(lastGoodFile(), this::resolve);
  }

  private List<IpAddress> resolve(String host) throws UnknownHostException {
    var addresses = dnsRecords.get(host);
    if (addresses == null) {
      throw new UnknownHostException(host);
    }
    return addresses;
  }

  private IntentLoadResult reload() throws IOException {
    return effective.update(
        "intent",
        (IntentSourceReadResult.Snapshot) new ManifestDirectoryReader(directory).declared());
  }

  private Intent intent() throws IOException {
    var reading = reload();
    errors = reading.errors();
    return ManifestDirectoryReaderTest.loaded(reading);
  }

  private String podCidrs(String node) throws IOException {
    return Objects.requireNonNull(intent().nodes().get(node)).podCidrs().toString();
  }

  private Intent.NodeIntent node(String name) throws IOException {
    return Objects.requireNonNull(intent().nodes().get(name));
  }

  private Set<String> members() throws IOException {
    return Objects.requireNonNull(intent().communities().get("line")).members();
  }

  private List<IpAddress> connector() throws IOException {
    return intent().fabric().connectors().getOrDefault("node0", List.of());
  }

  private static List<IpAddress> addresses(String... literals) {
    return List.of(literals).stream().map(IpAddress::parse).toList();
  }

  private static String community(String name, String... nodes) {
    return """
    apiVersion: fabedge.io/v1alpha1
    kind: Community
    metadata: { name: %s }
    spec: { members: [beijing.%s] }
    """
        .formatted(name, String.join(", beijing.", nodes));
  }

  private void write(String file, String text) throws IOException {
    Files.writeString(directory.resolve(file), text);
  }

  private void replace(String file, String old, String now) throws IOException {
    var text = Files.readString(directory.resolve(file));
    assertThat(text).contains(old);
    write(file, text.replace(old, now));
  }

  @Test
  void selectsAndSplitsEdgesWithoutAnEditOfTheCommunity() throws IOException {
    select(
        "nodeSelector: { matchExpressions: [{ key: test, operator: DoesNotExist }] }, splitBy:"
            + " shop");
    for (var node : List.of("node0", "node1", "node2")) {
      replace(node + ".yaml", "labels: { ", "labels: { shop: a, ");
    }
    assertThat(communities()).isEqualTo("{line=[], line=a=[beijing.node1, beijing.node2]}");

    write("node3.yaml", SampleManifests.node(3).replace("labels: { ", "labels: { shop: b, "));
    replace("node2.yaml", "shop: a", "shop: b");
    Files.delete(directory.resolve("node1.yaml"));
    assertThat(communities()).isEqualTo("{line=[], line=b=[beijing.node2, beijing.node3]}");
    assertThat(errors).isEmpty();

    select("nodeSelector: { matchLabels: { shop: c } }, members: [beijing.connector]");
    replace("node3.yaml", "shop: b", "shop: c");
    assertThat(communities()).isEqualTo("{line=[beijing.node0, beijing.node3]}");
  }

  @Test
  void partsOfASplitCommunityFollowKeepConnected() throws IOException {
    replace("node1.yaml", "labels: { ", "labels: { shop: a, ");
    for (boolean keep : List.of(true, false, true)) {
      select("splitBy: shop, keepConnected: " + keep);
      assertThat(intent().communities().values())
          .hasSize(2)
          .allMatch(each -> each.keepConnected() == keep);
    }
  }

  @Test
  void treatsEmptySiteLabelAsMissing() throws IOException {
    select("splitBy: selvedge.io/site");
    for (var node : List.of("node1", "node2")) {
      replace(node + ".yaml", "labels: { ", "labels: { selvedge.io/site: '', ");
    }

    assertThat(communities()).isEqualTo("{line=[]}");
    assertThat(intent().nodes().values())
        .extracting(Intent.NodeIntent::site)
        .containsExactly("node0", "node1", "node2");
    assertThat(errors).isEmpty();
  }

  /** An edge can make its own Node invalid, and must not keep its access that way. */
  @Test
  void relabellingAppliesToAnInvalidNode() throws IOException {
    select("nodeSelector: { matchExpressions: [{ key: stolen, operator: DoesNotExist }] }");
    assertThat(members()).hasSize(2);
    replace("node1.yaml", "10.244.1.0/24", "10.244.1.0/33");
    replace("node1.yaml", "labels: { ", "labels: { stolen: '', selvedge.io/site: x, ");

    assertThat(members()).containsExactly("beijing.node2");
    restart();
    var stored = ManifestDirectoryReaderTest.loaded(effective.stored("intent"));
    assertThat(stored.communities()).isEqualTo(intent().communities());
    assertThat(stored.nodes()).isEqualTo(intent().nodes());
  }

  @Test
  void invalidCommunityKeepsOnlyAnUnchangedOrUnreadableSelection() throws IOException {
    select("nodeSelector: {}");
    assertThat(members()).hasSize(2);
    for (var spec :
        List.of(
            "nodeSelecter: {}",
            "nodeSelector: {}, members: [typo]",
            "nodeSelector: { matchLabel: {} }")) {
      select(spec);
      assertThat(members()).as(spec).hasSize(2);
      assertThat(errors).hasSize(1);
    }
    select("splitBy: shop, members: [beijing.node1]");
    assertThat(members()).isEmpty();
    assertThat(errors).singleElement().asString().contains("with splitBy cannot list members");
  }

  @Test
  void nodeWhoseDeletionIsUnconfirmedIsNotSelected() throws IOException {
    select("nodeSelector: {}");
    assertThat(members()).hasSize(2);
    Files.delete(directory.resolve("node1.yaml"));
    var rest = (IntentSourceReadResult.Snapshot) new ManifestDirectoryReader(directory).declared();
    var deleted =
        new IntentSourceReadResult.Rejection(
            "Node node1",
            new ManifestError("nodes", 0, 0, "", "deleted", ""),
            new RestrictionsFromInvalidManifest.NodeDeleted());
    effective.update(
        "intent", new IntentSourceReadResult.Snapshot(rest.declarations(), List.of(deleted)));
    restart();

    var stored = ManifestDirectoryReaderTest.loaded(effective.stored("intent"));
    assertThat(stored.nodes()).containsKey("node1");
    assertThat(Objects.requireNonNull(stored.communities().get("line")).members())
        .containsExactly("beijing.node2");
  }

  @Test
  void selectedEdgesAreSharedWithOtherClusters() throws IOException {
    write("c.yaml", "{ apiVersion: fabedge.io/v1alpha1, kind: Cluster, metadata: { name: c } }");
    select("nodeSelector: {}, members: [c.connector]");

    assertThat(intent().clusterSet().communities().get("line"))
        .containsExactly("beijing.node1", "beijing.node2", "c.connector");
  }

  private void select(String spec) throws IOException {
    write("line.yaml", community("line", "x").replace("members: [beijing.x]", spec));
  }

  private String communities() throws IOException {
    var members = new TreeMap<String, Set<String>>();
    intent().communities().forEach((name, each) -> members.put(name, each.members()));
    return members.toString();
  }
}
