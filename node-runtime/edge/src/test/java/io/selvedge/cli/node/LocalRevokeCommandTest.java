// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IkeKey;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.RevocationReceiver;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.socket.LineProtocolServer;
import io.selvedge.testing.TestKeys;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code revoke --from} in the command line of an edge, against the socket of node1. */
class LocalRevokeCommandTest {
  private final SmallFabric fabric = new SmallFabric("127.88.0.0/16", 2);
  private final AtomicReference<TrustedFabricView> view = new AtomicReference<>(fabric.view());
  @TempDir private Path directory = Path.of("");

  @Test
  void revokesNeighborOnlyAfterConfirmation() throws IOException {
    var file = prepare(2, fabric.signer(2).key());

    assertThat(revoke(file)).startsWith("2 ").contains("add --yes", "of node2");
    assertThat(revoke(file, "--dry-run")).startsWith("0 ").contains("would permanently revoke");
    assertThat(grant(2)).isNotNull();

    assertThat(revoke(file, "--yes")).startsWith("0 ").contains("revoked key", "of node2");
    assertThat(view.get().grant(SmallFabric.subject(2))).isNull();
    assertThat(revoke(file, "--yes")).as("a second time").startsWith("0 ");
  }

  @Test
  void failsIfTheNodeHasJoinedWithOtherKeys() throws IOException {
    var file = prepare(2, TestKeys.signer(7).key());

    assertThat(revoke(file, "--yes")).startsWith("1 ").contains("an earlier key of node2");
    assertThat(grant(2)).isNotNull();
  }

  @Test
  void rejectsOwnRevocationAndOtherFiles() throws IOException {
    assertThat(revoke(prepare(1, fabric.signer(1).key()), "--yes"))
        .startsWith("1 ")
        .contains("run the command on another node");
    assertThat(grant(1)).isNotNull();
    for (var text : new String[] {"", "kind: Node", "00ff"}) {
      assertThat(revoke(Files.writeString(directory.resolve("other"), text), "--yes"))
          .startsWith("2 ")
          .contains("is not a prepared revocation");
    }
  }

  private NodeGrant grant(int node) {
    return Objects.requireNonNull(view.get().grant(SmallFabric.subject(node))).payload();
  }

  private Path prepare(int node, RecordPublicKey key) throws IOException {
    var subject = SmallFabric.subject(node);
    var owner =
        new Revocation.RevokedKeyOwner(
            subject, "node" + node, fabric.address(node), IkeKey.ofHex("22".repeat(91)));
    var record =
        fabric
            .authority()
            .sign(
                new RecordSubjectId(subject.cluster(), "key:" + key.hex()),
                new ReplicationScope.Fabric(),
                new RecordVersion(0, 0),
                Revocation.ofNode(key, owner));
    return Files.write(directory.resolve("revocation"), LocalRevokeCommand.content(record));
  }

  /** Returns the exit code and the output. */
  private String revoke(Path file, String... options) throws IOException {
    var receiver =
        new RevocationReceiver(
            "node1", view::get, record -> view.updateAndGet(now -> now.with(record)));
    var socket = directory.resolve("node.sock");
    var arguments =
        Stream.concat(
                Stream.of("revoke", "--from=" + file, "--socket=" + socket), Stream.of(options))
            .toArray(String[]::new);
    var output = new StringWriter();
    try (var _ = LineProtocolServer.open(socket, LineProtocolServer.Handler.of(receiver::answer))) {
      var writer = new PrintWriter(output, true);
      return NodeMain.commandLine(LazySubcommands.NONE, arguments)
              .setOut(writer)
              .setErr(writer)
              .execute(arguments)
          + " "
          + output;
    }
  }
}
