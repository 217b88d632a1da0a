// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Restarts pods and power-cycles hosts in a lab without updating the API server or the manifests.
 * This simulates a kubelet that acts on its own on a disconnected edge node.
 */
public final class LabFaultInjector {
  private static final Duration CONFLIST_TIMEOUT = Duration.ofMinutes(1);

  private final LabPaths paths;
  private final Lab lab;
  private final LabPods pods;

  LabFaultInjector(LabPaths paths, Lab lab) {
    if (LabKubelets.isEnabled(paths)) {
      throw new LabException(
          ExitCode.USAGE,
          "the pods of this lab are managed by kubelets; to restart a"
              + " pod, run 'selvedge lab kubectl -- delete pod NAME'");
    }
    this.paths = paths;
    this.lab = lab;
    this.pods = lab.pods();
  }

  /**
   * Deletes and recreates a pod, and returns the lab with its updated topology.
   *
   * @param node the node to start the pod on, or null for its current node
   * @param newAddress whether the pod gets a new IP address instead of its previous one
   */
  public Lab restart(String name, @Nullable String node, boolean newAddress) {
    return restart(name, node, newAddress, () -> {});
  }

  /** Restarts a pod, and runs {@code beforeCreation} between its deletion and its creation. */
  public Lab restart(
      String name, @Nullable String node, boolean newAddress, Runnable beforeCreation) {
    var before = lab.topology().pod(name);
    var after = node == null ? before : before.withNode(lab.host(node).name());
    pods.remove(before);
    if (newAddress) {
      pods.clearPreviousAddresses(after);
    }
    lab.save(lab.topology().withPod(after));
    beforeCreation.run();
    pods.add(after);
    return lab.reload();
  }

  /**
   * Detaches a pod from the network and attaches it again, and returns its addresses. The node sees
   * a new sandbox, but the pod's processes continue to run, so they can send from the first
   * instant. Different pods may be reattached concurrently.
   *
   * @param beforeAttachment runs while the pod is detached
   */
  public List<IpAddress> reattach(String name, boolean newAddress, Runnable beforeAttachment) {
    var pod = lab.topology().pod(name);
    pods.detach(pod);
    if (newAddress) {
      pods.clearPreviousAddresses(pod);
    }
    beforeAttachment.run();
    return pods.attach(pod);
  }

  /**
   * Simulates a power failure of an edge host, which loses its processes, its pods and all kernel
   * networking state.
   */
  public void powerOff(String node) {
    var host = lab.host(node);
    if (!lab.fabric().member(node).isEdge() && !host.isBooted()) {
      throw new LabException(
          ExitCode.USAGE,
          ("%s is not an edge node and cannot be rebooted; to kill its JVM"
                  + " instead, run 'selvedge lab kill %1$s'")
              .formatted(node));
    }
    lab.powerOff(host);
  }

  /**
   * Boots a lab host: first the boot-time firewall, then the pods, and the node agent last. This is
   * the worst-case order that the systemd units allow, because the pods run before the agent has
   * configured the network. On a {@link BootedHost}, systemd decides, and the pods start last.
   *
   * @param newAddresses whether the pods get new IP addresses instead of their previous ones
   */
  public void powerOn(String node, boolean newAddresses) {
    if (lab.host(node).isBooted()) {
      connect(node);
      lab.bootedHost(node).powerOn();
      createPods(node, newAddresses);
    } else {
      powerOnWithoutNode(node, newAddresses);
      lab.process(node).boot();
    }
  }

  /**
   * Boots a host's firewall and pods like {@link #powerOn}, but does not start the Selvedge node.
   */
  public void powerOnWithoutNode(String node, boolean newAddresses) {
    connect(node);
    paths
        .netns(node)
        .runOrThrow(
            "sh",
            "-c",
            "nft -f \"$0/boot.nft\" && { [ ! -e \"$0/boot.nft.policy\" ]"
                + " || nft -f \"$0/boot.nft.policy\"; }"
                + " && rm -f \"$1\"/selvedge/[0-9a-f]*",
            paths.data(node).toString(),
            paths.addressLeases(node).toString());
    createPods(node, newAddresses);
  }

  /**
   * Boots a host that is powered off with an empty disk, and joins it with an invitation from the
   * given authority node. Revokes the host's previous keys.
   */
  public void reinstall(String node, String authority) {
    Lab.delete(paths.node(node));
    connect(node);
    var revoke = List.of("revoke", node, "--yes", "--config", paths.config(authority).toString());
    ProcessRunner.runOrThrow(LabHostJoiner.selvedge(paths.netns(authority), revoke), "");
    new LabHostJoiner(paths, authority, node).join();
    LabNodeConfigWriter.write(paths, node, LabNodeConfigWriter.IntentMode.NONE);
    lab.process(node).start();
    createPods(node, false);
  }

  /** Cuts the power of a booted host and boots it again, but does not create its pods. */
  public void powerCycleWithoutPods(String node) {
    powerOff(node);
    connect(node);
    lab.bootedHost(node).powerOn();
  }

  private void connect(String node) {
    new LabNetwork(paths, lab.topology()).attach(lab.host(node));
    lab.links().restore(node);
  }

  private void createPods(String node, boolean newAddresses) {
    if (newAddresses) {
      lab.topology().podsOf(node).forEach(pods::clearPreviousAddresses);
    }
    pods.createOn(node, CONFLIST_TIMEOUT);
  }
}
