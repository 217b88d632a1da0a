// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.UplinkLabActions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests shaping on an edge behind a router of 10 Mbit/s, whose queue holds 500 ms. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("lab")
class UplinkShapingIT {
  /** Far above the 40 ms of the idle link, and far below the delay of a full queue. */
  private static final int SHORT_QUEUE_MILLIS = 200;

  @TempDir private static Path directory;

  private LabUnderTest fabric;
  private UplinkLabActions example;

  @BeforeAll
  void up() {
    fabric = LabUnderTest.up("shaping", LabUnderTest.checkout().resolve("examples/uplink"));
    example = new UplinkLabActions(fabric.lab());
  }

  @AfterAll
  void down() {
    try (var lab = fabric) {
      assertThat(lab.clearTextPackets()).isZero();
    }
  }

  @Test
  void doctorRecommendsShapingAndAutoFindsTheRate() throws IOException, InterruptedException {
    example.configure("uplinks = [], selvedge.node.uplink-rate = off");
    assertThat(fabric.run("edge1", "ip", "link")).doesNotContain("ifb-selvedge");
    var _ = example.ping("cloud1-a", 10);
    assertThat(doctor()).doesNotContain("uplink-rate");
    var unshaped = example.upload("cloud1-a", UplinkLabActions.TCP, "cloud1-a", 60);
    assertThat(unshaped.pings().medianMillis()).isGreaterThan(SHORT_QUEUE_MILLIS);
    assertThat(doctor()).contains("edge1", "uplink-rate to auto");

    example.configure("uplink-rate = auto");
    var _ = example.ping("cloud1-a", 5);
    assertShaped("cloud1-a", UplinkLabActions.TCP);
    assertThat(doctor()).doesNotContain("uplink-rate");
  }

  @Test
  void shapesDirectAndRelayedPathsButNotTheLan() throws IOException {
    example.configure("uplinks = [{ device = eth0, rate = 9.5mbit }]");
    awaitPath("ipsec1");
    assertShaped("edge3-a", UplinkLabActions.FLOOD);
    assertThat(example.upload("edge2-a", "--bitrate 50M", "edge2-a", 3).rate()).isGreaterThan(20e6);

    fabric.lab().cut(NetworkPartition.of("edge1", "edge3"));
    try {
      awaitPath("ipsec2");
      assertShaped("edge3-a", UplinkLabActions.TCP);
    } finally {
      fabric.lab().healAll();
    }
  }

  @Test
  void restoresShapingAfterItsDeviceOrAnIkeDaemonIsLost() throws IOException {
    example.configure("uplinks = [], selvedge.node.uplink-rate = 9.5mbit");
    fabric.run("edge1", "ip", "link", "del", "ifb-selvedge");
    until("the queues are restored", this::isRedirected);
    var daemon = fabric.daemon("edge1", "charon");
    daemon.destroyForcibly();
    until("the daemon is replaced", () -> fabric.isReplaced(daemon, "edge1", "charon"));
    until("the new device has its filter", this::isRedirected);
    until(
        "the till reaches the cloud",
        () ->
            fabric
                    .lab()
                    .netns("till")
                    .run("ping", "-c1", "-W1", fabric.lab().podAddress("cloud1-a"))
                    .code()
                == 0);
    assertShaped("cloud1-a", UplinkLabActions.TCP);
  }

  private void assertShaped(String pod, String options) throws IOException {
    var upload = example.upload(pod, options, pod, 15);
    fabric.logMeasurement(pod + ": " + upload);
    assertThat(upload.pings().medianMillis()).isLessThan(SHORT_QUEUE_MILLIS);
    assertThat(upload.pings().loss()).isLessThan(0.05);
    assertThat(upload.rate()).isBetween(6e6, 9.5e6);
  }

  private boolean isRedirected() {
    return fabric
        .lab()
        .netns("edge1")
        .run("tc", "filter", "show", "dev", "ipsec0", "egress")
        .out()
        .contains("device ifb-selvedge");
  }

  private void awaitPath(String device) {
    until(
        "edge1 reaches edge3 through " + device,
        () ->
            fabric
                .run("edge1", "ip", "route", "get", fabric.lab().podAddress("edge3-a"))
                .contains(device));
  }

  private String doctor() throws IOException, InterruptedException {
    var doctor =
        ForkedSelvedge.start(directory.resolve("output"), "doctor", "--lab", fabric.lab().name());
    doctor.process().waitFor();
    return doctor.readOutput();
  }

  private static void until(String description, BooleanSupplier condition) {
    Await.require(Duration.ofMinutes(1), "timed out until " + description, condition);
  }
}
