// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Makes the kubelet of a lab host fail in the ways that KubeEdge's EdgeCore does, or together with
 * its host.
 */
public final class KubeletFaults {
  private static final String TABLE = "inet lab-kubelet";
  private static final Duration RESTART_TIMEOUT = Duration.ofMinutes(1);

  /**
   * A script that empties the pods' volumes and replaces their directories. Running containers keep
   * the deleted directory, in which they cannot create files. The kubelet has no directory for a
   * hostPath volume.
   */
  private static final String WIPE =
      """
      for volume in /var/lib/kubelet/pods/*/volumes/*/*; do
        [ -d "$volume" ] || continue
        find "$volume" -mindepth 1 -delete
        mountpoint -q "$volume" || { rmdir "$volume" && mkdir -m 777 "$volume"; }
      done
      """;

  private final LabPaths paths;
  private final Lab lab;
  private final String node;

  KubeletFaults(LabPaths paths, Lab lab, String node) {
    this.paths = paths;
    this.lab = lab;
    this.node = lab.host(node).name();
  }

  /**
   * Drops the kubelet's packets to and from the API server, as if CloudCore had stopped. The
   * tunnels are not affected. Kubernetes marks the Node as Unknown after 50 seconds.
   */
  public void block() {
    var _ = LabKubernetes.of(paths, lab.fabric()); // fails if the lab has no API server
    paths
        .netns(node)
        .nft(
            """
            table %1$s {
              chain output { type filter hook output priority raw; ip daddr %2$s tcp dport %3$d drop; }
              chain input { type filter hook input priority raw; ip saddr %2$s tcp sport %3$d drop; }
            }
            """
                .formatted(
                    TABLE, lab.host(lab.fabric().authority()).address(), LabKubernetes.PORT));
  }

  /** Lets the kubelet reach the API server again. Does nothing if the kubelet is not blocked. */
  public void unblock() {
    paths.netns(node).nft("add table %1$s\ndelete table %1$s\n".formatted(TABLE));
  }

  /**
   * Empties all volumes except hostPath under the host's running containers, as each start of
   * EdgeCore does. Requires a lab with real kubelets.
   */
  public void wipeVolumes() {
    ProcessRunner.runOrThrow("nsenter", "--mount", "--target=" + pid(), "sh", "-ec", WIPE);
  }

  /**
   * Cuts the power of a real kubelet's host, which closes no connection. The host keeps {@code
   * /etc} and {@code /var/lib}, except for the state of containerd and the kubelet. The lab's pods
   * on that host lose their network namespaces permanently.
   */
  public void powerOff() {
    lab.powerOff(lab.host(node));
  }

  /** Boots the host after {@link #powerOff}, without waiting for its kubelet. */
  public void powerOn() throws IOException {
    new LabNetwork(paths, lab.topology()).attach(lab.host(node));
    new FakeCloudCni(paths, lab.topology(), OfflineLabEnroller.intent(paths)).install(node::equals);
    new LabKubelets(paths, lab).boot(node);
  }

  /** Restarts a real kubelet with flags that replace {@code --node-ip}, also after a reboot. */
  public void restartWith(String flags) throws IOException {
    var previous = pid();
    Files.writeString(paths.log(node).resolveSibling("kubelet-flags"), flags);
    ProcessRunner.runOrThrow("kill", previous);
    if (!Await.until(RESTART_TIMEOUT, () -> pids().anyMatch(pid -> !pid.equals(previous)))) {
      throw new LabException("the kubelet of %s did not restart with %s".formatted(node, flags));
    }
  }

  /** Runs a Bash script on the host of a real kubelet, and returns its output. */
  public String runOnHost(String script) {
    return ProcessRunner.runOrThrow(
        List.of("nsenter", "--mount", "--net", "--pid", "--target=" + pid(), "bash", "-c", script),
        "");
  }

  /** Returns the process id of the host's real kubelet. */
  public String pid() {
    return pids()
        .findFirst()
        .orElseThrow(() ->
            new LabException(
                ExitCode.USAGE,
                ("no real kubelet runs on %s; create the lab with 'selvedge lab up" + " --kubelet'")
                    .formatted(node)));
  }

  private Stream<String> pids() {
    return ProcessRunner.runOrThrow(
            List.of(
                "sh",
                "-c",
                "for pid in $(ip netns pids $0); do ! grep -qsx kubelet /proc/$pid/comm || echo"
                    + " $pid; done",
                paths.netns(node).name()),
            "")
        .lines();
  }
}
