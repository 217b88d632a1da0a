// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.lab.ProcessRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Base class for tests that interfere with the hosts of the demo lab in the way that other software
 * on a host might. The tests run in the order of their names. Requires root.
 */
@TestMethodOrder(MethodOrderer.MethodName.class)
abstract class HostileHost extends SharedDemoLab {
  /**
   * The time allowed for recovery. The guarantee is 5 s on a dedicated host, but here many nodes
   * and tests share two cores.
   */
  static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(15);

  static final Duration TIMEOUT = Duration.ofSeconds(30);

  @BeforeEach
  void awaitStable() {
    fabric.awaitStable();
  }

  @AfterEach
  void assertNoNewCleartextPackets() {
    fabric.assertNoClearText();
  }

  /**
   * Waits for a fault, and returns all faults of the status that contained it. A second query could
   * find none, because a starting node on a busy host may not respond in time.
   */
  List<String> assertFaultReported(String node, String expected) {
    var seen = new ArrayList<String>();
    var _ =
        Await.until(
            TIMEOUT,
            () -> {
              seen.clear();
              faults(node).forEach(seen::add);
              return seen.stream().anyMatch(it -> it.contains(expected));
            });
    assertThat(seen)
        .as("a fault of %s that contains '%s'", node, expected)
        .anyMatch(it -> it.contains(expected));
    return seen;
  }

  void assertPingSucceeds(String from, String address) {
    assertThat(Await.until(TIMEOUT.multipliedBy(2), () -> pingSucceeds(from, address)))
        .as("%s answers %s", address, from)
        .isTrue();
  }

  boolean pingSucceeds(String from, String address) {
    return succeeds(from, "ping", "-c1", "-W1", address);
  }

  boolean succeeds(String from, String... command) {
    return ProcessRunner.run(fabric.lab().netns(from).command(List.of(command)), "").code() == 0;
  }

  Stream<String> faults(String node) {
    var status = fabric.lab().status(node);
    return status == null ? Stream.of() : status.faults().values().stream();
  }

  String fault(String node, String peer) {
    var status = fabric.lab().status(node);
    var tunnel = status == null ? null : status.tunnel(peer);
    return tunnel == null ? "no tunnel status yet" : tunnel.fault();
  }

  NodeStatusReply.Tunnel tunnel(String node, String peer) {
    return Objects.requireNonNull(fabric.status(node).tunnel(peer));
  }

  double secondsSince(long start) {
    return (System.nanoTime() - start) / 1e9;
  }

  String run(String command) {
    return run("edge1", command);
  }

  String run(String namespace, String command) {
    return fabric.run(namespace, command.split(" ", -1));
  }

  /**
   * A change that other software made to a host. Closing it reverts the change, so that a failed
   * test does not affect the next one.
   */
  @FunctionalInterface
  interface ForeignChange extends AutoCloseable {
    @Override
    void close();
  }

  ForeignChange applyForeignChange(String namespace, String command, String undo) {
    run(namespace, command);
    return () -> run(namespace, undo);
  }
}
