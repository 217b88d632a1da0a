// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.IntentSourceReadResult.Rejection;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.directory.ManifestDirectoryReaderTest;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.LabelSelector.Operator;
import io.selvedge.model.LabelSelector.Requirement;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodIdentity.NamedPort;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.TransportProtocol;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how network policies, Namespaces and Pods become desired state, and remain in it. */
class PolicyManifestTest {
  private static final String DENY_ALL = "podSelector: { matchLabels: { app: till } }";

  @TempDir private Path directory = Path.of("");
  @TempDir private Path state = Path.of("");
  private EffectiveIntentBuilder effective = new EffectiveIntentBuilder(state, _ -> List.of());
  private List<ManifestError> errors = List.of();

  @BeforeEach
  void start() throws IOException {
    restart();
    write("fabric.yaml", SampleManifests.fabric());
    write("nodes.yaml", SampleManifests.node(0) + "---\n" + SampleManifests.node(1));
    assertThat(load()).isEqualTo(PolicyIntent.EMPTY);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          podSelector: {}                          | [INGRESS]
          egress: []                               | [INGRESS]
          egress: [{}]                             | [INGRESS, EGRESS]
          policyTypes: [], egress: [{}]            | [INGRESS, EGRESS]
          policyTypes: [Egress]                    | [EGRESS]
          """)
  void defaultsPolicyTypes(String spec, String directions) throws IOException {
    assertThat(only(policy(spec)).rules().keySet()).hasToString(directions);
    assertThat(errors).isEmpty();
  }

  @Test
  void readsPeersAndPorts() throws IOException {
    var rule =
        firstRule(
            policy(
                """
                ingress: [{
                  from: [
                    { podSelector: { matchLabels: { app: a } } },
                    { namespaceSelector: { matchExpressions: [{ key: team, operator: NotIn, values: [b] }] } },
                    { ipBlock: { cidr: 10.0.0.0/8, except: [10.1.0.0/16] } }],
                  ports: [{ port: 80 }, { protocol: UDP }, { protocol: SCTP, port: 5, endPort: 9 }, { port: http }] }]
                """));

    var notB = new Requirement("team", Operator.NOT_IN, new TreeSet<>(Set.of("b")));
    assertThat(rule.peers())
        .containsExactly(
            new Peer.PodSelectorPeer(
                PodSelector.inNamespace("shop", LabelSelector.of(Map.of("app", "a")))),
            new Peer.PodSelectorPeer(
                new PodSelector(new LabelSelector(List.of(notB)), LabelSelector.ALL)),
            new Peer.CidrPeer(
                Cidr.parse("10.0.0.0/8"), new TreeSet<>(Set.of(Cidr.parse("10.1.0.0/16")))));
    assertThat(rule.ports())
        .containsExactly(
            new Port.NumericPortRange(TransportProtocol.TCP, 80, 80),
            new Port.NumericPortRange(TransportProtocol.UDP, 0, 65_535),
            new Port.NumericPortRange(TransportProtocol.SCTP, 5, 9),
            new Port.NamedContainerPort(TransportProtocol.TCP, "http"));
  }

  @ParameterizedTest
  @CsvSource({
    "10.1.2.3/16, 10.1.0.0/16",
    "010.001.000.100/032, 10.1.0.100/32",
    "0.0.0.0/0, 0.0.0.0/0",
    "::/0, ::/0",
    "2001:0DB8:a00::1/64, 2001:db8:a00::/64",
    "::ffff:10.1.2.3/104, 10.0.0.0/8",
    "::ffff:10.1.2.3/24, ::/24"
  })
  void readsCidrsLikeKubernetes(String written, String read) throws IOException {
    var rule =
        firstRule(policy("ingress: [{ from: [{ ipBlock: { cidr: '%s' } }] }]".formatted(written)));

    assertThat(rule.peers()).containsExactly(new Peer.CidrPeer(Cidr.parse(read), new TreeSet<>()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"v1beta1", "v1alpha2"})
  void readsClusterPolicyAndReportsUnsupportedPeers(String version) throws IOException {
    var policy =
        only(
            clusterPolicy(
                    """
                    egress: [
                      { name: web, action: Pass, to: [{ networks: [10.0.0.0/8] }, { pods: { namespaceSelector: {}, podSelector: { matchLabels: { a: b } } } }],
                        protocols: [{ tcp: { destinationPort: { number: 80 } } }, { udp: { destinationPort: { range: { start: 5, end: 9 } } } }, { destinationNamedPort: dns }] },
                      { action: Deny, to: [{ domainNames: [a.example] }, {}] }]
                    """)
                .replace("v1beta1", version));

    assertThat(List.<Object>of(policy.tier(), policy.priority())).containsExactly(Tier.BASELINE, 7);
    var rules = Objects.requireNonNull(policy.rules().get(Direction.EGRESS));
    assertThat(rules).extracting(Rule::action).containsExactly(Action.PASS, Action.DENY);
    assertThat(rules.getFirst().ports())
        .containsExactly(
            new Port.NumericPortRange(TransportProtocol.TCP, 80, 80),
            new Port.NumericPortRange(TransportProtocol.UDP, 5, 9),
            new Port.NamedContainerPort(null, "dns"));
    assertThat(rules.getLast().peers())
        .containsExactly(
            new Peer.UnsupportedPeer("domainNames"), new Peer.UnsupportedPeer("unknown"));
    assertThat(errors)
        .hasSize(2)
        .allMatch(error -> error.isWarning() && error.problem().contains("denies all"));
  }

  @Test
  void reportsRulesOfAnUnlistedDirection() throws IOException {
    assertThat(only(policy("policyTypes: [Ingress], egress: [{}]")).rules())
        .containsOnlyKeys(Direction.INGRESS);
    assertThat(errors).singleElement().asString().contains("spec.egress: has no effect");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "form: []",
        "from: [{}]",
        "from: [{ podSelector: {}, ipBlock: { cidr: 10.0.0.0/8 } }]",
        "from: [{ podSelector: { app: till } }]",
        "from: [{ podSelector: { matchExpressions: [{ key: a, operator: In }] } }]",
        "from: [{ ipBlock: { cidr: 10.0.0.0/33 } }]",
        "from: [{ ipBlock: { cidr: 10.0.0.0/8, except: [11.0.0.0/16] } }]",
        "ports: [{ port: '80' }]",
        "ports: [{ port: 0 }]",
        "ports: [{ port: 80, endPort: 79 }]",
        "ports: [{ port: http, endPort: 90 }]",
        "ports: [{ protocol: ICMP }]"
      })
  void invalidPolicyIsolatesItsPodsUnlessItHasAValidVersion(String rule) throws IOException {
    var invalid = policy(DENY_ALL + ", ingress: [{ %s }]".formatted(rule));
    var substitute = only(invalid);
    assertThat(errors).singleElement().matches(error -> !error.isWarning());
    assertThat(substitute).isEqualTo(only(policy(DENY_ALL)));

    var valid = only(policy(DENY_ALL + ", ingress: [{}]"));
    assertThat(only(invalid)).isEqualTo(valid);
  }

  @Test
  void substituteFollowsTheSubjectOfTheInvalidPolicy() throws IOException {
    only(policy(DENY_ALL + ", ingres: []"));
    restart();

    var substitute = only(policy("podSelector: {}, ingres: []"));
    assertThat(substitute.subject().pods()).isEqualTo(LabelSelector.ALL);
    assertThat(substitute.rules()).containsOnlyKeys(Direction.values());
  }

  @Test
  void misspelledSelectorDoesNotIsolateTheWholeNamespace() throws IOException {
    write("policy.yaml", policy(DENY_ALL.replace("podSelector", "podselector")));

    assertThat(load().policies()).isEmpty();
    assertThat(errors).hasSize(1);
  }

  @Test
  void invalidClusterPolicyDeniesOnlyInDirectionsThatItRestricts() throws IOException {
    var rules =
        only(clusterPolicy("ingress: [{ action: Accept }], egress: [{ action: Deny }]")).rules();

    assertThat(rules)
        .isEqualTo(
            Map.of(
                Direction.EGRESS,
                List.of(new Rule("invalid-policy", Action.DENY, List.of(), List.of()))));
  }

  @Test
  void oversizedPolicyIsolatesItsPods() throws IOException {
    var ports = repeat(9_999, "{ port: 1%d }");

    assertThat(only(policy("ingress: [{ ports: [%s] }]".formatted(ports))).rules())
        .isEqualTo(Map.of(Direction.INGRESS, List.of()));
    assertThat(errors).singleElement().asString().contains("several policies");
  }

  @Test
  void readsOnlyPodsInThePodNetwork() throws IOException {
    write(
        "pods.yaml",
        """
        apiVersion: v1
        kind: Pod
        metadata: { name: till, namespace: shop, uid: u1, labels: { app: till }, deletionTimestamp: "2026-01-01T00:00:00Z" }
        spec:
          nodeName: node1
          containers: [{ ports: [{ containerPort: 1 }, { name: http, containerPort: 80 }] }]
          initContainers:
          - { ports: [{ name: init, containerPort: 2 }] }
          - { restartPolicy: Always, ports: [{ name: dns, containerPort: 53, protocol: UDP }] }
        status: { podIPs: [{ ip: 10.244.1.2 }] }
        --- { apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { nodeName: node1, hostNetwork: true } }
        --- { apiVersion: v1, kind: Pod, metadata: { name: b }, spec: { nodeName: node1 }, status: { phase: Failed } }
        --- { apiVersion: v1, kind: Pod, metadata: { name: c }, spec: {} }
        --- { apiVersion: v1, kind: Namespace, metadata: { name: shop } }
        """);

    var loaded = load();
    assertThat(pods(loaded))
        .containsExactly(
            new PodIdentity(
                "shop",
                "till",
                "u1",
                new TreeMap<>(Map.of("app", "till")),
                List.of(
                    new NamedPort("http", TransportProtocol.TCP, 80),
                    new NamedPort("dns", TransportProtocol.UDP, 53)),
                List.of(IpAddress.parse("10.244.1.2"))));
    assertThat(loaded.namespaces().get("shop"))
        .isEqualTo(Map.of(PodSelector.NAMESPACE_NAME_LABEL, "shop"));
    assertThat(storedAfterRestart()).isEqualTo(loaded);
  }

  @Test
  void staticPodHasTheUidThatItsNodeReports() throws IOException {
    var metadata = "uid: api, annotations: { kubernetes.io/config.mirror: local }, labels";
    write("pod.yaml", pod("till", "").replace("labels", metadata));

    assertThat(pods(load()).getFirst().uid()).isEqualTo("local");
  }

  @Test
  void podWithHugeLabelSetRetainsTheSelectedLabels() throws IOException {
    write("policy.yaml", policy(DENY_ALL));
    write("pod.yaml", pod("till", "app: till, " + repeat(2_000, "k%d: v")));

    assertThat(pods(load()).getFirst().labels()).isEqualTo(Map.of("app", "till"));
    assertThat(errors).isEmpty();
  }

  @Test
  void deletionAppliesOnlyIfTheDirectoryStillHasItsFabric() throws IOException {
    only(policy(DENY_ALL));
    Files.delete(directory.resolve("policy.yaml"));
    Files.delete(directory.resolve("fabric.yaml"));
    assertThat(load().policies()).hasSize(1);
    assertThat(storedAfterRestart().policies()).hasSize(1);

    write("fabric.yaml", SampleManifests.fabric());
    assertThat(load().policies()).isEmpty();
    assertThat(storedAfterRestart().policies()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"site/fabric.yaml, false, 1", "fabric, true, 0"})
  void deletionWithoutFabricDependsOnTheSourceAndNotOnTheFileName(
      String file, boolean fromKubernetes, int retained) throws IOException {
    var nodes = ManifestReader.read("nodes", SampleManifests.node(0), fromKubernetes);
    effective.update(
        "intent",
        IntentSourceReadResult.Snapshot.concat(
            List.of(
                nodes,
                ManifestReader.read(file, SampleManifests.fabric(), fromKubernetes),
                ManifestReader.read("policy", policy(DENY_ALL), fromKubernetes))));
    restart();
    assertThat(effective.accepted())
        .extracting(DeclaredManifestObject::key)
        .contains("NetworkPolicy shop/p");

    var result = effective.update("intent", nodes);

    assertThat(ManifestDirectoryReaderTest.loaded(result).policies().policies()).hasSize(retained);
  }

  @Test
  void podWithTooManySelectedLabelsIsPublishedWithUnknownLabels() throws IOException {
    var labels = repeat(500, "k%d: v");
    write("policy.yaml", policy("podSelector: { matchLabels: { %s } }".formatted(labels)));
    write("pod.yaml", pod("till", labels));

    assertThat(pods(load())).singleElement().matches(PodIdentity::isOversized);
    assertThat(errors).singleElement().asString().contains("treat them as unknown");
  }

  /** The API server accepts more labels than the authority stores. */
  @ParameterizedTest
  @ValueSource(strings = {"Pod", "Namespace"})
  void hugeObjectDoesNotMakeTheStoredObjectsUnreadable(String kind) throws IOException {
    var labels = new TreeMap<String, String>();
    IntStream.range(0, BoundedYamlParser.NODES_MAX / 2).forEach(i -> labels.put("k" + i, ""));
    var object =
        Map.of(
            "apiVersion",
            "v1",
            "kind",
            kind,
            "metadata",
            Map.of("name", "huge", "labels", labels),
            "spec",
            Map.of("nodeName", "node1"));
    var others = new IntentSourceReadResult.Snapshot(effective.accepted(), List.of());
    var all =
        IntentSourceReadResult.Snapshot.concat(
            List.of(others, ManifestReader.read("huge", object)));

    assertThat(effective.update("kubernetes", all).errors())
        .singleElement()
        .asString()
        .contains("treat them as unknown");
    var stored = storedAfterRestart();
    assertThat(Files.size(state.resolve("good.policies"))).isLessThan(1_000);
    assertThat(stored.namespaces()).isEmpty();
    assertThat(pods(stored)).hasSize(kind.equals("Pod") ? 1 : 0).allMatch(PodIdentity::isOversized);
  }

  @Test
  void policiesAboveTheLimitOfANamespaceIsolateOnlyThatNamespace() throws IOException {
    var large =
        policy(DENY_ALL + ", egress: [{ ports: [%s] }]".formatted(repeat(8_000, "{ port: 1%d }")));
    for (int i = 0; i < 5; i++) {
      write("large" + i + ".yaml", large.replace("name: p,", "name: a" + i + ","));
    }
    write("small.yaml", policy(DENY_ALL));
    write("other.yaml", large.replace("shop", "bank"));

    var policies = load().policies();

    assertThat(policies.keySet())
        .containsExactly(
            "bank/p",
            "shop/a0",
            "shop/a1",
            "shop/a2",
            "shop/a3",
            "shop/p",
            "shop/selvedge-size-limit-exceeded");
    var isolation = policies.lastEntry().getValue();
    assertThat(isolation.subject()).isEqualTo(PodSelector.inNamespace("shop", LabelSelector.ALL));
    assertThat(isolation.rules())
        .isEqualTo(Map.of(Direction.INGRESS, List.of(), Direction.EGRESS, List.of()));
    assertThat(errors).singleElement().asString().contains("large4.yaml", "namespace shop");
  }

  @Test
  void disabledFabricReportsItsPolicies() throws IOException {
    write(
        "fabric.yaml",
        SampleManifests.fabric()
            .replace("spec:\n", "spec:\n  networkPolicy: { enabled: false }\n"));
    write("policy.yaml", policy(DENY_ALL));

    assertThat(load()).isEqualTo(PolicyIntent.DISABLED);
    assertThat(errors).singleElement().asString().contains("is not enforced");
    assertThat(storedAfterRestart()).isEqualTo(PolicyIntent.DISABLED);
  }

  @Test
  void podChangeAppendsOneLineAndSurvivesAnInterruptedAppend() throws IOException {
    write("a.yaml", pod("a", "app: a"));
    load();
    var log = state.resolve("good.policies");
    var before = Files.readString(log);
    var others = Files.getAttribute(state.resolve("good"), "unix:ino");

    write("a.yaml", pod("a", "app: b"));
    var loaded = load();
    assertThat(Files.readString(log)).startsWith(before).hasLineCount(2);
    assertThat(Files.getAttribute(state.resolve("good"), "unix:ino")).isEqualTo(others);

    Files.writeString(log, "{\"changes\":[{\"file\":\"a.ya", StandardOpenOption.APPEND);
    assertThat(storedAfterRestart()).isEqualTo(loaded);
    load();
    assertThat(Files.readString(log)).hasLineCount(1);
  }

  @Test
  void incrementalUpdatesMatchAFreshStart() throws IOException {
    var fixed = declared();
    var objects = new TreeMap<Integer, IntentSourceReadResult.Snapshot>(Map.of(-1, fixed));
    var random = new Random(1);
    for (int step = 0; step < 60; step++) {
      int slot = random.nextInt(6);
      var label = "app: v" + random.nextInt(3);
      var text =
          slot == 0
              ? policy("podSelector: { matchLabels: { %s } }".formatted(label))
              : pod("p" + slot, label).replace("node1", "node" + random.nextInt(2));
      objects.put(slot, ManifestReader.read(slot + ".yaml", text));
      objects.remove(random.nextInt(12));
      var all = IntentSourceReadResult.Snapshot.concat(List.copyOf(objects.values()));

      var result = (IntentLoadResult.Loaded) effective.update("intent", all);

      var restarted = new EffectiveIntentBuilder(state.resolve("good"), _ -> List.of());
      var stored = (IntentLoadResult.Loaded) restarted.stored("intent");
      assertThat(result.intent())
          .isEqualTo(ManifestDirectoryReaderTest.loaded(restarted.preview("intent", all)))
          .isEqualTo(stored.intent());
      assertThat(effective.id(result.good())).isEqualTo(IntentHash.of(stored.good()));
    }
  }

  @Test
  void podChangeAltersTheHashAndReusesThePodsOfOtherNodes() throws IOException {
    write("a.yaml", pod("a", "app: a").replace("node1", "node0"));
    var fixed = declared();
    var results = new ArrayList<IntentLoadResult.Loaded>();
    for (var labels : List.of("app: b", "app: c")) {
      var pod = ManifestReader.read("b.yaml", pod("b", labels));
      var all = IntentSourceReadResult.Snapshot.concat(List.of(fixed, pod));
      results.add((IntentLoadResult.Loaded) effective.update("intent", all));
    }
    var before = results.getFirst();
    var after = results.getLast();

    assertThat(after.good().changedKeys(before.good())).containsExactly("Pod default/b");
    assertThat(effective.id(after.good())).isNotEqualTo(effective.id(before.good()));
    assertThat(after.intent().policies().podsByNode().get("node0"))
        .isNotNull()
        .isSameAs(before.intent().policies().podsByNode().get("node0"));
  }

  /** Each case replaces the first match of a pattern in the last of three lines. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          \\[(?=.*lost)    | '#'
          \\{(?=.*lost)    | [
          lost            | last
          (?<=lost).*     | ''
          \\n\\z           | x
          """)
  void damagedLineLosesOnlyItsObjectUntilTheLossIsAccepted(String pattern, String replacement)
      throws IOException {
    write("policy.yaml", policy(DENY_ALL));
    write("a.yaml", pod("a", "app: a"));
    load();
    write("b.yaml", pod("b", "app: lost"));
    load();
    var log = state.resolve("good.policies");
    Files.writeString(log, Files.readString(log).replaceFirst(pattern, replacement));

    assertThat(storedAfterRestart().unknown()).isTrue();
    assertThat(effective.accepted())
        .extracting(DeclaredManifestObject::key)
        .contains("Fabric", "Node node1", "NetworkPolicy shop/p", "Pod default/a")
        .doesNotContain("Pod default/b");

    load();
    restart();
    var marker = state.resolve("good.policies.damaged");
    assertThat(marker).content().contains("line 3");
    assertThat(effective.damageReport()).get().asString().endsWith("delete " + marker);
    assertThat(effective.unconfirmedKeys(declared())).hasSize(1);

    Files.delete(marker);
    assertThat(effective.damageReport()).isEmpty();
    assertThat(effective.unconfirmedKeys(declared())).isEmpty();
  }

  @Test
  void outdatedPolicyBeforeDamagedLineNeedsConfirmation() throws IOException {
    write("policy.yaml", policy("ingress: [{}]"));
    load();
    write("policy.yaml", policy(DENY_ALL));
    load();
    var log = state.resolve("good.policies");
    Files.writeString(log, Files.readString(log).replace("till", "toll"));
    restart();
    write("policy.yaml", "kind: [");
    load();

    assertThat(effective.unconfirmedKeys(declared())).contains("NetworkPolicy shop/p");
  }

  @Test
  void damageToTheOtherObjectsLosesNoPolicy() throws IOException {
    only(policy(DENY_ALL));
    Files.writeString(state.resolve("good"), "--- {file: [\n", StandardOpenOption.APPEND);
    restart();

    assertThat(effective.accepted())
        .extracting(DeclaredManifestObject::key)
        .containsExactly("NetworkPolicy shop/p");
  }

  @Test
  void policiesAreUnknownIfTheyWereNeverStoredOrListed() throws IOException {
    Files.delete(state.resolve("good.policies"));
    assertThat(storedAfterRestart().unknown()).isTrue();

    var denied = new Rejection("Pod ", new SourceLocation("pods", 0, 0, "").error("denied", ""));
    var result =
        effective.update(
            "kubernetes",
            new IntentSourceReadResult.Snapshot(effective.accepted(), List.of(denied)));
    assertThat(ManifestDirectoryReaderTest.loaded(result).policies().unknown()).isTrue();
  }

  /** Applies a policy, and checks that the version in effect is stored without a change. */
  private NetworkPolicy only(String manifest) throws IOException {
    write("policy.yaml", manifest);
    var loaded = load();
    assertThat(loaded.policies()).as(errors.toString()).hasSize(1);
    assertThat(storedAfterRestart()).isEqualTo(loaded);
    return loaded.policies().firstEntry().getValue();
  }

  private Rule firstRule(String manifest) throws IOException {
    return only(manifest).rules().firstEntry().getValue().getFirst();
  }

  private static List<PodIdentity> pods(PolicyIntent intent) {
    return intent.podsByNode().values().stream().flatMap(own -> own.values().stream()).toList();
  }

  private IntentSourceReadResult.Snapshot declared() {
    return (IntentSourceReadResult.Snapshot) new ManifestDirectoryReader(directory).declared();
  }

  private PolicyIntent load() throws IOException {
    var result = effective.update("intent", declared());
    errors = result.errors();
    return ManifestDirectoryReaderTest.loaded(result).policies();
  }

  private PolicyIntent storedAfterRestart() {
    restart();
    return ManifestDirectoryReaderTest.loaded(effective.stored("intent")).policies();
  }

  private void restart() {
    effective = new EffectiveIntentBuilder(state.resolve("good"), _ -> List.of());
  }

  private void write(String file, String text) throws IOException {
    Files.writeString(directory.resolve(file), text);
  }

  private static String repeat(int count, String format) {
    return IntStream.range(0, count).mapToObj(format::formatted).collect(Collectors.joining(", "));
  }

  private static String policy(String spec) {
    return "{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: p, namespace: shop }, spec: { %s } }"
        .formatted(spec);
  }

  private static String clusterPolicy(String rules) {
    return "{ apiVersion: policy.networking.k8s.io/v1beta1, kind: ClusterNetworkPolicy, metadata: { name: p }, spec: { tier: Baseline, priority: 7, subject: { namespaces: {} }, %s } }"
        .formatted(rules);
  }

  private static String pod(String name, String labels) {
    return "{ apiVersion: v1, kind: Pod, metadata: { name: %s, labels: { %s } }, spec: { nodeName: node1 } }"
        .formatted(name, labels);
  }
}
