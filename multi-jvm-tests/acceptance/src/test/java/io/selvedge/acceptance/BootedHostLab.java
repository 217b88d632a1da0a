// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.BootedHost;
import io.selvedge.lab.Lab;
import io.selvedge.lab.NodeStatusReply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** The lab of {@code examples/hosts}, in which edge1 is a booted host. */
record BootedHostLab(LabUnderTest fabric) implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /**
   * Starts the lab.
   *
   * @param host the fields of edge1 that describe its host, such as {@code host: qemu}
   */
  static BootedHostLab up(String name, Path directory, String host, Consumer<Lab> beforeInstall)
      throws IOException {
    try (var files = Files.newDirectoryStream(LabUnderTest.checkout().resolve("examples/hosts"))) {
      for (var file : files) {
        var text = Files.readString(file).replace("host: container", host);
        Files.writeString(directory.resolve(file.getFileName()), text);
      }
    }
    return new BootedHostLab(LabUnderTest.up(name, directory, beforeInstall));
  }

  BootedHost host() {
    return fabric.lab().bootedHost("edge1");
  }

  NodeStatusReply status() {
    return fabric.status("edge1");
  }

  /** Waits until all nodes are healthy, and the pods of the edges talk on a direct tunnel. */
  void awaitDirectTunnel() {
    assertThat(
            Await.until(
                TIMEOUT,
                () ->
                    fabric.lab().unhealthyNodes().isEmpty()
                        && fabric.path("edge1", "edge2").equals("direct")
                        && fabric.path("edge2", "edge1").equals("direct")))
        .as(fabric::diagnostics)
        .isTrue();
    try (var out = fabric.ping("edge1", "edge2");
        var back = fabric.ping("edge2", "edge1")) {
      LabUnderTest.awaitAnswered(List.of(out, back), TIMEOUT);
    }
  }

  /** Cuts the power of edge1, and boots it with its pod. */
  void powerCycle() {
    fabric.lab().faultInjector().powerOff("edge1");
    fabric.lab().faultInjector().powerOn("edge1", false);
  }

  @Override
  public void close() {
    fabric.close();
  }
}
