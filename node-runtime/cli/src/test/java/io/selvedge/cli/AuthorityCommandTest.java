// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.AckedDesiredStateCache;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.authority.IntentToCommandsTranslator;
import io.selvedge.actors.authority.IntentTranslationCache;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.authority.clusterset.JoinedHostCluster;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.ClusterSetStore;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.authority.files.OfflineRootKey;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code authority} commands that export, import and rebuild the authority's journal. */
class AuthorityCommandTest {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final String CLUSTER = "beijing";

  @TempDir Path directory;
  private final StringWriter output = new StringWriter();
  private final RecordKeyPair root = RecordKeyPair.generate(RANDOM);
  private final RecordKeyPair authority = RecordKeyPair.generate(RANDOM);
  private final TreeMap<String, RecordKeyPair> nodes = new TreeMap<>();
  private final List<SignedRecord> published = new ArrayList<>();

  @BeforeEach
  void publish() throws IOException {
    for (var name : List.of("cloud1", "edge1", "edge2")) {
      nodes.put(name, RecordKeyPair.generate(RANDOM));
    }
    published.addAll(records());
    store("connector", published);
    createCloudNode("first", root);
    AtomicFile.writeSecret(directory.resolve("first/authority.key"), authority.toPem());
  }

  @Test
  void rebuildsJournalFromNodeRecordsThenExportsAndImportsIt() throws IOException {
    var passphrase = directory.resolve("passphrase");
    AtomicFile.writeSecret(passphrase, "as long as it takes\n");
    var file = directory.resolve("backup.jsonl.gz");
    rebuild("first", "connector");
    assertThat(output.toString()).contains("3 nodes", "epoch 2");
    var joined =
        new JoinedHostCluster(
            "wuhan", root.recordKey(), Collections.nCopies(100, published.getFirst()), false);
    ClusterSetStore.in(directory.resolve("first")).update(state -> state.with(joined));
    var directories = new AuthorityDirectories(directory, directory, directory.resolve("first"));
    assertThat(directories.lastBackup()).isEqualTo(Instant.EPOCH);
    var start = Instant.now();
    run(ExitCode.DONE, "export", "first", "--with-key", "--passphrase-file", passphrase, file);
    assertThat(directories.lastBackup()).isAfter(start);

    createCloudNode("second", root);
    run(ExitCode.DONE, "import", "second", "--with-key", "--passphrase-file", passphrase, file);

    for (var secret : List.of("authority.key", "ca.key", "ca.crt")) {
      assertThat(directory.resolve("second").resolve(secret))
          .hasSameTextualContentAs(directory.resolve("first").resolve(secret));
    }
    assertThat(ClusterSetStore.in(directory.resolve("second")).read().state().host())
        .isEqualTo(joined);
    var again = directory.resolve("again.jsonl");
    run(ExitCode.DONE, "export", "second", again);
    assertThat(Files.readString(again))
        .contains("\"type\":\"FabricEvent.AddressAllocated\"")
        .doesNotContain("PRIVATE", "sealed");
  }

  /** Without the revocation, an unauthorized host could join under the name of the revoked node. */
  @Test
  void keepsRevocationsWhenRebuildingAuthorityDirectory() throws IOException {
    var key = RecordKeyPair.generate(RANDOM).recordKey();
    var stored = new ArrayList<>(published);
    stored.add(
        signer(authority)
            .sign(
                new RecordSubjectId(CLUSTER, "key:" + key.hex()),
                new ReplicationScope.Fabric(),
                new RecordVersion(1, 1_000),
                Revocation.ofNode(
                    key,
                    new Revocation.RevokedKeyOwner(
                        new RecordSubjectId(CLUSTER, "uid-3"),
                        "edge3",
                        IpAddress.parse("100.64.200.3"),
                        IkeKeys.generate(RANDOM).ikeKey()))));
    store("connector-later", stored);

    rebuild("first", "connector-later");

    var registered = new NodeKeyRegistrationStore(directory.resolve("first")).read();
    assertThat(registered.revoked()).containsExactly("edge3");
    assertThat(registered.byNode()).containsOnlyKeys("cloud1", "edge1", "edge2");
  }

  @Test
  void rejectsInvalidImportOrExportWithOneLineError() throws IOException {
    rebuild("first", "connector");
    var file = directory.resolve("backup.jsonl");
    run(ExitCode.DONE, "export", "first", file);

    run(ExitCode.FAILED, "import", "first", file);
    assertRejected(": specify an empty database");
    run(ExitCode.FAILED, "export", "first", file);
    assertRejected("already exists; specify a new file");
    createCloudNode("foreign", RecordKeyPair.generate(RANDOM));
    run(ExitCode.FAILED, "import", "foreign", file);
    assertRejected("use a backup and a node configuration from the same fabric");
    createCloudNode("other", root);
    AtomicFile.writeSecret(
        directory.resolve("other/authority.key"), RecordKeyPair.generate(RANDOM).toPem());
    run(ExitCode.FAILED, "import", "other", file);
    assertRejected("move that file away and restore the matching key");
    run(ExitCode.FAILED, "import", "other", "--with-key", "--passphrase-file", file, file);
    assertRejected("move that file away and restore the matching key");
    createCloudNode("empty", root);
    run(ExitCode.FAILED, "import", "empty", "--with-key", "--passphrase-file", file, file);
    assertRejected("contains no private key");
    run(ExitCode.FAILED, "import", "empty", directory.resolve("first/authority.key"));
    assertRejected("authority.key is corrupt at line 1");
    var text = Files.readString(file);
    Files.writeString(file, text.replaceFirst("AddressAllocated", "AddressReleased"));
    run(ExitCode.FAILED, "import", "empty", file);
    assertRejected("is corrupt");
    Files.writeString(file, text);
    run(ExitCode.FAILED, "import", "empty", file);
    assertRejected("copy the key to that path first");
    AtomicFile.writeSecret(directory.resolve("empty/authority.key"), authority.toPem());
    run(ExitCode.DONE, "import", "empty", file);
    assertThat(directory.resolve("empty/trust")).as("the authority directory is restored").exists();
  }

  @Test
  void rejectsRebuildFromPartialStoreOfEdge() throws IOException {
    var edgeRecords =
        published.stream().filter(record -> !record.scope().equals(scope("edge2"))).toList();
    store("edge", edgeRecords);
    run(ExitCode.USAGE, "rebuild", "first", "--from", directory.resolve("edge"));
    assertRejected("all of them are within the scope of edge edge1");
    run(ExitCode.DONE, "rebuild", "first", "--whole", "--from", directory.resolve("edge"));
    run(ExitCode.FAILED, "rebuild", "first", "--from", directory.resolve("first"));
    assertRejected("is not a record store: specify a node's data-dir");
  }

  /**
   * An authority with an untrusted key would look healthy, but no node would accept its records.
   */
  @Test
  void rejectsRebuildWithUntrustedAuthorityKey() throws IOException {
    AtomicFile.writeSecret(
        directory.resolve("first/authority.key"), RecordKeyPair.generate(RANDOM).toPem());
    run(ExitCode.FAILED, "rebuild", "first", "--from", directory.resolve("connector"));
    assertRejected("which nodes do not trust as an authority");
  }

  @Test
  void replacesLostAuthorityKeyUsingRootKey() throws IOException {
    var rootKey = directory.resolve("root.key");
    AtomicFile.writeSecret(rootKey, root.toPem());
    var key = directory.resolve("first/authority.key");
    Files.delete(key);
    run(ExitCode.USAGE, "rebuild", "first", "--from", directory.resolve("connector"));
    assertRejected("add --new-key and --root-key FILE");

    run(
        ExitCode.DONE,
        "rebuild",
        "first",
        "--new-key",
        "--root-key",
        rootKey,
        "--from",
        directory.resolve("connector"));
    var next = RecordKeyPair.fromPem(Files.readString(key).strip()).recordKey();
    assertThat(output.toString()).contains("created authority " + next, "signed again");
    assertThat(view("first").isAuthority(next)).isTrue();
    assertThat(view("first").grants())
        .as("the lost key stays trusted until it is retired")
        .isNotEmpty();

    var lost = authority.recordKey().hex();
    run(ExitCode.USAGE, "retire", "first", "--authority", lost, "--root-key", rootKey);
    assertRejected("it issued the only grant of cloud1");
    assertThat(view("first").isRevoked(authority.recordKey())).isFalse();
  }

  /**
   * Creates the configuration and the enrollment directory of a cloud node under the given root
   * key.
   */
  private void createCloudNode(String name, RecordKeyPair rootKeys) throws IOException {
    var home = Files.createDirectory(directory.resolve(name));
    var enrollment = Files.createDirectory(home.resolve("enrollment"));
    Files.writeString(enrollment.resolve("root.pub"), rootKeys.recordKey().hex() + "\n");
    AtomicFile.writeSecret(enrollment.resolve("record.key"), keysOf("cloud1").toPem());
    var trusted = authority.recordKey();
    var all = new ArrayList<>(published);
    all.removeIf(record -> !record.scope().equals(scope("cloud1")));
    all.add(new OfflineRootKey(signer(rootKeys), CLUSTER).trust(1, List.of(trusted)));
    RecordBundleFile.write(enrollment.resolve("records"), all);
    Files.writeString(
        home.resolve("node.conf"),
        """
        selvedge.node {
          name = cloud1
          data-dir = "%1$s/data"
          enrollment = "%1$s/enrollment"
          intent { folder = "%1$s", registrations = "%1$s", state = "%1$s" }
        }
        """
            .formatted(home));
  }

  private void store(String name, Collection<SignedRecord> records) throws IOException {
    var data = Files.createDirectory(directory.resolve(name));
    try (var file = FileRecordStore.open(data.resolve("records"), RANDOM, new RecordVerifier())) {
      file.append(records);
    }
  }

  private void rebuild(String node, String from) {
    run(ExitCode.DONE, "rebuild", node, "--from", directory.resolve(from));
  }

  private void run(ExitCode code, String command, String node, Object... more) {
    output.getBuffer().setLength(0);
    var args = new ArrayList<>(List.of("authority", command));
    args.addAll(List.of("--config", directory.resolve(node).resolve("node.conf").toString()));
    for (var each : more) {
      args.add(each.toString());
    }
    int exitCode =
        Selvedge.commandLine(args.getFirst())
            .setOut(new PrintWriter(output, true))
            .setErr(new PrintWriter(output, true))
            .execute(args.toArray(String[]::new));
    assertThat(exitCode).as("%s: %s", args, output).isEqualTo(code.code());
  }

  private void assertRejected(String expectedMessage) {
    assertThat(output.toString())
        .startsWith("selvedge: ")
        .contains(expectedMessage)
        .hasLineCount(1);
  }

  private TrustedFabricView view(String node) throws IOException {
    var records = RecordBundleFile.read(directory.resolve(node).resolve("enrollment/records"));
    return TrustedFabricView.of(
        records.stream().flatMap(record -> record.decode().stream()).toList(), root.recordKey());
  }

  private List<SignedRecord> records() {
    var desiredNodes = new TreeMap<String, NodeIntent>();
    var keys = new TreeMap<String, NodeKeys>();
    int number = 0;
    for (var name : nodes.keySet()) {
      var roles =
          name.equals("cloud1")
              ? List.of(NodeRole.CLOUD, NodeRole.CONNECTOR)
              : List.of(NodeRole.EDGE);
      desiredNodes.put(
          name,
          new NodeIntent(
              name,
              name,
              new TreeSet<>(roles),
              "",
              "",
              "",
              cidrs("10.244.%d.0/24".formatted(number++)),
              List.of(),
              new TreeSet<>(),
              CloudToEdgeAccessSettings.PODS_ONLY,
              0));
      var ike = IkeKeys.generate(RANDOM).ikeKey();
      keys.put(name, new NodeKeys(keysOf(name).recordKey(), ike));
    }
    var connectors = new TreeMap<String, List<IpAddress>>();
    connectors.put("cloud1", List.of(IpAddress.parse("192.0.2.1")));
    var fabric =
        new FabricIntent(
            CLUSTER,
            cidrs("10.244.0.0/16"),
            cidrs("10.96.0.0/16"),
            connectors,
            new TreeSet<>(),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    var router =
        new IntentToCommandsTranslator(
            new Intent(
                fabric,
                desiredNodes,
                new TreeMap<>(),
                new TreeMap<>(),
                ClusterSetIntent.NONE,
                PolicyIntent.EMPTY),
            keys,
            new TreeSet<>(),
            new IntentTranslationCache());
    var host = new InMemoryAuthority(CLUSTER, signer(authority), RANDOM);
    router
        .fabricCommands(FabricInventorySnapshot.EMPTY, cidrs(), Bytes.of(new byte[32]))
        .outgoing()
        .forEach(host::send);
    host.settle();
    router
        .route(host.directory().orElseThrow(), new AckedDesiredStateCache())
        .outgoing()
        .forEach(host::send);
    host.settle();
    assertThat(host.directory().orElseThrow().intentVersion()).isEqualTo(new IntentVersion(1, 1));
    return host.history().stream().flatMap(each -> published(each.event()).stream()).toList();
  }

  private static List<SignedRecord> published(Object event) {
    return switch (event) {
      case FabricEvent.Published(var record) -> List.of(record);
      case NodeEvent.Published(var record) -> List.of(record);
      default -> List.of();
    };
  }

  private RecordKeyPair keysOf(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private static ReplicationScope scope(String name) {
    return new ReplicationScope.OfNode(new RecordSubjectId(CLUSTER, name));
  }

  private static SortedSet<Cidr> cidrs(String... texts) {
    var cidrs = new TreeSet<Cidr>();
    for (var text : texts) {
      cidrs.add(Cidr.parse(text));
    }
    return cidrs;
  }

  private static RecordSigner signer(RecordKeyPair keys) {
    return new RecordSigner(keys.privateKey(), keys.recordKey());
  }
}
