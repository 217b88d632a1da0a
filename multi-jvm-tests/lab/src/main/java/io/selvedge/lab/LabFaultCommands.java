// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.sim.link.LinkProfile;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * The {@code selvedge lab} subcommands that shape links, that restart pods and reboot hosts through
 * {@link LabFaultInjector}, and that disturb kubelets through {@link KubeletFaults}.
 */
final class LabFaultCommands {
  private LabFaultCommands() {}

  /** Implements {@code selvedge lab restart}, which recreates a lab pod. */
  @Command(
      name = "restart",
      description = "Restart a pod without updating the API server or the manifests.",
      footer = {
        "  selvedge lab restart edge2-a --new-address",
        "  selvedge lab restart edge2-a --on edge1"
      })
  static final class Restart implements Callable<Integer> {
    @ParentCommand private LabCommand parent = new LabCommand();

    @Parameters(paramLabel = "POD", description = "Name of the pod.")
    private String pod = "";

    @Option(
        names = "--on",
        paramLabel = "NODE",
        description = "Node to start the pod on (default: its current node).")
    private @Nullable String node;

    @Option(
        names = "--new-address",
        description = "Give the pod a new IP address instead of its previous one.")
    private boolean newAddress;

    @Override
    public Integer call() {
      var lab = parent.lab().faultInjector().restart(pod, node, newAddress);
      return parent.printSummary(
          "restarted pod %s with address %s".formatted(pod, lab.podAddress(pod)),
          "to check whether a node has seen the change: selvedge service" + " NAME --from NODE");
    }
  }

  /** Implements {@code selvedge lab shape}, which makes a link slow or lossy. */
  @Command(
      name = "shape",
      description = "Add delay, loss, a rate limit or stalls to the link of a site or node.",
      footer = {
        "  selvedge lab shape plant-a satellite",
        "  selvedge lab shape edge1 4g loss=10%% burst=4",
        "  selvedge lab shape plant-a none"
      })
  static final class Shape implements Callable<Integer> {
    @ParentCommand private LabCommand parent = new LabCommand();

    @Parameters(
        index = "0",
        paramLabel = "LINK",
        description =
            "SITE for the site's link to the WAN, NODE for the node's link to its LAN, or"
                + " NODE/DEVICE.")
    private String link = "";

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "PROFILE",
        description = {
          "One of 4g, poor-4g, satellite, congested, lossy and none, or settings, or both.",
          "The settings are delay, jitter, loss, burst, rate, queue, stall, reorder and duplicate."
        })
    private List<String> words = new ArrayList<>();

    @Override
    public Integer call() {
      LinkProfile profile;
      try {
        profile = LinkProfile.parse(String.join(" ", words));
      } catch (IllegalArgumentException invalid) {
        throw new LabException(ExitCode.USAGE, String.valueOf(invalid.getMessage()));
      }
      parent.lab().links().shape(link, profile);
      return profile.equals(LinkProfile.NONE)
          ? parent.printSummary("the link of %s is not shaped".formatted(link))
          : parent.printSummary(
              "shaped the link of %s in both directions: %s".formatted(link, profile),
              "to undo this: selvedge lab shape %s none".formatted(link));
    }
  }

  /** Implements {@code selvedge lab kubelet}, which imitates the faults of KubeEdge. */
  @Command(
      name = "kubelet",
      description =
          "Block a node's kubelet from the API server while its tunnels stay up, or"
              + " empty its pods' volumes as KubeEdge does.",
      footer = {
        "  selvedge lab kubelet block edge1",
        "  selvedge lab kubelet unblock edge1",
        "  selvedge lab kubelet wipe-volumes edge1"
      })
  static final class Kubelet implements Callable<Integer> {
    @ParentCommand private LabCommand parent = new LabCommand();

    @Parameters(
        index = "0",
        paramLabel = "ACTION",
        description = "One of block, unblock and wipe-volumes.")
    private String action = "";

    @Parameters(index = "1", paramLabel = "NODE", description = "Name of the node.")
    private String node = "";

    @Override
    public Integer call() {
      var kubelet = parent.lab().kubelet(node);
      switch (action) {
        case "block" -> kubelet.block();
        case "unblock" -> kubelet.unblock();
        case "wipe-volumes" -> kubelet.wipeVolumes();
        default ->
            throw new LabException(
                ExitCode.USAGE,
                "unknown action '%s'; use block, unblock or wipe-volumes".formatted(action));
      }
      return parent.printSummary(
          "applied '%s' to the kubelet of %s".formatted(action, node),
          "to see the effect: selvedge lab kubectl -- get nodes,pods -A");
    }
  }

  /** Implements {@code selvedge lab reboot}, which power-cycles an edge host of the lab. */
  @Command(
      name = "reboot",
      description =
          "Cut the power of an edge node or booted host, and boot it again. Only the data on its"
              + " disk survives.",
      footer = "  selvedge lab reboot edge2 --new-addresses")
  static final class Reboot implements Callable<Integer> {
    @ParentCommand private LabCommand parent = new LabCommand();

    @Parameters(paramLabel = "NODE", description = "Name of the node.")
    private String node = "";

    @Option(
        names = "--new-addresses",
        description = "Give the node's pods new IP addresses instead of their previous ones.")
    private boolean newAddresses;

    @Override
    public Integer call() {
      var faults = parent.lab().faultInjector();
      faults.powerOff(node);
      faults.powerOn(node, newAddresses);
      return parent.printSummary(
          "rebooted %s; its pods are running".formatted(node),
          "its tunnels become healthy within seconds; to check: selvedge" + " lab status");
    }
  }
}
