// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.CommandRunner;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.install.HostInstaller;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs every recovery procedure in {@code docs/how-to/back-up-and-restore.md} command by command,
 * losing each part of the authority's state in turn. Some edges are disconnected during some of the
 * recoveries.
 */
@Tag("slow")
class RunbooksTest {
  @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

  private static final Pattern COMMAND = Pattern.compile("(cloud\\*|cloud1|new)# (.+)");
  private static final String AUTHORITY = "/var/lib/selvedge/authority";
  private static final String CONFIG = "/etc/selvedge/node.conf";
  private static final List<String> EDGES = List.of("edge1", "edge2", "edge3", "edge4");

  @TempDir private Path hosts;
  private final RunbookFabric fabric = new RunbookFabric();
  private final SortedSet<String> cloud = new TreeSet<>();
  private String journal = "";
  private int changes;

  @AfterEach
  void stop() throws IOException {
    fabric.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void everyRunbookRestoresATrustedAuthority(int cloudNodes) throws Exception {
    enroll(cloudNodes);
    var granted = granted("cloud1");
    var issuer = Files.readString(hostPath("cloud1", AUTHORITY + "/ca.crt"));
    runSection("Take a backup");
    assertNodesAcceptNewManifest();

    var grantsBeforeMove = fabric.view("edge1").grants();
    runSection("Move the authority to another host");
    assertThat(fabric.view("edge1").grants())
        .as("no grant is republished")
        .isEqualTo(grantsBeforeMove);
    for (var left : List.of(CONFIG, "/etc/selvedge/enrollment", AUTHORITY)) {
      assertThat(hostPath("cloud1", left))
          .as("files from which a second authority could start")
          .doesNotExist();
    }
    moveBackToCloud1();
    assertNodesAcceptNewManifest();

    fabric.cutOff("edge4");
    runSection("Restore the journal");
    assertThat(granted("cloud1")).as("restored").isEqualTo(granted);
    assertNodesAcceptNewManifest();

    deleteAuthorityDirectory();
    runSection("Restore the authority directory");
    assertThat(granted("cloud1"))
        .as("grants after restoring the authority directory")
        .isEqualTo(granted);
    assertNodesAcceptNewManifest();

    deleteAuthorityDirectory();
    runSection("Rebuild without a backup");
    assertThat(granted("cloud1")).as("rebuilt").isEqualTo(granted);
    assertNodesAcceptNewManifest();

    fabric.cutOff("edge2", "edge3");
    deleteAuthorityDirectory();
    for (var node : cloud) {
      Files.delete(hostPath(node, "/etc/selvedge/enrollment/authority.key"));
    }
    runSection("Without Kubernetes");
    assertThat(granted("cloud1")).as("grants under a new authority key").isEqualTo(granted);
    assertNodesAcceptNewManifest();
    for (var edge : EDGES) {
      assertThat(granted(edge)).as("%s", edge).containsKey(edge);
      assertThat(granted).as("%s", edge).containsAllEntriesOf(granted(edge));
    }
    enrollAnotherNode();
    assertThat(hostPath("cloud1", AUTHORITY + "/ca.crt"))
        .as("the CA is unchanged, so existing nodes trust new nodes")
        .hasContent(issuer);
    var next = RunbookFabric.replaceIssuer(hostPath("cloud1", AUTHORITY));
    runSection("Recover from a lost CA");
    assertThat(RunbookFabric.issuer(hostPath("cloud1", "/etc/selvedge/enrollment")))
        .isEqualTo(next);
  }

  /**
   * Runs the import of {@code selvedge restore}. The backup is older than the revocation of edge3,
   * and edge4 is offline throughout.
   */
  @Test
  void movesTheAuthorityToANodeWithAnotherName() throws Exception {
    enroll(1);
    var intent = hostPath("cloud1", "/etc/selvedge/intent");
    var authority = new AuthorityDirectory(hostPath("cloud1", AUTHORITY));
    var config = hostPath("cloud1", CONFIG);
    var backup = hostPath("cloud1", "/backup/journal.jsonl").toString();
    var before = fabric.view("cloud1");
    fabric.cutOff("edge4");
    selvedge(List.of("authority", "export", "--config", config.toString(), backup));
    fabric.stop("cloud1");
    HostInstaller.delete(authority.path().resolve("journal"));
    HostInstaller.delete(hostPath("cloud1", "/var/lib/selvedge/node"));

    Files.writeString(config, Files.readString(config).replace("name = cloud1", "name = cloud7"));
    for (var file : List.of(intent.resolve("fabric.yaml"), intent.resolve("nodes.yaml"))) {
      Files.writeString(
          file,
          Files.readString(file)
              .replace("cloud1", "cloud7")
              .replace("10.244.0.0/24", "10.244.70.0/24"));
    }
    selvedge(
        List.of(
            "authority",
            "import",
            "--config",
            config.toString(),
            "--node-uid",
            "uid-7",
            "--revoked",
            "edge3\n",
            backup));
    assertThat(NodeIdentity.load(hostPath("cloud1", "/etc/selvedge/enrollment")).grant())
        .returns("cloud7", NodeGrant::name)
        .returns(new TreeSet<>(), NodeGrant::podCidrs);
    var registered = authority.registrationStore().read();
    assertThat(registered.byNode()).containsOnlyKeys("cloud7", "edge1", "edge2", "edge4");
    assertThat(registered.revoked()).containsExactly("edge3");
    assertThat(authority.deniedNodes()).containsExactly("edge3");

    start("cloud1");
    assertNodesAcceptNewManifest();
    var old =
        before.nodeGrants().filter(grant -> grant.name().equals("cloud1")).findAny().orElseThrow();
    for (var edge : List.of("edge1", "edge4")) {
      assertThat(fabric.view(edge).nodeGrants().filter(NodeGrant::isConnector))
          .containsExactly(
              old.with("cloud7", new TreeSet<>(List.of(Cidr.parse("10.244.70.0/24")))));
    }
  }

  /**
   * Reconnects all edges, adds a Community, and checks that its members accept it from the
   * authority.
   */
  private void assertNodesAcceptNewManifest() throws Exception {
    fabric.cutOff();
    fabric.gossip();
    var name = "again-" + ++changes;
    Files.writeString(
        hostPath("cloud1", "/etc/selvedge/intent").resolve(name + ".yaml"),
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: %s }
        spec: { members: [beijing.edge2, beijing.edge4] }
        """
            .formatted(name));
    fabric.reconcileManifests("cloud1");
    for (var edge : List.of("edge2", "edge4")) {
      assertThat(fabric.view(edge).members(name))
          .as("members of %s in the view of %s", name, edge)
          .hasSize(2);
    }
  }

  /** Checks that the restored authority directory can enroll a new node. */
  private void enrollAnotherNode() throws IOException {
    Files.writeString(
        hostPath("cloud1", "/etc/selvedge/intent/edge9.yaml"),
        """
        apiVersion: v1
        kind: Node
        metadata: { name: edge9, labels: { node-role.kubernetes.io/edge: "" } }
        spec: { podCIDRs: [10.244.99.0/24] }
        """);
    var args =
        new ArrayList<>(List.of("enroll", "node", "--to", hosts.resolve("enrolled").toString()));
    args.addAll(List.of("--authority", hostPath("cloud1", AUTHORITY).toString()));
    args.addAll(List.of("--manifests", hostPath("cloud1", "/etc/selvedge/intent").toString()));
    args.addAll(journalArguments());
    assertThat(selvedge(args)).contains("edge9: ").doesNotContain("edge1: ");
  }

  /**
   * Runs the commands of a runbook section in order, and checks their output against the runbook.
   */
  private void runSection(String section) throws Exception {
    var output = "";
    for (var line : RunbookPage.commands(section)) {
      var command = COMMAND.matcher(line);
      if (command.matches()) {
        output = "";
        var where = command.group(1);
        for (var node : where.equals("cloud*") ? cloud : List.of(where)) {
          output += runCommand(node, List.of(command.group(2).split(" ")));
        }
      } else {
        assertThat(output)
            .as("%s: output shown in the runbook", section)
            .containsPattern(RunbookPage.outputPattern(line));
      }
    }
  }

  private String runCommand(String node, List<String> command) throws Exception {
    var localArgs =
        command.stream()
            .skip(1)
            .map(word -> word.startsWith("/") ? hostPath(node, word).toString() : word)
            .collect(Collectors.toCollection(ArrayList::new));
    return switch (command.getFirst()) {
      case "selvedge" ->
          // Skip 'node install' and 'node uninstall', which would change the test host.
          localArgs.getFirst().equals("node") ? "" : selvedge(localArgs);
      case "tar" -> {
        localArgs.addFirst("tar");
        new CommandRunner(List.of()).run("", localArgs.toArray(String[]::new));
        if (node.equals("new")) {
          relocate("cloud1", node);
        }
        yield "";
      }
      case "systemctl" -> {
        if (command.getLast().equals("daemon-reload")) {
          yield "";
        }
        assertThat(command.getLast()).isEqualTo("selvedge");
        if (!command.get(1).equals("start")) {
          fabric.stop(node);
        }
        if (!command.get(1).equals("stop")) {
          start(node);
        }
        yield "";
      }
      case "mv" -> {
        if (journal.isEmpty()) {
          Files.move(hostPath(node, command.get(1)), hostPath(node, command.get(2)));
        } else {
          configure(newDatabase()); // as the runbook advises for PostgreSQL
        }
        yield "";
      }
      case "install", "scp" -> {
        var from = command.get(command.size() - 2).replaceFirst("^cloud1:", "");
        boolean isRemote = command.getFirst().equals("scp");
        copy(hostPath(isRemote ? "cloud1" : node, from), hostPath(node, command.getLast()));
        yield "";
      }
      default -> throw new AssertionError("this test does not support the command " + command);
    };
  }

  /** Rewrites the paths in a copied configuration. On real hosts the paths would be identical. */
  private void relocate(String from, String to) throws IOException {
    var config = hostPath(to, CONFIG);
    var text = Files.readString(config);
    Files.writeString(config, text.replace(hosts.resolve(from) + "/", hosts.resolve(to) + "/"));
  }

  /**
   * Moves the node back from the host "new", because the later sections of the runbook call its
   * host "cloud1".
   */
  private void moveBackToCloud1() throws Exception {
    fabric.stop("cloud1");
    for (var directory : List.of("/etc/selvedge", "/var/lib/selvedge")) {
      Files.move(hostPath("new", directory), hostPath("cloud1", directory));
    }
    relocate("new", "cloud1");
    start("cloud1");
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to.resolveSibling(""));
    Files.copy(from, to, StandardCopyOption.REPLACE_EXISTING);
    Files.setPosixFilePermissions(to, PosixFilePermissions.fromString("rw-------"));
  }

  /** Starts a node. The authority publishes only after the last cloud node has started. */
  private void start(String host) throws Exception {
    var node = host.equals("new") ? "cloud1" : host;
    fabric.start(node, hostPath(host, CONFIG));
    if (node.equals(cloud.last())) {
      fabric.reconcileManifests("cloud1");
    }
  }

  private String selvedge(List<String> arguments) {
    var output = new StringWriter();
    int code =
        Selvedge.commandLine(arguments.getFirst())
            .setOut(new PrintWriter(output, true))
            .setErr(new PrintWriter(output, true))
            .execute(arguments.toArray(String[]::new));
    assertThat(code).as("%s: %s", arguments, output).isZero();
    return output.toString().replaceAll(Pattern.quote(hosts.toString()) + "/\\w+", "");
  }

  /** Deletes the authority directory and its contents, including the journal. */
  private void deleteAuthorityDirectory() throws IOException {
    try (var files = Files.walk(hostPath("cloud1", AUTHORITY))) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
    if (!journal.isEmpty()) {
      configure(newDatabase());
    }
  }

  private void enroll(int cloudNodes) throws Exception {
    var intent = Files.createDirectories(hostPath("cloud1", "/etc/selvedge/intent"));
    for (var file : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
      Files.copy(Path.of("../../examples/demo").resolve(file), intent.resolve(file));
    }
    for (int number = 1; number <= cloudNodes; number++) {
      cloud.add("cloud" + number);
      if (number > 1) {
        Files.writeString(
            intent.resolve("cloud%d.yaml".formatted(number)),
            """
            apiVersion: v1
            kind: Node
            metadata: { name: cloud%1$d, labels: { node-role.kubernetes.io/connector: "" } }
            spec: { podCIDRs: [10.244.20%1$d.0/24] }
            status: { addresses: [{ type: InternalIP, address: 10.99.20%1$d.2 }] }
            """
                .formatted(number));
      }
    }
    Files.createDirectories(hostPath("cloud1", "/backup"));
    AtomicFile.writeSecret(hostPath("cloud1", "/root/passphrase"), "as long as it takes\n");
    journal = cloudNodes == 1 ? "" : newDatabase();
    var root = hostPath("cloud1", "/media/usb/root").toString();
    var authority = hostPath("cloud1", AUTHORITY).toString();
    selvedge(List.of("enroll", "root", "--to", root));
    var createAuthority =
        "enroll authority --fabric beijing --root %s --to %s".formatted(root, authority);
    selvedge(List.of(createAuthority.split(" ")));
    var nodes = new ArrayList<>(List.of("enroll", "node", "--authority", authority));
    nodes.addAll(List.of("--manifests", intent.toString()));
    nodes.addAll(List.of("--to", hosts.resolve("enrolled").toString()));
    nodes.addAll(journalArguments());
    selvedge(nodes);
    for (var node : EDGES) {
      installEnrollment(node);
      fabric.start(node, hostPath(node, CONFIG));
    }
    for (var node : cloud) {
      installEnrollment(node);
    }
    configure(journal);
    for (var node : cloud) {
      start(node);
    }
  }

  private void installEnrollment(String node) throws IOException {
    var enrollment = hostPath(node, "/etc/selvedge/enrollment");
    Files.createDirectories(enrollment.resolveSibling(""));
    Files.move(hosts.resolve("enrolled").resolve(node), enrollment);
    Files.writeString(hostPath(node, CONFIG), config(node, ""));
  }

  private List<String> journalArguments() {
    return journal.isEmpty()
        ? List.of()
        : List.of("--journal", journal, "--password-file", password().toString());
  }

  /** Sets the journal URL on all cloud nodes. An empty URL selects the H2 file. */
  private void configure(String where) throws IOException {
    journal = where;
    var authority =
        journal.isEmpty()
            ? "journal = \"h2:%s/journal\"".formatted(hostPath("cloud1", AUTHORITY))
            : "journal = \"%s\", password-file = \"%s\"".formatted(journal, password());
    for (var node : cloud) {
      var more = "selvedge.node.authority { %s }%n".formatted(authority);
      if (node.equals("cloud1")) {
        more +=
            "selvedge.node.intent { folder = \"%s\", registrations = \"%s/registrations\", state = \"%2$s\" }%n"
                .formatted(hostPath(node, "/etc/selvedge/intent"), hostPath(node, AUTHORITY));
      }
      Files.writeString(hostPath(node, CONFIG), config(node, more));
    }
  }

  private String config(String node, String more) {
    return "selvedge.node { name = %s, data-dir = \"%s\", enrollment = \"%s\" }%n%s"
        .formatted(
            node,
            hostPath(node, "/var/lib/selvedge/node"),
            hostPath(node, "/etc/selvedge/enrollment"),
            more);
  }

  private String newDatabase() throws IOException {
    var database = POSTGRES.newDatabase();
    AtomicFile.writeSecret(password(), database.password() + "\n");
    return database.url();
  }

  private Path password() {
    return hosts.resolve("password");
  }

  /** Maps an absolute path on a simulated host to its location in the test directory. */
  private Path hostPath(String node, String path) {
    return hosts.resolve(node).resolve(path.substring(1));
  }

  /** Returns a summary of each grant in the view of the given node, keyed by node name. */
  private SortedMap<String, String> granted(String node) {
    TrustedFabricView view = fabric.view(node);
    return view.grants().entrySet().stream()
        .collect(
            Collectors.toMap(
                each -> each.getValue().payload().name(),
                each -> {
                  RecordSubjectId subject = each.getKey();
                  var grant = each.getValue().payload();
                  return "%s %s %s %s"
                      .formatted(
                          subject, grant.fabricAddress(), grant.podCidrs(), grant.recordKey());
                },
                (one, _) -> one,
                TreeMap::new));
  }
}
