// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.BulkDeletionLimit;
import io.selvedge.intent.kubernetes.CachedKubernetesObject;
import io.selvedge.intent.kubernetes.IntentCache;
import io.selvedge.intent.kubernetes.KubernetesWatchUpdate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/** Checks that processing only the changed Kubernetes objects equals processing all objects. */
@SuppressWarnings("NullAway.Init") // each try starts with new fields
class IncrementalIntentAssemblyProperties {
  private static final String SOURCE = "kubernetes";
  private static final List<String> NAMES = List.of("a", "b", "c", "d", "kubernetes");

  private final Map<String, IntentSourceReadResult.Snapshot> server = new TreeMap<>();
  private IntentCache cache;
  private long version;
  private Path directory;
  private Path file;
  private EffectiveIntentBuilder builder;

  @BeforeTry
  void start() throws IOException {
    server.clear();
    version = 1;
    var kinds = EnumSet.allOf(IntentObjectKind.class);
    cache = new IntentCache(kinds, List.of(), 0, BulkDeletionLimit::none);
    kinds.forEach(kind -> apply(kind, new KubernetesWatchUpdate.FullList(version, List.of())));
    directory = Files.createTempDirectory("incremental");
    file = directory.resolve("good");
    builder = new EffectiveIntentBuilder(file, _ -> List.of());
    putFabric("");
    putNode(0, "connector", 0, 0);
    putNode(1, "edge", 1, 0);
    update();
    update();
  }

  @AfterTry
  void removeFiles() throws IOException {
    Files.deleteIfExists(file);
    Files.deleteIfExists(directory.resolve("good.policies"));
    Files.delete(directory);
  }

  @Property(tries = 10)
  void incrementalResultEqualsTheCompleteAssembly(@ForAll long seed) throws IOException {
    var random = new Random(seed);
    var last = update();
    int incremental = 0;
    for (int step = 0; step < 80; step++) {
      for (int edits = random.nextInt(3); edits >= 0; edits--) {
        edit(random);
      }
      var all = IntentSourceReadResult.Snapshot.concat(List.copyOf(server.values()));

      var result = update();

      assertThat(result).isEqualTo(IntentAssembler.assemble(SOURCE, all, last.good()));
      incremental += isIncremental(last, result) ? 1 : 0;
      last = result;
    }
    assertThat(incremental).isPositive();
    assertStored(last);
  }

  @Property(tries = 12)
  void incrementalNodesAndCommunitiesEqualTheCompleteAssembly(@ForAll long seed)
      throws IOException {
    var random = new Random(seed);
    var cni = List.of("", "cloudCNI: flannel,", "cloudCNI: calico,").get(random.nextInt(3));
    Files.delete(file); // The CNI of a stored Fabric cannot change.
    builder = new EffectiveIntentBuilder(file, _ -> List.of());
    putFabric(cni);
    put(IntentObjectKind.CLUSTER, "suzhou", "", "spec: { cidrs: [10.30.0.0/16] }");
    putSlice("a", "a", 2, "192.168.1.2", true);
    putSlice("b", "b", 3, "10.244.3.2", true);
    put(
        IntentObjectKind.SERVICE,
        "a",
        "",
        "spec: { clusterIP: 10.96.0.1, ports: [{ port: 10250 }], externalIPs: [192.168.1.4] }");
    putService("b", "10.96.0.2", 0, ", trafficDistribution: PreferClose");
    var last = update();
    if (!cni.isEmpty() && random.nextBoolean()) {
      put(IntentObjectKind.BLOCK, "b", "", "spec: { cidr: 10.244.4.0/26, affinity: 'host:node7' }");
    }
    int incremental = 0;
    for (int step = 0; step < 150; step++) {
      for (int edits = random.nextInt(4) / 3; edits >= 0; edits--) {
        editTopology(random);
      }
      var all = IntentSourceReadResult.Snapshot.concat(List.copyOf(server.values()));

      var result = update();

      assertThat(result).isEqualTo(IntentAssembler.assemble(SOURCE, all, last.good()));
      incremental += isIncremental(last, result) && !last.equals(result) ? 1 : 0;
      last = random.nextBoolean() ? result : update();
    }
    assertThat(incremental).isPositive();
    assertStored(last);
  }

  @Example
  void unusedLabelChangesOnlyTheLabelsOfTheIntent() throws IOException {
    var before = update();
    putNode(0, "connector: '', example.com/rack", 0, 0);
    putNode(1, "edge: '', example.com/rack", 1, 0);
    var after = update();

    assertThat(isIncremental(before, after)).isTrue();
    assertThat(after.intent().nodes()).isEqualTo(before.intent().nodes());
    assertThat(after.intent().labels("node0")).containsEntry("example.com/rack", "");
    assertThat(after.intent().labels("node1")).containsEntry("example.com/rack", "");
    assertStored(after);
  }

  @Example
  void heartbeatOfANodeChangesNothing() {
    var before = cache.declared();

    putNode(1, "edge", 1, 0);

    assertThat(((IntentSourceReadResult.Snapshot) cache.declared()).declarations())
        .isSameAs(((IntentSourceReadResult.Snapshot) before).declarations());
  }

  /** Half of the change would give two Nodes the same pod CIDR, and one would lose its keys. */
  @Example
  void interruptedAppendStoresNoPartOfAChange() throws IOException {
    putNode(2, "edge", 2, 0);
    var before = update();
    var text = Files.readString(file);
    putNode(1, "edge", 2, 0);
    putNode(2, "edge", 1, 0);

    var after = update();

    assertThat(isIncremental(before, after)).isTrue();
    assertThat(Files.readString(file)).startsWith(text);
    assertStored(after);
    var whole = Files.readString(file);
    Files.writeString(file, whole.substring(0, whole.length() - 10));
    assertStored(before);
  }

  @Example
  void endpointChangeAppendsOneLineAndSurvivesAnInterruptedAppend() throws IOException {
    putService("a", "10.96.0.1", 0, "");
    putSlice("a", "a", 1, "10.244.1.5", true);
    var before = update();
    var text = Files.readString(file);

    putSlice("a", "a", 1, "10.244.1.6", true);
    var after = update();

    assertThat(isIncremental(before, after)).isTrue();
    assertThat(builder.id(after.good())).isNotEqualTo(IntentHash.of(before.good()));
    assertThat(Files.readString(file))
        .startsWith(text)
        .hasLineCount((int) text.lines().count() + 1);
    Files.writeString(file, "{\"changes\":[{\"file\":\"endpoints", StandardOpenOption.APPEND);
    assertStored(after);
  }

  @Example
  void fileIsRewrittenBeforeItGrowsLarge() throws IOException {
    putService("a", "10.96.0.1", 0, "");
    for (int i = 0; i < 400; i++) {
      putSlice("a", "a", 1, "10.244.1." + i % 200, true);
      update();
    }
    assertThat(Files.size(file)).isLessThan(70_000);
    assertStored(update());
  }

  @SuppressWarnings("ReferenceEquality") // a complete assembly creates a new object
  private static boolean isIncremental(
      IntentLoadResult.Loaded before, IntentLoadResult.Loaded after) {
    return before.intent().fabric() == after.intent().fabric();
  }

  private void assertStored(IntentLoadResult.Loaded expected) {
    assertThat(IntentHash.of(new LastGoodManifestsFile(file).read().objects()))
        .isEqualTo(builder.id(expected.good()));
  }

  private IntentLoadResult.Loaded update() throws IOException {
    return (IntentLoadResult.Loaded)
        builder.update(SOURCE, (IntentSourceReadResult.Snapshot) cache.declared());
  }

  private void edit(Random random) {
    var name = NAMES.get(random.nextInt(12) == 0 ? 4 : random.nextInt(4));
    switch (random.nextInt(20)) {
      case 0 -> putNode(1 + random.nextInt(2), "edge", random.nextInt(5), random.nextInt(2));
      case 1, 2, 3, 4 -> {
        var address =
            switch (random.nextInt(16)) {
              case 0 -> "None";
              case 1 -> "10.97.0.1";
              case 2 -> "invalid";
              default -> "10.96.0." + (1 + random.nextInt(20));
            };
        var more =
            switch (random.nextInt(8)) {
              case 0 -> ", externalIPs: [192.0.2.1, 10.244.0.9]";
              case 1 -> ", trafficDistribution: PreferClose";
              default -> "";
            };
        putService(name, address, random.nextInt(3) == 0 ? 30_000 + random.nextInt(2) : 0, more);
      }
      case 5 -> delete(IntentObjectKind.SERVICE, name);
      case 6, 7 -> put(IntentObjectKind.SERVICE_EXPORT, name, "", "");
      case 8 -> delete(IntentObjectKind.SERVICE_EXPORT, name);
      case 9 -> delete(IntentObjectKind.ENDPOINTS, name);
      case 10, 11 ->
          put(
              IntentObjectKind.POD,
              name,
              "app: v" + random.nextInt(3),
              "spec: { nodeName: node1 }");
      case 12 ->
          put(
              IntentObjectKind.POLICY,
              name,
              "",
              "spec: { podSelector: {}, policyTypes: [%s] }"
                  .formatted(random.nextInt(3) == 0 ? "Invalid" : "Ingress"));
      default ->
          putSlice(
              NAMES.get(random.nextInt(5)),
              name,
              random.nextInt(3),
              random.nextInt(30) == 0
                  ? "invalid"
                  : (random.nextBoolean() ? "10.244.1." : "192.168.1.") + (2 + random.nextInt(3)),
              random.nextInt(4) > 0);
    }
  }

  /** Most edits are valid. The others cause every kind of conflict between objects. */
  private void editTopology(Random random) {
    int number = 1 + random.nextInt(7);
    var name = number == 6 ? "connector" : "node" + number;
    switch (random.nextInt(12)) {
      case 0, 1 -> delete(IntentObjectKind.NODE, name);
      case 2 -> delete(IntentObjectKind.COMMUNITY, NAMES.get(random.nextInt(3)));
      case 3, 4, 5 -> {
        var members = new TreeSet<String>();
        random
            .ints(1 + random.nextInt(3), 0, 8)
            .forEach(each -> members.add("beijing.node" + each));
        members.add(
            List.of("beijing.connector", "suzhou.edge", "unknown.edge", "beijing.node1")
                .get(random.nextInt(4)));
        put(
            IntentObjectKind.COMMUNITY,
            NAMES.get(random.nextInt(3)),
            "",
            List.of(
                    "spec: { members: MEMBERS }",
                    "spec: { members: MEMBERS, nodeSelector: { matchLabels: {"
                        + " topology.kubernetes.io/zone: z1 } } }",
                    "spec: { splitBy: topology.kubernetes.io/zone }",
                    "spec: { splitBy: shop, nodeSelector: { matchLabels: {"
                        + " topology.kubernetes.io/zone: z0 } } }")
                .get(Math.max(0, random.nextInt(6) - 2))
                .replace("MEMBERS", members.toString()));
      }
      default -> {
        boolean isEdge = (number == 7) == (random.nextInt(20) == 0);
        var cidr =
            switch (random.nextInt(30)) {
              case 0 -> "10.244.%d.0/24".formatted(random.nextInt(8));
              case 1 -> "10.244.%d.0/23".formatted(2 * random.nextInt(4));
              case 2 -> "10.244.%d.128/25".formatted(random.nextInt(8));
              case 3 -> "10.1.0.0/24";
              case 4 -> "invalid";
              case 5, 6, 7 -> "10.244.%d.0/24".formatted(isEdge ? 16 + number : 7);
              default -> "10.244.%d.0/24".formatted(number);
            };
        put(
            IntentObjectKind.NODE,
            name,
            "%s shop: s%d, topology.kubernetes.io/zone: z%d }, uid: u%d, annotations: { %s"
                .formatted(
                    isEdge ? "node-role.kubernetes.io/edge: ''," : "",
                    random.nextInt(3),
                    random.nextInt(2),
                    random.nextInt(25) == 0 ? random.nextInt(8) : number,
                    isEdge ? "fabedge.io/subnets: " + cidr : ""),
            """
            spec: { podCIDRs: [%s] }
            status:
              addresses: [{ type: InternalIP, address: %s }]
              conditions: [{ type: Ready, status: "%s" }]
            """
                .formatted(
                    cidr,
                    isEdge
                        ? "192.168.1." + (2 + random.nextInt(5))
                        : "172.16.0." + (2 + random.nextInt(8) / 7),
                    random.nextBoolean() ? "True" : "Unknown"));
      }
    }
  }

  private void putFabric(String cni) {
    put(
        IntentObjectKind.FABRIC,
        "beijing",
        "",
        """
        spec: {
          %s clusterCIDRs: [10.244.0.0/16], serviceCIDRs: [10.96.0.0/16],
          nodeCIDRs: { cloud: [172.16.0.0/24], edges: [192.168.1.0/24] },
          connectors: [{ node: node0, publicAddresses: [10.99.1.2] }] }
        """
            .formatted(
                cni.contains("calico")
                    ? cni + " podPools: [{ cidr: 10.244.0.0/17, maskSize: 24 }],"
                    : cni));
  }

  private void putNode(int number, String role, int subnet, int zone) {
    put(
        IntentObjectKind.NODE,
        "node" + number,
        "node-role.kubernetes.io/%s: '', topology.kubernetes.io/zone: z%d".formatted(role, zone),
        "spec: { podCIDRs: [10.244.%d.0/24] }".formatted(subnet));
  }

  private void putService(String name, String address, int nodePort, String more) {
    put(
        IntentObjectKind.SERVICE,
        name,
        "",
        "spec: { clusterIP: %s, ports: [{ port: 80%s }]%s%s }"
            .formatted(
                address,
                nodePort == 0 ? "" : ", nodePort: " + nodePort,
                nodePort == 0 ? "" : ", type: NodePort",
                more));
  }

  private void putSlice(String name, String service, int node, String address, boolean ready) {
    put(
        IntentObjectKind.ENDPOINTS,
        name,
        "kubernetes.io/service-name: " + service,
        """
        addressType: IPv4
        ports: [{ port: 8080 }]
        endpoints: [{ nodeName: node%d, addresses: [%s], conditions: { ready: %b } }]
        """
            .formatted(node, address, ready));
  }

  private void put(IntentObjectKind kind, String name, String labels, String body) {
    var id = kind.isNamespaced() ? "default/" + name : name;
    var declared =
        ManifestReader.read(
            kind.plural() + "/" + id,
            "apiVersion: %s\nkind: %s\nmetadata: { name: %s, labels: { %s } }\n%s"
                .formatted(kind.apiVersion(), kind.kindName(), name, labels, body));
    server.put(kind.plural() + "/" + id, declared);
    apply(
        kind,
        new KubernetesWatchUpdate.Changed(new CachedKubernetesObject(id, ++version, declared, "")));
  }

  private void delete(IntentObjectKind kind, String name) {
    var id = kind.isNamespaced() ? "default/" + name : name;
    server.remove(kind.plural() + "/" + id);
    apply(kind, new KubernetesWatchUpdate.Deleted(id, ++version));
  }

  private void apply(IntentObjectKind kind, KubernetesWatchUpdate update) {
    cache.apply(kind, update, Instant.EPOCH);
  }
}
