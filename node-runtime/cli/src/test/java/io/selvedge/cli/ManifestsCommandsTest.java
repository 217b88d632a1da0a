// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.apply.DemoCloudNode;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.IntentHash;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the manifest commands on the demo's manifests, with a fake cloud node that reports every
 * change as applied immediately.
 */
@Tag("integration")
class ManifestsCommandsTest {
  private static final String SHOP =
      """
      apiVersion: v1
      kind: Namespace
      metadata: { name: shop, labels: { team: sales } }
      """
          + pod("db", "db", "edge1")
          + pod("web1", "web", "edge1")
          + pod("web2", "web", "edge2")
          + pod("web4", "web", "edge4");

  private static final String POLICY =
      """
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: db, namespace: shop }
      spec:
        podSelector: { matchLabels: { app: db } }
        ingress: [{ from: [{ podSelector: { matchLabels: { app: web } } }], ports: [{ port: 5432 }] }]
      """;

  private static final String CLUSTER_POLICY =
      """
      apiVersion: policy.networking.k8s.io/v1beta1
      kind: ClusterNetworkPolicy
      metadata: { name: lock }
      spec:
        tier: Admin
        priority: 1
        subject: { namespaces: { matchLabels: { team: sales } } }
        egress: [{ action: Deny, to: [{ networks: [192.0.2.0/24] }] }]
      """;

  @TempDir private static Path home;
  private static DemoCloudNode demo;

  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private LineProtocolServer socket;

  @BeforeAll
  static void enroll() throws IOException {
    demo = DemoCloudNode.create(home);
  }

  @BeforeEach
  void open() throws IOException {
    demo.reset();
    socket =
        LineProtocolServer.open(
            demo.socket(), LineProtocolServer.Handler.of(ManifestsCommandsTest::answer));
  }

  @AfterEach
  void close() {
    socket.close();
  }

  @Test
  void diffShowsAddedAndRemovedResources() throws IOException {
    assertThat(run("diff", communitiesWithoutEdge4().toString())).isZero();
    assertThat(out.toString())
        .containsPattern("- +tunnel +edge1 +edge4 +community line-1")
        .containsPattern("~ +tunnel +edge2 +edge4 +control backbone")
        .containsPattern("- +filter +edge1 10.244.1.0/24 +edge4 10.244.4.0/24 +community")
        .containsPattern("(?m)^1 tunnel removed, 1 tunnel changed, 2 firewall rules removed$");

    assertThat(run("diff", communitiesWithoutEdge4().toString(), "-o", "json")).isZero();
    assertThat(JsonSchemas.violations("diff.schema.json", out.toString())).isEmpty();
    assertThat(run("diff", "--delete", "community/line-2")).isZero();
    assertThat(out.toString()).containsPattern("- +filter +edge3 10.244.3.0/24 +edge4");
    assertThat(demo.manifests().resolve("communities.yaml"))
        .hasContent(DemoCloudNode.text("communities.yaml"));
  }

  @Test
  void planShowsHostChangesAndCauses() throws IOException {
    assertThat(run("diff", "--only", "edge1", communitiesWithoutEdge4().toString())).isZero();
    assertThat(out.toString())
        .startsWith("edge1\n")
        .containsPattern(
            "- +filter +pair 10.244.1.0/24 10.244.4.0/24 +community line-1 \\(Community")
        .containsPattern("- +route +route 10.244.4.0/24 table 219 dev ipsec1")
        .doesNotContain("\nedge2");

    assertThat(run("diff", "--plan", communitiesWithoutEdge4().toString(), "-o", "json")).isZero();
    assertThat(JsonSchemas.violations("diff.schema.json", out.toString())).isEmpty();
    assertThat(out.toString()).contains("route 10.244.4.0/24 table 219 dev ipsec1");
    assertThat(run("diff", "--only", "edge9", communitiesWithoutEdge4().toString()))
        .isEqualTo(ExitCode.NOT_FOUND.code());
  }

  @Test
  void applyAndDeleteWaitForTheNodes() throws IOException {
    assertThat(run("apply", "-f", communitiesWithoutEdge4().toString())).as("%s", err).isZero();
    assertThat(out.toString())
        .startsWith(
            "1 tunnel removed, 1 tunnel changed, 2 firewall rules removed; applied on all 4"
                + " affected nodes\n")
        .contains(": selvedge get");

    var file = demo.manifests().resolve("communities.yaml");
    assertThat(run("delete", "communities.yaml", "--dry-run=client")).as("%s", err).isZero();
    assertThat(out.toString()).contains("nothing was changed", "Community line-2 deleted");
    assertThat(file).exists();
    assertThat(run("delete", "communities.yaml")).as("%s", err).isZero();
    assertThat(out.toString())
        .contains("removed; applied on all ", "  - in communities.yaml: Community line-1 deleted");
    assertThat(file).doesNotExist();
  }

  @Test
  void applyRejectsObjectThatAnotherFileDeclares() throws IOException {
    assertThat(run("get", "community", "line-1", "-o", "yaml")).isZero();
    var file = directory.resolve("mine.yaml");
    Files.writeString(file, out.toString().replace("- beijing.edge4\n", ""));

    assertThat(run("apply", "-f", file.toString())).isEqualTo(ExitCode.REFUSED.code());
    assertThat(err.toString()).contains("line-1", "communities.yaml");
    assertThat(demo.manifests().resolve("mine.yaml")).doesNotExist();
  }

  @Test
  void applyLeavesNoFileWhenManifestIsRejected() throws IOException {
    var file = directory.resolve("bad.yaml");
    Files.writeString(file, DemoCloudNode.text("communities.yaml").replace("line-", ""));

    assertThat(run("apply", "-f", file.toString())).isEqualTo(ExitCode.REFUSED.code());
    assertThat(err.toString())
        .startsWith("selvedge: the change was rejected and not applied:\n  bad.yaml:5:9: ");
    assertThat(demo.manifests().resolve("bad.yaml")).doesNotExist();
  }

  @Test
  void getShowsPartlyAcceptedCommunity() throws IOException {
    var file = demo.manifests().resolve("communities.yaml");
    Files.writeString(file, Files.readString(file).replace("beijing.edge1", "shanghai.edge1"));

    assertThat(run("get")).isZero();
    assertThat(out.toString()).containsPattern("line-1 +communities.yaml:5 +partly-accepted");
  }

  @Test
  void getShowsObjectStatusAndExportsValidYaml() throws IOException {
    var nodes = demo.manifests().resolve("nodes.yaml");
    Files.writeString(nodes, Files.readString(nodes).replace("10.244.3.0/24", "10.244.3.0/33"));

    assertThat(run("get")).isZero();
    assertThat(out.toString())
        .containsPattern("Community +line-1 +communities.yaml:5 +accepted")
        .containsPattern("Node +edge1 +nodes.yaml:23 +accepted")
        .containsPattern("Node +edge3 +nodes.yaml:\\d+ +last-good")
        .containsPattern("Fabric +beijing +fabric.yaml:5 +accepted");
    assertThat(run("get", "-o", "json")).isZero();
    assertThat(JsonSchemas.violations("get.schema.json", out.toString())).isEmpty();
    assertThat(run("get", "node", "edge9")).isEqualTo(ExitCode.NOT_FOUND.code());

    assertThat(run("get", "-o", "yaml")).isZero();
    var all = directory.resolve("all.yaml");
    Files.writeString(all, out.toString());
    assertThat(execute("validate", all.toString())).isZero();
    assertThat(out.toString()).contains("is a valid fabric configuration");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "no edge1 | node/edge1",
        "Node/edge2 comm/line-1 | node/edge2 community/line-1",
        "communities.fabedge.io | community/line-1 community/line-2",
        "tunnels | tunnel/edge1:edge2",
        "tunnel edge2:edge1 | tunnel/edge1:edge2",
        "fabric,netpol -A | fabric/beijing networkpolicy/shop/db",
        "po db | pod/shop/db",
        "pod/shop/db -n shop | pod/shop/db",
        "pods -n default | pod/default/undeclared",
        "svcim -n shop | serviceimport/shop/till",
        "svc | ''"
      })
  void getAcceptsTheNamesThatKubectlAccepts(String typed, String names) throws IOException {
    Files.writeString(demo.manifests().resolve("shop.yaml"), SHOP + "---\n" + POLICY);

    assertThat(run(("get -o name " + typed).split(" "))).as("%s", err).isZero();
    assertThat(String.join(" ", out.toString().lines().toList())).isEqualTo(names);
    assertThat(run(("get -o json " + typed).split(" "))).isZero();
    assertThat(JsonSchemas.violations("get.schema.json", out.toString())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "get nods, 2, did you mean node?",
    "get node egde1, 5, did you mean edge1?",
    "get pod shop/db -n other, 2, only once",
    "describe pod undeclared -n shop, 5, not found in the namespace shop",
    "apply -f -, 2, save it to a file",
    "delete community/line-1, 5, remove it from its file",
    "diff --delete community/line-9, 5, line-9 not found",
    "delete communities.yaml --dry-run=maybe, 2, invalid --dry-run value"
  })
  void explainsInvalidSelection(String typed, int code, String message) {
    assertThat(run(typed.split(" "))).isEqualTo(code);
    assertThat(err.toString()).contains(message);
    assertThat(demo.manifests().resolve("communities.yaml")).content().contains("line-1");
  }

  @Test
  void getShowsDeclaredObjectsWhileTheNodeIsStopped() {
    assertThat(run("get", "nodes")).isZero();
    assertThat(out.toString()).containsPattern("edge1 +down ");
    socket.close();
    assertThat(run("get", "nodes")).isZero();
    assertThat(out.toString()).contains("edge1").doesNotContain("HEALTH");
    assertThat(err.toString()).startsWith("warning: the current state is not shown");
    assertThat(run("get", "tunnels")).isEqualTo(ExitCode.UNREACHABLE.code());
  }

  @Test
  void getListsTheStoredObjectsOfKubernetes() throws IOException {
    assertThat(execute("get", "netpol", kubernetes(SHOP + "---\n" + POLICY))).isZero();
    assertThat(out.toString()).containsPattern("shop/db +app=db +Ingress +accepted");
  }

  @Test
  void watchPrintsOnlyChangedObjects() throws IOException, InterruptedException {
    var watch = Thread.ofVirtual().start(() -> run("get", "comm", "-w"));
    try {
      await().until(() -> out.toString().contains("line-2"));
      Files.move(
          communitiesWithoutEdge4(),
          demo.manifests().resolve("communities.yaml"),
          StandardCopyOption.ATOMIC_MOVE);
      await().until(() -> out.toString().contains("beijing.edge1,beijing.edge2  "));
    } finally {
      watch.interrupt();
      watch.join();
    }
    assertThat(out.toString()).containsOnlyOnce("line-2");
  }

  @Test
  void describeShowsStateTunnelsProblemsAndEvents() throws IOException {
    assertThat(run("describe", "node", "edge1")).as("%s", err).isZero();
    assertThat(out.toString())
        .containsPattern("Health: +down")
        .containsSubsequence(
            "Tunnels:", "edge1:edge2", "Problems:", "! no route", "Events:", "admitted");
    assertThat(run("describe", "no/edge3", "-o", "json")).isZero();
    assertThat(out.toString()).doesNotContain("edge2", "no route");
    assertThat(JsonSchemas.violations("describe.schema.json", out.toString())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "apply -f D/communities.yaml --config C",
    "revoke edge1 --config C",
    "invite --tokens edge1 --config C",
    "cluster invite shanghai --config C",
    "authority rollover --config C",
    "authority certify --config C",
    "authority export D/backup.gz --config C",
    "enroll root --to D/root",
    "enroll authority --fabric a --root H/root --to D/authority",
    "enroll node edge1 --authority H/authority --manifests H/manifests --to D/enrolled"
  })
  void dryRunChangesNoFile(String typed) throws IOException {
    communitiesWithoutEdge4();
    Files.createDirectories(home.resolve("records"));
    var before = files();
    var line = typed.replace(" C", " " + demo.config()).replace(" H/", " " + home + "/");

    assertThat(execute((line.replace(" D/", " " + directory + "/") + " --dry-run").split(" ")))
        .as("%s", err)
        .isZero();
    assertThat(out.toString()).contains("would ", "nothing was changed");
    assertThat(files()).isEqualTo(before);
  }

  private Map<Path, Integer> files() throws IOException {
    var hashes = new TreeMap<Path, Integer>();
    try (var node = Files.walk(home);
        var own = Files.walk(directory)) {
      for (var file : Stream.concat(node, own).filter(Files::isRegularFile).toList()) {
        hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }

  @Test
  void validateReportsFileLineFieldAndFix() throws IOException {
    var file = directory.resolve("communities.yaml");
    Files.writeString(file, DemoCloudNode.text("communities.yaml").replace("edge3", "edge7"));

    assertThat(execute("validate", file.toString())).isZero();
    assertThat(run("validate")).isZero();
    assertThat(run("validate", "-f", file.toString())).isEqualTo(ExitCode.FAILED.code());
    assertThat(run("validate", file.toString())).isEqualTo(ExitCode.FAILED.code());
    assertThat(out.toString())
        .isEqualTo(
            "communities.yaml:14:13: spec.members[0]: Node edge7 does not exist; add a"
                + " manifest for the Node or remove member beijing.edge7\n");
    assertThat(execute("validate", "../../examples/demo")).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "networkpolicies, NetworkPolicy, shop/db, 5432, 5433",
    "clusternetworkpolicy, ClusterNetworkPolicy, lock, 192.0.2.0, 192.0.3.0",
    "pods, Pod, shop/web2, edge2, edge3",
    "namespaces, Namespace, shop, sales, support"
  })
  void appliesGetsAndDeletesObjectsOfNetworkPolicies(
      String typed, String kind, String name, String value, String edited) throws IOException {
    var all = write("shop.yaml", String.join("---\n", SHOP, POLICY, CLUSTER_POLICY));
    assertThat(run("apply", "-f", all)).as("%s", err).isZero();
    assertThat(out.toString())
        .contains("newly blocked by network policies", kind + " " + name + " created");
    assertThat(run("get", typed)).isZero();
    assertThat(out.toString()).containsPattern(name + " .*shop.yaml:\\d+ +accepted");
    assertThat(run("get", typed, "-o", "json")).isZero();
    assertThat(JsonSchemas.violations("get.schema.json", out.toString())).isEmpty();

    var mine = write("shop.yaml", Files.readString(Path.of(all)).replace(value, edited));
    assertThat(run("apply", "-f", mine)).as("%s", err).isZero();
    assertThat(out.toString()).contains(kind + " " + name + " replaced");

    assertThat(run("delete", "shop.yaml")).as("%s", err).isZero();
    assertThat(out.toString()).contains(kind + " " + name + " deleted");
    assertThat(run("get", typed, name)).isEqualTo(ExitCode.NOT_FOUND.code());
  }

  @Test
  void diffListsEquallyLabelledPodsAsOneGroup() throws IOException {
    Files.writeString(demo.manifests().resolve("shop.yaml"), SHOP);
    var policy = write("db.yaml", POLICY);

    assertThat(run("diff", policy)).as("%s", err).isZero();
    assertThat(out.toString())
        .contains(
            """
            - blocked on all ports except 5432/tcp
                from    shop/{app=web} (3 pods)
                to      shop/db
            """);
    assertThat(run("diff", policy, "-o", "json")).isZero();
    assertThat(JsonSchemas.violations("diff.schema.json", out.toString())).isEmpty();
  }

  @Test
  void diffPredictsFirstPolicyOfKubernetesCluster() throws IOException {
    var config = kubernetes(SHOP);
    var deployment = "apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: web }\n---\n";

    assertThat(execute("diff", write("app.yaml", deployment + POLICY), config))
        .as("%s", err)
        .isZero();
    assertThat(out.toString())
        .contains("from    shop/{app=web} (3 pods)\n    to      shop/db\n", "ignores this object")
        .endsWith("\n2 traffic flows newly blocked by network policies\n")
        .doesNotContain("other pods", "no existing pod");

    execute("diff", write("db.yaml", POLICY.replace(", namespace: shop", "")), config);
    assertThat(out.toString()).contains("NetworkPolicy default/db applies to no existing pod");

    assertThat(execute("diff", write("db.yaml", POLICY.replace("5432", "0")), config))
        .isEqualTo(ExitCode.REFUSED.code());
    assertThat(err.toString()).contains("db.yaml:6:");
    assertThat(execute("apply", "-f", write("db.yaml", POLICY), config))
        .isEqualTo(ExitCode.USAGE.code());
  }

  @Test
  void diffPredictsChangesToObjectsOfKubernetesCluster() throws IOException {
    var config = kubernetes(SHOP + "---\n" + POLICY);

    assertThat(execute("diff", write("db.yaml", POLICY.replace("5432", "80")), config)).isZero();
    assertThat(out.toString()).contains("- blocked on 5432/tcp", "+ allowed on 80/tcp");
    assertThat(execute("diff", "--delete", "networkpolicy/shop/db", config)).isZero();
    assertThat(out.toString()).endsWith("\n2 traffic flows newly allowed by network policies\n");
    assertThat(execute("diff", "--delete", "networkpolicy/db", config))
        .isEqualTo(ExitCode.NOT_FOUND.code());

    var fabric = DemoCloudNode.text("fabric.yaml");
    assertThat(execute("diff", write("fabric.yaml", fabric), config)).isZero();
    assertThat(out.toString()).startsWith("no changes");
    var disabled = fabric.replace("\nspec:\n", "\nspec:\n  networkPolicy: { enabled: false }\n");
    assertThat(execute("diff", write("fabric.yaml", disabled), config)).isZero();
    assertThat(out.toString())
        .endsWith("\n2 traffic flows newly allowed by network policies\n")
        .doesNotContain("other pods");

    var communities = communitiesWithoutEdge4().toString();
    assertThat(execute("diff", "--plan", communities, config)).isZero();
    assertThat(out.toString())
        .contains("1 tunnel removed, 1 tunnel changed, 2 firewall rules removed");
  }

  /**
   * Stores the demo's objects and the given objects as an authority that watches Kubernetes does,
   * and returns the option that selects the configuration of that authority.
   */
  private String kubernetes(String objects) throws IOException {
    var parts = new ArrayList<>(List.of(ManifestReader.read("cluster/shop", objects, true)));
    for (var file : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
      parts.add(ManifestReader.read("cluster/" + file, DemoCloudNode.text(file), true));
    }
    var _ =
        new EffectiveIntentBuilder(directory.resolve("last-good-manifests"), _ -> List.of())
            .update("Kubernetes", IntentSourceReadResult.Snapshot.concat(parts));
    var key = demo.directory().resolve("authority/authority.key");
    var config =
        Files.readString(demo.config())
            .replaceAll("folder = .*", "kubernetes = in-cluster")
            .replaceAll("state = .*", "state = \"%s\"".formatted(directory));
    return "--config="
        + write("node.conf", config + "selvedge.node.authority.key = \"%s\"\n".formatted(key));
  }

  private String write(String file, String text) throws IOException {
    return Files.writeString(directory.resolve(file), text).toString();
  }

  private static String pod(String name, String app, String node) {
    return """
    ---
    apiVersion: v1
    kind: Pod
    metadata: { name: %s, namespace: shop, labels: { app: %s } }
    spec: { nodeName: %s }
    """
        .formatted(name, app, node);
  }

  /** Writes a copy of the demo's Communities in which edge4 is removed from the first Community. */
  private Path communitiesWithoutEdge4() throws IOException {
    var file = directory.resolve("communities.yaml");
    return Files.writeString(
        file, DemoCloudNode.text("communities.yaml").replace(", beijing.edge4]\n---", "]\n---"));
  }

  private static String answer(String line) {
    if (line.equals("GET /v1/serviceimports")) {
      return "{\"status\":200,\"body\":{\"serviceimports\":[{\"name\":\"shop/till\"}]}}";
    }
    if (line.equals("GET /v1/pods") || line.matches("GET /v1/history.*notes=false.*")) {
      return """
      {"status":200,"body":{"pods":[{"name":"default/undeclared","node":"edge1"}],\
      "entries":[{%1$s,"event":"granted","message":"admitted"}]}}\
      """
          .formatted(
              """
              "kind":"node","happened":"2026-11-22T10:00:00Z","receivedAt":"2026-11-22T10:00:01Z","details":{}\
              """);
    }
    var time = "2026-11-22T10:00:00Z";
    var health = Map.of("state", "down", "cause", "no route", "since", time);
    var down = Map.of("name", "edge1", "since", time, "health", health, "measured", Map.of());
    var problem = Map.of("severity", "error", "message", "no route", "nodes", List.of("edge1"));
    var body =
        line.startsWith("GET /v1/status")
            ? Map.of(
                "at",
                time,
                "desired",
                desiredHash(),
                "sites",
                List.of(Map.of("name", "edge1", "health", "down", "nodes", List.of("edge1"))),
                "nodes",
                List.of(down),
                "tunnels",
                List.of(Map.of("low", "edge1", "high", "edge2", "state", "lost", "since", time)))
            : Map.of(
                "state",
                "degraded",
                "problems",
                List.of(problem),
                "nodes",
                Stream.of("cloud1", "edge1", "edge2", "edge3", "edge4")
                    .map(ManifestsCommandsTest::healthyNode)
                    .toList());
    try {
      return JSON.std.asString(Map.of("status", 200, "body", body));
    } catch (IOException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private static Map<String, Object> healthyNode(String node) {
    return Map.of(
        "node", node, "current", true, "state", "healthy", "responded", true, "measured", Map.of());
  }

  private static String desiredHash() {
    var declared =
        (IntentSourceReadResult.Snapshot) new ManifestDirectoryReader(demo.manifests()).declared();
    var lastGood = demo.directory().resolve("authority/last-good-manifests");
    var reading = new EffectiveIntentBuilder(lastGood, _ -> List.of()).preview("", declared);
    return IntentHash.of(((IntentLoadResult.Loaded) reading).good());
  }

  private int run(String... args) {
    var all = new ArrayList<>(List.of(args));
    all.add("--config");
    all.add(demo.config().toString());
    return execute(all.toArray(String[]::new));
  }

  private int execute(String... args) {
    out.getBuffer().setLength(0);
    err.getBuffer().setLength(0);
    return Selvedge.commandLine(args)
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(args);
  }

  @Test
  void getAcceptsTheOptionsOfKubectl() {
    assertThat(
            run(
                "get",
                "nodes",
                "-l",
                "selvedge.io/site in (plant-a)",
                "-o",
                "jsonpath={.items[*].metadata.name}"))
        .isZero();
    assertThat(out).hasToString("edge1 edge2");
    assertThat(run("get", "node", "edge3", "-o=jsonpath={.metadata.labels.selvedge\\.io/site}"))
        .isZero();
    assertThat(out).hasToString("plant-b");
    assertThat(run("get", "nodes", "--no-headers", "-l", "!selvedge.io/site")).isZero();
    assertThat(out.toString()).startsWith("edge4 ").contains(" <none> ").hasLineCount(1);
    assertThat(run("get", "tunnels", "-l", "selvedge.io/site=plant-a", "-o", "name")).isZero();
    assertThat(out.toString()).contains("tunnel/edge1:edge2");
    assertThat(run("get", "tunnels", "-l", "selvedge.io/site=none", "-o", "name")).isZero();
    assertThat(out.toString()).isEmpty();
    assertThat(run("get", "nodes", "-l", "a b")).isEqualTo(2);
    assertThat(run("get", "nodes", "-o", "jsonpath")).isEqualTo(2);
  }

  @Test
  void diffAndDescribeShowTheSelectionOfACommunity() throws IOException {
    var file =
        Files.writeString(
            directory.resolve("shops.yaml"),
            "{ apiVersion: fabedge.io/v1alpha1, kind: Community, metadata: { name: shops, labels: {"
                + " team: a } }, spec: { splitBy: selvedge.io/site } }");
    assertThat(run("diff", file.toString())).isZero();
    assertThat(out.toString())
        .containsPattern("shops +all edges, split by selvedge.io/site")
        .containsPattern("shops=plant-a +edge1,edge2")
        .containsPattern("shops=plant-b +edge3");

    Files.copy(file, demo.manifests().resolve("shops.yaml"));
    assertThat(run("describe", "communities", "-l", "team=a")).isZero();
    assertThat(out.toString())
        .containsPattern("Selects: +all edges, split by")
        .doesNotContain("line-1");
  }
}
