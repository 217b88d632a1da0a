// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeStatusClientTest {
  @TempDir Path directory;

  @Test
  void sendsOneLineAndReadsResponseUntilEof() throws IOException {
    var socket = directory.resolve("node.sock");
    try (var server = listen(socket)) {
      Thread.ofVirtual().start(() -> answer(server, LabFixtures.resource("status-edge1.json")));
      assertThat(new NodeStatusClient(socket).status().tunnels()).hasSize(3);
    }
  }

  @Test
  void throwsWhenNodeIsAbsentOrUnresponsive() throws IOException {
    var socket = directory.resolve("node.sock");
    assertThatThrownBy(() -> new NodeStatusClient(socket).status()).isInstanceOf(IOException.class);
    try (var server = listen(socket)) {
      assertThatThrownBy(() -> new NodeStatusClient(socket).status())
          .isInstanceOf(IOException.class)
          .hasMessageContaining("no response");
      assertThat(server.isOpen()).isTrue();
    }
  }

  @Test
  void nodeAnswersQueriesOnlyWhileItsClusterMemberRuns() {
    assertThat(withClusterUptime(0).answersQueries()).isFalse();
    assertThat(withClusterUptime(0.3).answersQueries()).isTrue();
  }

  private static NodeStatusReply withClusterUptime(double seconds) {
    return NodeStatusReply.of(Map.of("uptimeSeconds", Map.of("jvm", 9.0, "cluster", seconds)));
  }

  @Test
  void throwsOnEmptyResponse() throws IOException {
    var socket = directory.resolve("node.sock");
    try (var server = listen(socket)) {
      Thread.ofVirtual().start(() -> answer(server, ""));
      assertThatThrownBy(() -> new NodeStatusClient(socket).status())
          .isInstanceOf(IOException.class)
          .hasMessageContaining("empty");
    }
  }

  private static ServerSocketChannel listen(Path socket) throws IOException {
    var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(socket));
    return server;
  }

  private static void answer(ServerSocketChannel server, String document) {
    try (var client = server.accept();
        var lines = Channels.newReader(client, StandardCharsets.UTF_8)) {
      int next;
      while ((next = lines.read()) != '\n' && next >= 0) {
        assertThat("status").contains(String.valueOf((char) next));
      }
      client.write(StandardCharsets.UTF_8.encode(document));
    } catch (IOException closed) {
      throw new AssertionError(closed);
    }
  }
}
