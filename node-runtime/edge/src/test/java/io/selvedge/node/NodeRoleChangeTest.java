// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.testing.SmallFabric;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeRoleChangeTest {
  private static final NodeGrant GRANT =
      new SmallFabric("127.0.92.0/24", 0).identity(0, Path.of("")).grant();
  private static final NodeGrant AUTHORITY =
      GRANT.withRoles(List.of(NodeRole.CLOUD, NodeRole.CONNECTOR));
  private static final NodeGrant PLAIN =
      GRANT.withRoles(List.of(NodeRole.AGENT, NodeRole.CONNECTOR));

  @TempDir private Path host = Path.of("");

  @Test
  void restartsOnlyForARoleThatNeedsOtherComponents() throws IOException {
    var change = new NodeRoleChange(host, AUTHORITY, null);
    var draining = GRANT.withRoles(List.of(NodeRole.CLOUD, NodeRole.CONNECTOR, NodeRole.DRAINING));
    assertThat(change.needsRestart(draining, true)).isFalse();
    assertThat(host).isEmptyDirectory();

    assertThat(change.needsRestart(PLAIN, true)).isTrue();
    assertThat(host.resolve("roles")).hasContent("CONNECTOR\nAGENT");
  }

  @Test
  void deletesTheAuthorityOnlyAfterAnotherOneHasJournaledAReport() throws IOException {
    var authority = host.resolve("authority");
    Files.createFile(Files.createDirectories(authority.resolve(".database")).resolve("password"));
    var copy = Files.createFile(host.resolve("authority.key"));
    var own = Files.createFile(host.resolve("record.key"));

    new NodeRoleChange(host, AUTHORITY, authority).needsRestart(AUTHORITY, true);
    new NodeRoleChange(host, AUTHORITY, authority).needsRestart(PLAIN, true);
    new NodeRoleChange(host, PLAIN, authority).needsRestart(PLAIN, false);
    new NodeRoleChange(host, PLAIN, null).needsRestart(PLAIN, true);
    assertThat(List.of(authority, copy)).allMatch(Files::exists);

    assertThat(new NodeRoleChange(host, PLAIN, authority).needsRestart(PLAIN, true)).isFalse();
    assertThat(List.of(authority, copy)).noneMatch(Files::exists);
    assertThat(own).exists();
  }
}
