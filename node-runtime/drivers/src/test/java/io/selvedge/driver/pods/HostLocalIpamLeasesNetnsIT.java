// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import static io.selvedge.driver.pods.HostLocalIpamLeases.GRACE_MILLIS;
import static io.selvedge.driver.testing.FakeGrpcServer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.testing.FakeGrpcServer;
import io.selvedge.driver.testing.NetworkNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which leases are released, with a fake runtime and a real bridge. */
@Tag("kernel")
class HostLocalIpamLeasesNetnsIT {
  private final NetworkNamespace node = NetworkNamespace.create("leases");
  private final NetworkNamespace pod = NetworkNamespace.create("leases");
  private final FakeGrpcServer runtime = new FakeGrpcServer();
  @TempDir private Path directory = Path.of("");
  private HostLocalIpamLeases leases;

  @BeforeEach
  void setUp() throws IOException {
    runtime.listen(directory.resolve("cri"));
    runtime.responses().put("ListPodSandbox", message(1, message(1, "known")));
    Files.createFile(directory.resolve("lock"));
    lease("10.244.1.2", "known");
    lease("10.244.1.3", "leaked");
    leases =
        new HostLocalIpamLeases(
            directory,
            List.of(directory.resolve("absent"), directory.resolve("cri")),
            directory.resolve("results"));
  }

  @AfterEach
  void tearDown() throws IOException {
    runtime.close();
    node.close();
    pod.close();
  }

  @Test
  void releasesOnlyLeasesWithoutSandboxAndBridgePort() throws IOException {
    NetworkNamespace.wire(node, "veth4", pod, "eth0");
    node.ip("link add cni0 up type bridge", "link set veth4 master cni0");
    pod.exec("ip address add 10.244.1.4/24 dev eth0");
    lease("10.244.1.4", "attached");
    lease("fd44::3", "leaked");

    assertThat(collect(0)).hasSize(4);
    assertThat(collect(GRACE_MILLIS - 1)).hasSize(4);
    assertThat(leases.hasOrphans()).isTrue();
    assertThat(collect(GRACE_MILLIS)).containsExactly("attached", "known");
    assertThat(leases.hasOrphans()).isFalse();
  }

  @Test
  void newOwnerOfAddressGetsItsOwnGracePeriod() throws IOException {
    collect(0);
    lease("10.244.1.3", "starting");
    assertThat(collect(GRACE_MILLIS)).contains("starting");
  }

  @Test
  void releasesNothingWhileRuntimeIsUnavailable() throws IOException {
    var sandboxes = Objects.requireNonNull(runtime.responses().remove("ListPodSandbox"));
    collect(0);
    assertThat(collect(GRACE_MILLIS)).as("it has never responded").hasSize(2);
    runtime.responses().put("ListPodSandbox", sandboxes);
    assertThat(collect(2 * GRACE_MILLIS)).hasSize(2);
    runtime.responses().clear();
    assertThat(collect(3 * GRACE_MILLIS)).as("it has stopped").hasSize(2);
  }

  @Test
  void waitsForLockOfHostLocal() throws Exception {
    collect(0);
    var holder = new ProcessBuilder("flock", directory + "/lock", "-c", "echo; cat").start();
    try (var _ = holder.getOutputStream()) {
      assertThat(holder.getInputStream().read()).isEqualTo('\n');
      assertThat(collect(GRACE_MILLIS)).contains("leaked");
    }
    holder.waitFor();
    assertThat(collect(GRACE_MILLIS)).containsExactly("known");
  }

  private void lease(String address, String sandbox) throws IOException {
    Files.writeString(directory.resolve(address), sandbox + "\r\neth0");
  }

  /** Returns the sandboxes of the remaining leases. */
  private List<String> collect(long now) throws IOException {
    var remaining = node.commands().call(() -> leases.collect("cni0", now));
    assertThat(remaining).isEqualTo(HostLocalIpamLeases.read(directory));
    return remaining.stream().map(HostLocalIpamLeases.Lease::sandbox).sorted().toList();
  }
}
