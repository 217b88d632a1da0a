// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.ManifestJson;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.model.Cidr;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.ReplicationScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeContainer;

/**
 * Checks that a stolen edge gains nothing by editing its Node. The keys of the labels and
 * annotations are collected from the source code, and the protected ones from the chart's admission
 * policies, so a key that the authority starts to read is covered without a change to this class.
 */
@SuppressWarnings("NullAway.Init") // each try starts with new fields
class NodeSelfEditProperties {
  private static final String EDGE = "node-role.kubernetes.io/edge";
  private static final String ISOLATED = "selvedge.node-restriction.kubernetes.io/cloud-access";
  private static final Cidr EDGE_HOSTS = Cidr.parse("192.168.0.0/16");
  private static final List<String> VALUES =
      List.of(
          "",
          "true",
          "false",
          "agent",
          "hq",
          "edge1",
          "10.101.64.0/24",
          "10.101.0.9",
          "203.0.113.7");
  private static final List<String> ADDRESSES =
      List.of("192.168.1.1", "192.168.9.9", "10.0.0.1", "10.101.1.5", "8.8.8.8", "invalid");

  /** One Community selects by a label that causes {@code LabelsProtected=False}. */
  private static final String OTHERS =
      """
      --- { apiVersion: v1, kind: Node, metadata: { name: edge4, labels: { node-role.kubernetes.io/edge: "", selvedge.io/site: hq, selvedge.io/tier: hq } }, spec: { podCIDR: 10.101.4.0/24 } }
      --- { apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: sites }, spec: { splitBy: selvedge.io/site } }
      --- { apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: tier }, spec: { nodeSelector: { matchLabels: { selvedge.io/tier: hq } } } }
      --- { apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: flagged }, spec: { splitBy: topology.kubernetes.io/zone } }
      """;

  private static final List<String> KEYS = new ArrayList<>();
  private static Predicate<String> protectedAnnotation;
  private static Predicate<String> protectedLabel;

  private final Map<String, String> labels = new TreeMap<>();
  private final Map<String, String> annotations = new TreeMap<>();
  private Map<String, Object> status;
  private Path directory;
  private FakeClusterAuthority cluster;

  @BeforeContainer
  static void collectKeys() throws IOException {
    var keys = new TreeSet<>(Set.of("selvedge.io/tier", "node-role.kubernetes.io/worker"));
    for (var module : List.of("src/main/java", "../../cluster-core/src/main/java")) {
      try (var files = Files.walk(Path.of(module))) {
        for (var file : files.filter(Files::isRegularFile).toList()) {
          var text =
              Files.readString(file).replace("ROLE_PREFIX + \"", "\"node-role.kubernetes.io/");
          keys.addAll(matches("\"([a-z.-]+[.](?:io|org)/[A-Za-z][-A-Za-z0-9]*)\"", text));
        }
      }
    }
    assertThat(keys).contains(EDGE, ISOLATED, "fabedge.io/subnets", "topology.kubernetes.io/zone");
    KEYS.addAll(keys);
    var policies = Files.readString(Path.of("../../deploy/chart/admission/nodes.yaml"));
    var patterns = matches("'([^' ]*\\[[.]]io/[^' ]*)'", policies);
    assertThat(patterns).hasSize(3);
    protectedAnnotation = Pattern.compile(patterns.get(0)).asPredicate();
    protectedLabel = Pattern.compile(patterns.get(1) + patterns.get(2)).asPredicate();
  }

  private static List<String> matches(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(each -> each.group(1)).toList();
  }

  @AfterTry
  void removeFiles() throws IOException {
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  @Property(tries = 8)
  void noAdmittedEditWidensAccess(@ForAll long seed) throws Exception {
    var random = new Random(seed);
    start(random);
    var before = access();
    var cloud = cluster.view().fabricSettings();
    for (int step = 0; step < 40; step++) {
      edit(labels, protectedLabel, random);
      edit(annotations, protectedAnnotation, random);
      editStatus(random);
      apply();

      assertThat(before).as(cluster.moreYaml).containsAll(access());
      assertThat(cluster.view().fabricSettings()).isEqualTo(cloud);
      assertThat(grant().access().addresses()).allMatch(EDGE_HOSTS::contains);
    }
  }

  @Property(tries = 8)
  void noEditChangesTheRoleWithoutAdmissionPolicies(@ForAll long seed) throws Exception {
    var random = new Random(seed);
    start(random);
    var cloud = cluster.view().fabricSettings();
    var roles = KEYS.stream().filter(key -> key.startsWith("node-role")).toList();
    for (int step = 0; step < 40; step++) {
      labels.keySet().removeIf(_ -> random.nextBoolean());
      labels.put(pick(roles, random), pick(List.of("", "agent"), random));
      edit(labels, _ -> false, random);
      annotations.clear();
      edit(annotations, _ -> false, random);
      editStatus(random);
      apply();

      assertThat(grant().roles())
          .as(cluster.moreYaml)
          .contains(NodeRole.EDGE)
          .isSubsetOf(NodeRole.EDGE, NodeRole.SPARE);
      assertThat(access()).doesNotContain("reads everything");
      assertThat(cluster.view().fabricSettings()).isEqualTo(cloud);
    }
  }

  /** After a restore, only the grant may show that a node is enrolled as an edge. */
  @Property(tries = 4)
  void edgeThatIsMissingFromTheAuthoritysFilesKeepsItsRole(@ForAll long seed) throws Exception {
    start(new Random(seed));
    var before = grant();
    Files.delete(cluster.registrations.directory().resolve("edge3.properties"));
    cluster.manifests = new EffectiveIntentBuilder(directory.resolve("restored"), _ -> List.of());

    labels.remove(EDGE);
    apply();

    assertThat(grant()).isEqualTo(before);
    assertThat(cluster.problems.toString()).contains("not registered for its new role");
  }

  private void start(Random random) throws Exception {
    directory = Files.createTempDirectory("self-edit");
    cluster = new FakeClusterAuthority(directory, "beijing", 1);
    cluster.fabricYaml =
        cluster.fabricYaml.replace(
            "  zone:",
            "  nodeCIDRs: { cloud: [10.0.0.0/24], edges: [%s] }\n%s  zone:"
                .formatted(EDGE_HOSTS, pick(List.of("", "  cloudCNI: flannel\n"), random)));
    for (var node : List.of("edge3", "edge4")) {
      KeyFixtures.register(cluster.registrations.directory(), node);
    }
    labels.clear();
    labels.putAll(Map.of(EDGE, "", "selvedge.io/site", "shop", ISOLATED, "false"));
    annotations.clear();
    status = Map.of();
    apply();
    assertThat(cluster.problems).isEmpty();
  }

  /** Sets or removes several entries, because most keys mean nothing on a Node. */
  private static void edit(Map<String, String> entries, Predicate<String> denied, Random random) {
    entries.keySet().removeIf(key -> !denied.test(key) && random.nextInt(3) == 0);
    for (int i = 0; i < 4; i++) {
      var key = pick(KEYS, random);
      if (!denied.test(key)) {
        entries.put(key, pick(VALUES, random));
      }
    }
  }

  private void editStatus(Random random) {
    status =
        Map.of(
            "addresses",
            List.of(
                Map.of(
                    "type",
                    pick(List.of("InternalIP", "ExternalIP"), random),
                    "address",
                    pick(ADDRESSES, random))),
            "conditions",
            List.of(
                Map.of(
                    "type", "Ready", "status", pick(List.of("True", "False", "Unknown"), random))));
  }

  private static String pick(List<String> values, Random random) {
    return values.get(random.nextInt(values.size()));
  }

  private void apply() throws Exception {
    var valid = new TreeMap<>(labels);
    valid.replaceAll((_, value) -> value.replace("/", "-")); // The API server accepts no others.
    var node =
        Map.of(
            "apiVersion",
            "v1",
            "kind",
            "Node",
            "metadata",
            Map.of("name", "edge3", "labels", valid, "annotations", annotations),
            "spec",
            Map.of("podCIDR", "10.101.3.0/24"),
            "status",
            status);
    cluster.moreYaml = OTHERS + "--- " + ManifestJson.of(node).text() + "\n";
    cluster.settle();
  }

  private NodeGrant grant() {
    return cluster.grant("edge3");
  }

  /** Describes everything that the edge may read, publish or reach. */
  private Set<String> access() {
    var view = cluster.view();
    var own = grant();
    var readable = view.scopeAcl(Objects.requireNonNull(view.writerOf(own.recordKey())));
    var access = new TreeSet<String>();
    access.add(readable.all() ? "reads everything" : "reads some scopes");
    access.addAll(
        cluster.node.values().stream()
            .map(record -> record.scope())
            .filter(readable::covers)
            .filter(scope ->
                !(scope instanceof ReplicationScope.OfCommunity of
                    && of.name().startsWith("flagged=")))
            .map(scope -> "reads " + scope)
            .collect(Collectors.toSet()));
    view.nodeGrants().filter(own::mayReach).forEach(peer -> access.add("reaches " + peer.name()));
    own.communities().stream()
        .filter(name -> !name.startsWith("flagged="))
        .forEach(name -> access.add("is in " + name));
    own.roles().forEach(role -> access.add("has role " + role));
    own.podCidrs().forEach(cidr -> access.add("sends from " + cidr));
    own.publicAddresses().forEach(address -> access.add("is dialed at " + address));
    own.backbone().forEach(peer -> access.add("gossips with " + peer));
    access.add("publishes in site " + own.site());
    access.add("is isolated from the cloud: " + own.access().denied());
    return access;
  }
}
