// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.testkit.SharedFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The lab of {@code examples/multi-cluster}, which several test classes share. Not thread-safe.
 *
 * <p>The two clusters with an edge get the same fabric CIDR. STUN is blocked until {@link
 * #allowStun} is called, because an edge never forgets its NAT mapping. Until then, the connectors
 * relay between the two edges.
 */
final class ExampleClusters implements AutoCloseable {
  static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(150);
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> WITH_EDGE = List.of("beijing", "shanghai");
  private static final LabLifecycleManager SESSION = LabLifecycleManager.of("mc", PROGRESS);

  private final MultiClusterLab lab;
  private boolean joined;

  private ExampleClusters(MultiClusterLab lab) {
    this.lab = lab;
  }

  /** Returns the extension for a class with {@code @SharesFixture("example-clusters")}. */
  static SharedFixture<ExampleClusters> shared() {
    return new SharedFixture<>(ExampleClusters.class, ExampleClusters::start);
  }

  private static ExampleClusters start() throws IOException {
    SESSION.down();
    var manifests = Files.createTempDirectory("selvedge-clusters");
    try {
      copyExample(manifests);
      var lab = SESSION.upClusters(manifests, START_TIMEOUT);
      lab.awaitHealthy(START_TIMEOUT);
      var clusters = new ExampleClusters(lab);
      clusters.runNftOnConnectors(
          "table ip nostun { chain input { type filter hook input priority 0;"
              + " udp dport 3478 drop; }; }\n");
      return clusters;
    } catch (RuntimeException failed) {
      SESSION.down();
      throw failed;
    } finally {
      Lab.delete(manifests);
    }
  }

  private static void copyExample(Path to) throws IOException {
    var example = LabUnderTest.checkout().resolve("examples/multi-cluster");
    ProcessRunner.runOrThrow(List.of("cp", "-rT", example.toString(), to.toString()), "");
    for (var cluster : WITH_EDGE) {
      var fabric = to.resolve(cluster).resolve("fabric.yaml");
      Files.writeString(
          fabric,
          Files.readString(fabric).replace("\nspec:\n", "\nspec:\n  fabricCIDR: 100.71.0.0/16\n"));
    }
  }

  MultiClusterLab lab() {
    return lab;
  }

  boolean isJoined() {
    return joined;
  }

  /** Joins the members unless they have joined, and waits for the shared Communities. */
  void connect() {
    if (!joined) {
      lab.members().forEach(member -> PROGRESS.print(lab.join(member, JOIN_TIMEOUT)));
      joined = true;
    }
    lab.awaitConnected(JOIN_TIMEOUT);
  }

  void allowStun() {
    runNftOnConnectors("table ip nostun\ndelete table ip nostun\n");
  }

  private void runNftOnConnectors(String script) {
    WITH_EDGE.forEach(cluster -> lab.cluster(cluster).netns("cloud1").nft(script));
  }

  @Override
  public void close() {
    SESSION.down();
  }
}
