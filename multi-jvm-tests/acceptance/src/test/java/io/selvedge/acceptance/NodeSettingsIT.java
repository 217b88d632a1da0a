// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Gives edges new settings, in the way in which the entrypoint of their pods does. */
@Tag("lab")
class NodeSettingsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Test
  void appliesWorkingSettingsAndReturnsFromOthers() throws IOException {
    try (var fabric = LabUnderTest.up("settings")) {
      var daemon = fabric.daemon("edge2", "charon");
      restart(fabric, "edge2", "[{\"ipsec.backend\":\"libipsec\"}]");
      try (var pinger = fabric.ping("edge1", "cloud1")) {
        restart(fabric, "edge1", "[{\"uplinks\":[{\"device\":\"eth0\",\"budget\":\"0 B\"}]}]");
        LabUnderTest.awaitUnanswered(List.of(pinger), TIMEOUT);
        LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT.plusMinutes(1));
      }
      awaitReadiness(fabric, "edge1", "settings: the node reached no connector");

      assertThat(daemon.isAlive()).as("the daemon with the previous backend").isFalse();
      assertThat(fabric.query("edge2", "status")).contains("\"libipsec\"");
      awaitReadiness(fabric, "edge2", "200 OK");
      assertThat(fabric.log("edge2")).doesNotContain("nodeSettings");

      restart(fabric, "edge1", "[]");
      restart(fabric, "edge2", "[]");
      awaitReadiness(fabric, "edge1", "200 OK");
      awaitReadiness(fabric, "edge2", "200 OK");
      assertThat(fabric.query("edge2", "status")).doesNotContain("\"libipsec\"");
    }
  }

  static void restart(LabUnderTest fabric, String node, String settings) throws IOException {
    var options = fabric.lab().files().resolve("nodes").resolve(node).resolve("pod.jvmoptions");
    Files.writeString(options, "'-Dselvedge.settings=" + settings + "'");
    fabric.lab().process(node).kill();
    fabric.lab().process(node).start();
  }

  private static void awaitReadiness(LabUnderTest fabric, String node, String expected) {
    var socket = fabric.data(node).resolve("node.sock").toString();
    var curl = List.of("curl", "-sim5", "--unix-socket", socket, "http://node/readyz");
    boolean found =
        Await.until(TIMEOUT, () -> ProcessRunner.run(curl, "").out().contains(expected));
    assertThat(found).as(() -> node + ": " + expected + "\n" + fabric.log(node)).isTrue();
  }
}
