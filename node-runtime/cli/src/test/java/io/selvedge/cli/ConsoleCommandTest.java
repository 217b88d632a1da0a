// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.selvedge.console.ConsoleServer;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsoleCommandTest {
  private static final String LINK =
      """
      {"status": 200, "body": {"node": "cloud1", "port": 7780, "path": "/login?token=abc",
      "validSeconds": 600, "expires": "2026-11-22T10:10:00Z"}}\
      """;

  @TempDir private Path directory;

  @Test
  void printsTheLinkAndTheSshCommandForTheChosenPort() throws IOException {
    assertThat(run("--port", "9000"))
        .contains("http://127.0.0.1:9000/login?token=abc", "works once, within 10 minutes")
        .contains("ssh -N -o ExitOnForwardFailure=yes -L 127.0.0.1:9000:127.0.0.1:7780 ");
  }

  @Test
  void jsonMatchesSchema() throws IOException {
    var json = run("-o", "json");

    assertThat(json).contains("http://127.0.0.1:7780/login?token=abc");
    assertThat(JsonSchemas.violations("console.schema.json", json)).isEmpty();
  }

  @Test
  void rejectsLinkToAnotherHost() throws IOException {
    assertThat(run(LINK.replace("/login", "@example.org/login"), 1)).isEmpty();
    assertThat(run(LINK.replace("=abc", "=abc><script>"), 1)).isEmpty();
  }

  @Test
  void forwardedLinkIsInAPrivateFileAndEndsWithTheCommand() throws IOException {
    var requests = new CopyOnWriteArrayList<String>();
    var err = new StringWriter();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.add(exchange.getRequestURI().toString());
          exchange.sendResponseHeaders(204, -1);
        });
    server.start();
    int port = server.getAddress().getPort();
    try (var console =
        new PortForwardedConsoleLink(port, "/login?token=abc", new PrintWriter(err))) {
      var page = console.writeRedirectPage(directory);

      assertThat(page).content().contains("url=http://127.0.0.1:" + port + "/login?token=abc");
      assertThat(Files.getPosixFilePermissions(page))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    } finally {
      server.stop(0);
    }
    assertThat(requests).containsExactly("/logout?token=abc");
    assertThat(directory).isEmptyDirectory();
    assertThat(err.toString()).isEmpty();

    new PortForwardedConsoleLink(port, "/login?token=abc", new PrintWriter(err)).close();
    assertThat(err.toString()).contains("failed to end the console's session");
  }

  private String run(String... options) throws IOException {
    return run(LINK, 0, options);
  }

  private String run(String link, int exitCode, String... options) throws IOException {
    var socket = directory.resolve("node.sock");
    var handler =
        LineProtocolServer.Handler.of(
            line -> line.equals(ConsoleServer.LINK_REQUEST) ? link : "{}");
    try (var _ = LineProtocolServer.open(socket, handler)) {
      var arguments =
          Stream.concat(
                  Stream.of("console", "--no-browser", "--socket", socket.toString()),
                  Stream.of(options))
              .toArray(String[]::new);
      var out = new StringWriter();
      var line = Selvedge.commandLine(arguments).setOut(new PrintWriter(out));
      assertThat(line.execute(arguments)).isEqualTo(exitCode);
      return out.toString();
    }
  }
}
