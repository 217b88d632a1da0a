// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchException;

import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.node.diagnostics.RequestUri;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class AuthorityClientTest {
  @TempDir private Path directory;

  @Command
  private record ClientCommand(@Mixin AuthorityClient client) {}

  @Test
  void reportsPodWithoutEnrolledNodeAsUnreachable() {
    var pod = new NodeSocketClient(directory.resolve("missing.conf"), /* isInPod= */ true);
    assertThatThrownBy(() -> new AuthorityClient(pod).get(new RequestUri("/v1/status", Map.of())))
        .hasMessageContaining("has not enrolled its node yet")
        .isInstanceOfSatisfying(
            CommandException.class,
            failure -> assertThat(failure.code()).isEqualTo(ExitCode.UNREACHABLE));
  }

  @Test
  void queriesInstalledNodeUnlessOptionSelectsAnother() throws IOException {
    var installed = createNodeConfig("installed");
    var other = createNodeConfig("other");
    try (var _ = startServer("installed");
        var _ = startServer("other")) {
      assertThat(queriedNode(installed)).isEqualTo("installed");
      assertThat(queriedNode(installed, "--config", other.toString())).isEqualTo("other");
      assertThat(
              queriedNode(installed, "--socket", directory.resolve("other/node.sock").toString()))
          .isEqualTo("other");
    }
  }

  @Test
  void reportsUsageErrorWhenNoNodeIsInstalled() {
    var output = new StringWriter();
    var failure = catchException(() -> queriedNode(directory.resolve("none")));

    assertThat(CommandFailure.print(failure, new PrintWriter(output)))
        .isEqualTo(ExitCode.USAGE.code());
    assertThat(output.toString()).contains("--config").hasLineCount(1);
  }

  @Test
  void queriesNodeWhoseConfigHasBecomeInvalid() throws IOException {
    var installed =
        Files.writeString(
            createNodeConfig("edited"),
            "\nselvedge.node.control-port = none",
            StandardOpenOption.APPEND);
    try (var _ = startServer("edited")) {
      assertThat(queriedNode(installed)).isEqualTo("edited");
    }
  }

  @Test
  void queriesNodeWhoseDataDirUsesSubstitution() throws IOException {
    var installed =
        Files.writeString(
            createNodeConfig("parts"),
            "\nbase = \"%s\"\nselvedge.node.data-dir = ${base}/parts".formatted(directory),
            StandardOpenOption.APPEND);
    try (var _ = startServer("parts")) {
      assertThat(queriedNode(installed)).isEqualTo("parts");
    }
  }

  private Path createNodeConfig(String name) throws IOException {
    var data = Files.createDirectory(directory.resolve(name));
    return Files.writeString(
        directory.resolve(name + ".conf"),
        "selvedge.node { name = edge1, data-dir = \"%s\", enrollment = x }".formatted(data));
  }

  private LineProtocolServer startServer(String name) throws IOException {
    var answer = "{\"status\":200,\"body\":{\"node\":\"%s\"}}".formatted(name);
    return LineProtocolServer.open(
        directory.resolve(name + "/node.sock"), LineProtocolServer.Handler.of(_ -> answer));
  }

  private static @Nullable Object queriedNode(Path installed, String... args) throws IOException {
    var client = new AuthorityClient(new NodeSocketClient(installed, /* isInPod= */ false));
    new CommandLine(new ClientCommand(client)).parseArgs(args);
    return client.get(new RequestUri("/v1/status", Map.of())).get("node");
  }
}
