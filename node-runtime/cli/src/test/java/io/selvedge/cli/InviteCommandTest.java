// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.authority.OfflineAuthorityRunner;
import io.selvedge.authority.OfflineAuthorityRunner.Result.Enrolled;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.JoinHttpsServer;
import io.selvedge.enrollment.ServiceAccountJoinValidator;
import io.selvedge.join.NodeInvitation;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.replication.record.RecordVerifier;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests inviting, joining and revoking a node through the CLI, with a background thread that acts
 * as the running authority.
 */
class InviteCommandTest {
  private static final Pattern TOKEN = Pattern.compile("selvedge-join-[-\\w]+");

  @TempDir Path temp;
  private final CountDownLatch firstPublished = new CountDownLatch(1);
  private @Nullable Thread authority;
  private JoinHttpsServer listener;

  @BeforeEach
  void createFabric() throws IOException, InterruptedException {
    Files.createDirectory(temp.resolve("intent"));
    for (var name : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
      Files.copy(
          Path.of("../../examples/demo").resolve(name), temp.resolve("intent").resolve(name));
    }
    run(ExitCode.DONE, "enroll root --to %s/root");
    run(ExitCode.DONE, "enroll authority --fabric beijing --root %1$s/root --to %1$s/authority");
    run(
        ExitCode.DONE,
        "enroll node cloud1 --authority %1$s/authority --manifests %1$s/intent --to %1$s");
    Files.writeString(
        temp.resolve("node.conf"),
        """
        selvedge.node {
          name = cloud1, data-dir = "%1$s/data", enrollment = "%1$s/cloud1"
          intent { folder = "%1$s/intent", state = "%1$s/authority" }
          intent.registrations = "%1$s/authority/registrations"
          authority.journal = h2
        }
        """
            .formatted(temp));
    authority = Thread.ofVirtual().start(this::runAuthority);
    firstPublished.await();
    listener =
        Objects.requireNonNull(
            JoinHttpsServer.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                CloudNodeOptions.enrollment(LocalAuthorityPaths.of(temp.resolve("node.conf"))),
                ServiceAccountJoinValidator.NONE,
                InstantSource.system()));
  }

  @AfterEach
  void stopAuthority() throws IOException, InterruptedException {
    listener.close();
    var running = Objects.requireNonNull(authority);
    running.interrupt();
    running.join();
  }

  @Test
  void invitesJoinsAndRevokesNode() throws Exception {
    assertThat(run(ExitCode.DONE, "get enrollments --config %s/node.conf"))
        .containsPattern("cloud1 +granted")
        .containsPattern("edge1 +declared");
    var output = new StringWriter();
    int port = listener.port();
    var line = "invite edge1 --address 127.0.0.1:%d --config %s/node.conf".formatted(port, temp);
    // Avoid the common pool, because the authority's entities run there.
    var invite = new FutureTask<>(() -> execute(output, line));
    Thread.ofVirtual().start(invite);
    var token = token(output, invite);
    assertThat(run(ExitCode.DONE, "get enrollments --config %s/node.conf"))
        .containsPattern("edge1 +invited");

    assertThat(run(ExitCode.DONE, "join " + token + " --folder %s/edge1"))
        .contains("this host joined as node edge1 of fabric beijing", "selvedge node install");

    assertThat(invite.get()).isZero();
    var key = NodeIdentity.load(temp.resolve("edge1")).signer().key().hex().substring(0, 8);
    assertThat(output.toString()).contains("edge1 joined with key " + key);
    var nodes = run(ExitCode.DONE, "get enrollments -o json --config %s/node.conf");
    assertThat(JsonSchemas.violations("get.schema.json", nodes)).isEmpty();
    assertThat(nodes).contains("\"recordKey\" : \"" + key);

    var prepare = "revoke edge1 --prepare %1$s/edge1.revocation --config %1$s/node.conf";
    assertThat(run(ExitCode.DONE, prepare)).contains("is not revoked yet");
    assertThat(run(ExitCode.USAGE, prepare)).contains("already exists");
    assertThat(
            run(
                ExitCode.DONE,
                "revoke --dry-run --from %1$s/edge1.revocation --config %1$s/node.conf"))
        .contains("would permanently revoke key %s of edge1".formatted(key));
    assertThat(run(ExitCode.USAGE, "revoke " + key + " --config %s/node.conf"))
        .contains("without a terminal; add --yes to permanently revoke the keys of edge1");
    assertThat(run(ExitCode.DONE, "revoke --yes " + key + " --config %s/node.conf"))
        .contains("revoked key %s of edge1".formatted(key), "selvedge invite edge1");

    assertThat(run(ExitCode.DONE, "get enrollments --config %s/node.conf"))
        .containsPattern("edge1 +revoked");
    assertThat(run(ExitCode.DONE, "revoke edge1 -y --config %s/node.conf"))
        .contains("edge1 has no valid keys to revoke");
    assertThat(run(ExitCode.NOT_FOUND, prepare)).contains("edge1 has no valid keys");
  }

  @Test
  void approvesRoleOfNode() throws IOException {
    var registrations = new NodeKeyRegistrationStore(temp.resolve("authority/registrations"));
    assertThat(registrations.read().approved()).hasToString("{cloud1=authority}");

    var approve = "approve edge1 --role cloud-agent --config %s/node.conf";
    assertThat(run(ExitCode.DONE, approve + " --dry-run")).contains("would approve");
    assertThat(registrations.read().approved()).doesNotContainKey("edge1");
    assertThat(run(ExitCode.DONE, approve))
        .contains("approved the role cloud-agent for node edge1");
    assertThat(registrations.read().approved().get("edge1")).hasToString("cloud-agent");
    assertThat(run(ExitCode.USAGE, approve.replace("edge1", "../edge1")))
        .contains("is not a node name");
  }

  @Test
  void invitationEnclosesIpv6AddressInBrackets() throws Exception {
    var output = new StringWriter();
    int port = listener.port();
    var line =
        "invite edge1 --address 2001:db8::1 --address 127.0.0.1:%d --config %s/node.conf"
            .formatted(port, temp);
    var invite = new FutureTask<>(() -> execute(output, line));
    var thread = Thread.ofVirtual().start(invite);
    try {
      assertThat(NodeInvitation.parse(token(output, invite)).addresses())
          .containsExactly("[2001:db8::1]:7949", "127.0.0.1:" + port);
    } finally {
      thread.interrupt();
      thread.join();
    }
  }

  @Test
  void errorsSuggestNextStep() throws IOException {
    assertThat(run(ExitCode.USAGE, "revoke cloud1 --config %s/node.conf"))
        .contains("First restore a backup of the authority");
    assertThat(run(ExitCode.NOT_FOUND, "revoke edge77 --config %s/node.conf"))
        .contains("run 'selvedge get enrollments'");
    assertThat(run(ExitCode.USAGE, "invite edge1 --valid soon --config %s/node.conf"))
        .contains("use a value such as 30m, 12h or 2d");
    assertThat(run(ExitCode.USAGE, "join selvedge-join-YXNr --folder %s/edge1"))
        .contains("copy the entire token that 'selvedge invite' printed");
    assertThat(run(ExitCode.USAGE, "invite --config %s/node.conf"))
        .contains("specify the nodes to invite");
  }

  /**
   * Acts as the cloud node: publishes records whenever the registrations change, and stores them.
   */
  private void runAuthority() {
    var directory = new AuthorityDirectory(temp.resolve("authority"));
    var directories =
        new AuthorityDirectories(
            temp.resolve("intent"), directory.registrations(), directory.path());
    var journal = JournalSettings.parse("h2", "", directory.path());
    NodeKeyRegistrationStore.Snapshot before = null;
    try (var store =
        FileRecordStore.open(
            temp.resolve("data/records"), new SecureRandom(), new RecordVerifier())) {
      store.append(NodeIdentity.load(temp.resolve("cloud1")).records());
      while (true) {
        var now = new NodeKeyRegistrationStore(directory.registrations()).read();
        if (!now.equals(before)
            && OfflineAuthorityRunner.run(directories, journal, new TreeSet<>(), true)
                instanceof Enrolled enrolled) {
          store.append(enrolled.published());
          before = now;
          firstPublished.countDown();
        }
        Thread.sleep(Duration.ofMillis(50));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (IOException failed) {
      if (!Thread.currentThread().isInterrupted()) {
        throw new UncheckedIOException(failed);
      }
    }
  }

  private static String token(StringWriter output, Future<Integer> invite)
      throws InterruptedException {
    while (!invite.isDone()) {
      var found = TOKEN.matcher(output.toString());
      if (found.find() && output.toString().contains("waiting for the hosts to join")) {
        return found.group();
      }
      Thread.sleep(Duration.ofMillis(20));
    }
    throw new AssertionError(output.toString());
  }

  private String run(ExitCode expected, String line) {
    var output = new StringWriter();
    assertThat(execute(output, line.formatted(temp)))
        .as("%s: %s", line, output)
        .isEqualTo(expected.code());
    return output.toString();
  }

  private static int execute(StringWriter output, String line) {
    var arguments = line.split(" ");
    var out = new PrintWriter(output);
    return Selvedge.commandLine(arguments).setOut(out).setErr(out).execute(arguments);
  }
}
