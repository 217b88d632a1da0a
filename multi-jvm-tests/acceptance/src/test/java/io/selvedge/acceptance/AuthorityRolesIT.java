// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.disk.AtomicFile;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the network of cloud agents that get the role of an authority node while they run. */
@Tag("lab")
class AuthorityRolesIT {
  private static final Path MANIFESTS = Path.of("src/test/resources/authority-roles");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int API_PORT = 2552;

  private final LabLifecycleManager session =
      LabLifecycleManager.of("roles", new ProgressPrinter(System.out));

  @AfterEach
  void down() {
    session.down();
  }

  @Test
  void newAuthorityNodesReachEachOtherWithAndWithoutTheConnector() throws IOException {
    session.down();
    var lab = session.up(MANIFESTS, (_, _) -> List.of(), TIMEOUT);
    assertThat(lab.awaitHealthy(TIMEOUT)).as("%s", lab.unhealthyNodes()).isTrue();
    var address = lab.requireStatus("cloud3").fabricAddress();
    var tunnel = Objects.requireNonNull(lab.requireStatus("cloud2").tunnel("cloud1")).ids();

    lab.netns("cloud2")
        .nft(
            "table ip cut { chain output { type filter hook output priority 0; ip daddr 10.99.1.4"
                + " drop; }; }");
    for (var node : List.of("cloud2", "cloud3")) {
      AtomicFile.write(
          lab.files().resolve("nodes/cloud1/authority/registrations/" + node + ".role"),
          "AUTHORITY");
    }
    lab.applyManifest(
        "nodes.yaml",
        Files.readString(MANIFESTS.resolve("nodes.yaml"))
            .replace("cloud-agent", "selvedge-authority"));
    try (var _ = lab.netns("cloud3").inside(() -> new ServerSocket(API_PORT, 1_000))) {
      awaitConnection(lab, address);
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .untilAsserted(() ->
              assertThat(Objects.requireNonNull(lab.requireStatus("cloud2").tunnel("cloud1")).ids())
                  .isEqualTo(tunnel));

      lab.netns("cloud2").nft("delete table ip cut");
      lab.netns("cloud1")
          .nft(
              "table ip off { chain input { type filter hook prerouting priority -500; iif != lo"
                  + " drop; }; }");
      awaitConnection(lab, address);
    }
  }

  private static void awaitConnection(Lab lab, String address) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() ->
            lab.netns("cloud2")
                .inside(() -> {
                  try (var socket = new Socket()) {
                    socket.connect(new InetSocketAddress(address, API_PORT), 1_000);
                    return true;
                  }
                }));
  }
}
