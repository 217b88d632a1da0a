// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.cni;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.cni.CniContract;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.pods.HostBridgePortPodResolver;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.policy.PodBridgeAttachment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Attaches pods with the real CNI plugins, and identifies them as the node agent does. */
@Tag("kernel")
class PodBridgeAttachmentNetnsIT {
  private static final CniConflist NETWORK =
      CniContract.conflist(1400, "10.244.1.0/24", "fd44:0:0:1::/64");

  private final NetworkNamespace node = NetworkNamespace.create("attach");
  private final NetworkNamespace one = NetworkNamespace.create("attach");
  private final NetworkNamespace two = NetworkNamespace.create("attach");
  private final List<BridgePortPodResolver> sources = new ArrayList<>();
  @TempDir private Path directory;

  @AfterEach
  void deleteNamespaces() throws Exception {
    sources.forEach(BridgePortPodResolver::close);
    one.close();
    two.close();
    node.close();
  }

  @Test
  void pluginWaitsForAcknowledgementWhichSurvivesRestart() throws Exception {
    var chain = install(true);
    var source = source();
    source.setEnforcing(true);
    Callable<CniResult> add = () -> chain.add(sandbox("web", one));
    var result = new FutureTask<>(add);
    Thread.ofVirtual().start(result);

    await()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> !source.read(NETWORK, true, Set.of()).attachments().isEmpty());
    var pod = source.read(NETWORK, false, Set.of()).attachments().getFirst();
    await().during(Duration.ofMillis(100)).until(() -> !result.isDone());
    source.acknowledge(pod.hostInterface());

    assertThat(result.get(5, TimeUnit.SECONDS).addresses()).hasSize(2).isEqualTo(pod.addresses());
    assertThat(pod.id()).isEqualTo("default/web");
    assertThat(one.exec("ip link show eth0").replace(":", ""))
        .contains("link/ether " + pod.mac().hex() + " ");
    var restarted = source().read(NETWORK, true, Set.of());
    assertThat(restarted.attachments()).containsExactly(pod);
    assertThat(restarted.acknowledged()).containsExactly(pod.hostInterface());

    node.exec(
        "ip neigh replace 10.244.1.2 lladdr 02:00:00:00:00:01 nud stale dev " + NETWORK.bridge());
    source.announce(pod.hostInterface());
    await().until(() -> !node.exec("ip neigh show 10.244.1.2").contains("02:00:00:00:00:01"));

    chain.del(sandbox("web", one));
    assertThat(source.read(NETWORK, true, Set.of()))
        .isEqualTo(BridgePortPodResolver.BridgePorts.NONE);
    assertThat(attachmentFiles().toFile().list()).containsExactly("enforcing");
  }

  @Test
  void retainsOpenPortWhileItsBridgeIsDeleted() throws Exception {
    install(true).add(sandbox("web", one));
    var source = source();
    var pod = source.read(NETWORK, true, Set.of()).attachments().getFirst();
    source.acknowledge(pod.hostInterface());

    node.exec("ip link del " + NETWORK.bridge());

    for (var each : List.of(source, source())) {
      var ports = each.read(NETWORK, true, Set.of());
      assertThat(ports.attachments()).containsExactly(pod);
      assertThat(ports.acknowledged()).containsExactly(pod.hostInterface());
    }
  }

  @Test
  void ignoresFileFromPreviousBoot() throws IOException {
    install(true).add(sandbox("web", one));
    var file = attachmentFiles().resolve("id-web-eth0.pending");
    Files.writeString(file, "0" + Files.readString(file));

    assertThat(source().read(NETWORK, true, Set.of()).attachments()).isEmpty();
    assertThat(file).doesNotExist();
  }

  @Test
  void identifiesPodsWithoutPluginUnlessTheyClaimAddressOfAnotherPod() throws IOException {
    var chain = install(false);
    var first = chain.add(sandbox("web", one)).addresses();
    var second = chain.add(sandbox("db", two)).addresses();
    var source = source();
    var ports = source.read(NETWORK, true, Set.of()).unidentified();
    assertThat(ports).hasSize(2);

    two.exec("ip address add 10.244.1.2/24 dev eth0");
    assertThat(source.read(NETWORK, false, ports).attachments()).isEmpty();

    two.exec("ip address del 10.244.1.2/24 dev eth0");
    assertThat(source.read(NETWORK, false, ports).attachments())
        .extracting(PodBridgeAttachment::addresses)
        .containsExactlyInAnyOrder(first, second);
  }

  @Test
  void identifiesPodWhoseNamespaceIsMountedElsewhere() throws IOException {
    var addresses = install(false).add(sandbox("web", one)).addresses();
    var source = source();
    var ports = source.read(NETWORK, true, Set.of()).unidentified();

    // The open file preserves the namespace after its name is deleted.
    try (var _ = Files.newInputStream(one.path())) {
      one.close();
      assertThat(source.read(NETWORK, false, ports).attachments())
          .extracting(PodBridgeAttachment::addresses)
          .containsExactly(addresses);
    } finally {
      new CommandRunner(List.of()).run("", "ip", "netns", "add", one.name());
    }
  }

  @Test
  void doesNotReassignAddressThatWasJustReleased() throws IOException {
    var chain = install(true);
    var released = chain.add(sandbox("web", one)).addresses();
    chain.del(sandbox("web", one));
    Files.writeString(directory.resolve("ipam/selvedge/last_reserved_ip.0"), "10.244.1.1");

    List<IpAddress> next = chain.add(sandbox("db", two)).addresses();

    assertThat(next).hasSize(2).doesNotContainAnyElementsOf(released);
    assertThat(directory.resolve("ipam/selvedge/10.244.1.2")).doesNotExist();
  }

  @Test
  void continuesTheRoundRobinAfterAPodRegainsItsAddresses() throws IOException {
    var chain = install(true);
    var regained = chain.add(sandbox("web", one)).addresses();
    var released = chain.add(sandbox("db", two)).addresses();
    chain.del(sandbox("web", one));
    chain.del(sandbox("db", two));
    try (var history = Files.newDirectoryStream(directory.resolve("ipam/selvedge.released"))) {
      for (var file : history) {
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
      }
    }

    assertThat(chain.add(sandbox("web", one)).addresses()).isEqualTo(regained);
    assertThat(chain.add(sandbox("cache", two)).addresses())
        .hasSize(2)
        .doesNotContainAnyElementsOf(released);
  }

  private CniChain install(boolean scripts) throws IOException {
    var plugins = Files.createDirectory(directory.resolve("plugins"));
    for (var plugin : List.of("bridge", "host-local", "portmap", "bandwidth")) {
      Files.createSymbolicLink(plugins.resolve(plugin), CniChain.DEBIAN_PLUGIN_DIR.resolve(plugin));
    }
    var planned = new PlannedHostResource<>(NETWORK, new PlanEntryExplanation("test", List.of()));
    new CniDriver(directory, directory.resolve("ipam"), scripts ? plugins : null, null, () -> {})
        .apply(new HostResourceDiff<>(List.of(), List.of(planned)));
    return new CniChain(
        directory.resolve(CniDriver.FILE),
        plugins,
        directory.resolve("results"),
        node.commands().prefix());
  }

  /** Returns a source that cannot use the result cache. */
  private HostBridgePortPodResolver source() {
    var source =
        node.inside(() -> {
          try {
            return new HostBridgePortPodResolver(
                node.commands(), directory.resolve("ipam"), directory.resolve("none"), "probe");
          } catch (IOException failed) {
            throw new UncheckedIOException(failed);
          }
        });
    sources.add(source);
    return source;
  }

  private Path attachmentFiles() {
    return directory.resolve("ipam").resolve(BridgePortPodResolver.DIRECTORY);
  }

  private static CniChain.Sandbox sandbox(String pod, NetworkNamespace namespace) {
    return new CniChain.Sandbox(pod, "id-" + pod, namespace.path());
  }
}
