// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsoleSocketProxyTest {
  @Test
  void viewerGetsLinkAndSessionThroughTheSockets(@TempDir Path directory) throws Exception {
    var sockets = directory.resolve("console");
    try (var console = new ConsoleFixture(directory);
        var links = ConsoleSocketProxy.forward(0, sockets.resolve(ConsoleSocketProxy.LINK_SOCKET));
        var http = ConsoleSocketProxy.forward(0, sockets.resolve(ConsoleSocketProxy.HTTP_SOCKET));
        var client = new Socket()) {
      var sharing = Thread.startVirtualThread(() -> console.server.share(sockets));
      try {
        await().until(() -> Files.exists(sockets.resolve(ConsoleSocketProxy.LINK_SOCKET)));
        client.connect(links.getLocalAddress());
        client.getOutputStream().write("GET /v1/status\n".getBytes(UTF_8));
        var link = ConsoleFixture.JSON.readTree(client.getInputStream().readAllBytes());
        assertThat(link.at("/body/path").asText())
            .as("the socket answers no other request")
            .startsWith("/login?token=");

        console.port = ((InetSocketAddress) http.getLocalAddress()).getPort();
        var login = console.login(link.at("/body/path").asText());

        assertThat(console.get(login.api() + "nodes", login.cookie()).body()).contains("edge1");
        assertThat(console.get(login.api() + "nodes").status()).isEqualTo(401);
        assertThat(console.get("/v1/console").status()).isEqualTo(404);
        assertThat(Files.getPosixFilePermissions(sockets))
            .isEqualTo(PosixFilePermissions.fromString("rwx------"));
      } finally {
        sharing.interrupt();
      }
    }
  }
}
