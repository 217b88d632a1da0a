// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.selvedge.console.ConsoleServer;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsoleCommandTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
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

  @ParameterizedTest
  @CsvSource({"console-0, console-0", "console1-0, console2-0", "cloud-old, cloud-new"})
  void forwardsTheSamePortAfterThePodIsReplaced(String before, String after) throws Exception {
    var program =
        Files.writeString(
            directory.resolve("selvedge"),
            "#!/bin/sh\necho '%s'\n"
                .formatted(LINK.substring(LINK.indexOf("{\"node"), LINK.length() - 1)));
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    try (var server = new FakeExecServer(directory)) {
      var kubeconfig =
          Files.writeString(
              directory.resolve("kubeconfig"),
              """
              current-context: test
              contexts: [{ name: test, context: { cluster: test, user: test } }]
              clusters: [{ name: test, cluster: { server: "%s" } }]
              users: [{ name: test, user: { token: static } }]
              """
                  .formatted(server.url()));
      startPod(server, before, "first");
      if (before.equals("console1-0")) {
        startPod(server, "console-0", "standby");
        server.ports.put("console-0:7781", ""); // The relay of a standby node finds no socket.
      }
      String[] arguments = {"console", "--no-browser", "--kubeconfig=" + kubeconfig};
      var out = new StringWriter();
      var err = new StringWriter();
      var line =
          Selvedge.commandLine(arguments).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
      var command = Thread.ofPlatform().daemon().start(() -> line.execute(arguments));
      try {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(out + "" + err).contains("Ctrl-C"));
        int port = Integer.parseInt(out.toString().replaceFirst("(?s).*127.0.0.1:(\\d+).*", "$1"));
        assertThat(page(port)).endsWith("first");

        server.responses.clear();
        server.ports.clear();
        assertThat(page(port)).isEmpty();
        await()
            .atMost(TIMEOUT)
            .untilAsserted(() -> assertThat(err.toString()).contains("reconnecting"));

        startPod(server, after, "second");
        await().atMost(TIMEOUT).until(() -> err.toString().contains("reconnected"));
        assertThat(page(port)).endsWith("second");
      } finally {
        command.interrupt();
        command.join();
      }
    }
  }

  private static void startPod(FakeExecServer server, String name, String page) {
    var pod =
        """
        {"kind": "Pod", "apiVersion": "v1", "metadata": {"name": "%s"}, "spec": {"nodeName": "cloud1"}, "status": {"phase": "Running"}}
        """
            .formatted(name);
    server.ports.put(name + ":7780", "HTTP/1.1 200 OK\r\n\r\n" + page);
    server.ports.put(name + ":7781", LINK.replace("\n", ""));
    server.responses.put(
        "GET .*/fabrics", "{\"items\": [{\"spec\": {\"connectors\": [{\"node\": \"cloud1\"}]}}]}");
    server.responses.put("GET .*/pods/" + name, pod);
    server.responses.put("GET .*=cloud", "{\"items\": [%s]}".formatted(pod));
  }

  /** Returns the response at a forwarded port, or an empty string. */
  private static String page(int port) {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    } catch (SocketException reset) {
      return "";
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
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
