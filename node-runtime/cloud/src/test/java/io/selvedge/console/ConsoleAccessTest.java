// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsoleAccessTest {
  @TempDir private Path directory;

  private ConsoleFixture console;

  @BeforeEach
  void start() throws Exception {
    console = new ConsoleFixture(directory);
  }

  @AfterEach
  void stop() throws Exception {
    console.close();
  }

  @Test
  void onlyValidSessionsSurviveARestart() throws Exception {
    var file = directory.resolve("sessions");
    console.server.restoreSessions(file);
    var idle = console.login();
    console.advance(ConsoleSessions.IDLE_TIMEOUT);
    var kept = console.login();
    var link = console.link();
    var ended = console.login(link);
    console.get(link.replace("/login", "/logout"));
    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));

    console.close();
    console = new ConsoleFixture(directory.resolve("restarted"));
    console.server.restoreSessions(file);

    assertThat(console.server.stopIfUnused()).as("the port is closed").isFalse();
    var _ = console.link();
    assertThat(console.get(kept.api() + "nodes", kept.cookie()).status()).isEqualTo(200);
    assertThat(console.get(idle.api() + "nodes", idle.cookie()).status()).isEqualTo(401);
    assertThat(console.get(ended.api() + "nodes", ended.cookie()).status()).isEqualTo(401);
  }

  @Test
  void startsWithoutSessionsIfTheirFileIsCorrupt() throws IOException {
    console.server.restoreSessions(Files.writeString(directory.resolve("sessions"), "{"));

    assertThat(console.server.stopIfUnused()).isTrue();
    var login = console.login();
    assertThat(console.get(login.api() + "nodes", login.cookie()).status()).isEqualTo(200);
  }

  @Test
  void linkWorksOnceAndExpires() throws IOException {
    var link = console.link();
    var unused = console.link();

    assertThat(console.get(link).header("set-cookie"))
        .containsPattern("Path=/api/[\\w-]{32}/;")
        .contains("HttpOnly", "SameSite=Strict");
    for (var rejected : List.of(link, "/login", "/login?token=", unused + "x")) {
      assertThat(console.get(rejected).headers())
          .containsEntry("location", "/?login=expired")
          .doesNotContainKey("set-cookie");
    }
    console.advance(ConsoleSessions.LINK_LIFETIME);
    assertThat(console.get(unused).headers()).doesNotContainKey("set-cookie");
  }

  @Test
  void logoutEndsOnlyTheLinkOrSessionOfItsToken() throws IOException {
    var other = console.login();
    var unused = console.link();
    var used = console.link();
    var login = console.login(used);
    assertThat(console.get(login.api() + "step", login.cookie()).status()).isEqualTo(200);

    for (var link : List.of(unused, used, "/login?token=unknown")) {
      assertThat(console.get(link.replace("/login", "/logout")).status()).isEqualTo(204);
    }

    assertThat(console.get(unused).headers()).doesNotContainKey("set-cookie");
    assertThat(console.get(login.api() + "step", login.cookie()).status()).isEqualTo(401);
    assertThat(console.get(other.api() + "step", other.cookie()).status()).isEqualTo(200);
  }

  @Test
  void apiNeedsTheCookieAndTheKeyOfOneSession() throws IOException {
    var login = console.login();
    var other = console.login();

    assertThat(console.get(login.api() + "overview", login.cookie()).status()).isEqualTo(200);
    for (var view : List.of("overview", "events", "why-not?from=a&to=b", "unknown")) {
      assertThat(console.get(login.api() + view).status()).isEqualTo(401);
      assertThat(console.get(login.api() + view, other.cookie()).status()).isEqualTo(401);
      assertThat(console.get("/api/" + view, login.cookie()).status()).isEqualTo(401);
    }
  }

  @Test
  void sessionExpiresWhenIdleAndAtTheEndOfItsLifetime() throws IOException {
    var idle = console.login();
    var busy = console.login();

    for (int hour = 1; hour < ConsoleSessions.SESSION_LIFETIME.toHours(); hour++) {
      console.advance(Duration.ofHours(1));
      assertThat(console.get(busy.api() + "step", busy.cookie()).status()).isEqualTo(200);
    }
    assertThat(console.get(idle.api() + "step", idle.cookie()).status()).isEqualTo(401);
    assertThat(console.server.stopIfUnused()).isFalse();
    console.advance(Duration.ofHours(1));
    assertThat(console.get(busy.api() + "step", busy.cookie()).status()).isEqualTo(401);

    assertThat(console.server.stopIfUnused()).isTrue();
    assertThatThrownBy(() -> console.get("/")).isInstanceOf(IOException.class);
    var again = console.login();
    assertThat(console.get(again.api() + "step", again.cookie()).status()).isEqualTo(200);
  }

  @Test
  void rejectsOtherHostsAndOriginsButAcceptsForwardedPorts() throws IOException {
    var login = console.login();
    var request = "GET " + login.api() + "step";
    var link = console.link();

    for (var host : List.of("", "evil.example", "localhost.evil.example", "127.0.0.1:1@a")) {
      assertThat(console.send(request, host, login.cookie()).status()).isEqualTo(403);
      assertThat(console.send("GET " + link, host).status()).isEqualTo(403);
    }
    for (var header :
        List.of(
            "Origin: null",
            "Origin: http://localhost:82",
            "Sec-Fetch-Site: same-site",
            "Sec-Fetch-Site: cross-site")) {
      assertThat(console.send(request, "localhost:81", login.cookie(), header).status())
          .as(header)
          .isEqualTo(403);
    }
    assertThat(console.send(request, "localhost:81", login.cookie(), "Host: localhost:81").status())
        .isEqualTo(400);
    for (var host : List.of("localhost:81", "127.0.0.1", "[::1]:9000")) {
      var origin = "Origin: http://" + host;
      assertThat(console.send(request, host, login.cookie(), origin).status()).isEqualTo(200);
    }
  }

  @Test
  void acceptsOnlyGet() throws IOException {
    var link = console.link();

    for (var method : List.of("POST", "PUT", "DELETE", "OPTIONS", "HEAD", "TRACE")) {
      assertThat(console.send(method + " " + link, "localhost").status()).isEqualTo(405);
    }
    assertThat(console.get(link).headers()).containsKey("set-cookie");
  }

  @Test
  void servesOnlyTheFilesOfTheFrontEnd() throws IOException {
    console.link();

    for (var library : List.of("preact", "hooks", "htm")) {
      var response = console.get("/vendor/%s.js".formatted(library));
      assertThat(response.body()).contains("export").doesNotContain("from\"preact\"");
      assertThat(response.header("content-type")).startsWith("text/javascript");
      assertThat(response.header("content-security-policy")).startsWith("default-src 'none'");
    }
    for (var path :
        List.of(
            "/../ConsoleServer.class",
            "/../../api/openapi.json",
            "/%2e%2e/web/index.html",
            "/../web/index.html",
            "/..%2fweb/index.html",
            "/../../../../META-INF/resources/_static/htm/3.1.1/dist/htm.js",
            "/META-INF/resources/_static/htm.js",
            "/index.html%00.js",
            "/vendor/",
            "/v1/console")) {
      assertThat(console.get(path).status()).as(path).isEqualTo(404);
    }
  }

  @Test
  void limitsTheNumberOfEventStreams() throws IOException {
    var login = console.login();
    var streams = new ArrayList<Socket>();
    try {
      for (int i = 0; i < ConsoleHandler.MAX_STREAMS; i++) {
        streams.add(console.connect("GET " + login.api() + "events", "localhost", login.cookie()));
        assertThat(streams.getLast().getInputStream().readNBytes(12))
            .asString(UTF_8)
            .endsWith("200");
      }
      assertThat(console.get(login.api() + "events", login.cookie()).status()).isEqualTo(429);
      assertThat(console.get(login.api() + "nodes", login.cookie()).status()).isEqualTo(200);
    } finally {
      for (var stream : streams) {
        stream.close();
      }
    }
  }
}
