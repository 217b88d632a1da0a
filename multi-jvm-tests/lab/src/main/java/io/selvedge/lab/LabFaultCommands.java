// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * The {@code selvedge lab} subcommands that restart pods and reboot hosts through {@link
 * LabFaultInjector}, and that disturb kubelets through {@link KubeletFaults}.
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
                    "to check whether a node has seen the change: selvedge service"
                            + " NAME --from NODE");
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
                                "unknown action '%s'; use block, unblock or wipe-volumes"
                                        .formatted(action));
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
                    "Simulate a power failure and reboot of an edge node. Only the data on"
                            + " its disk survives.",
            footer = "  selvedge lab reboot edge2 --new-addresses")
    static final class Reboot implements Callable<Integer> {
        @ParentCommand private LabCommand parent = new LabCommand();

        @Parameters(paramLabel = "NODE", description = "Name of the edge node.")
        private String node = "";

        @Option(
                names = "--new-addresses",
                description =
                        "Give the node's pods new IP addresses instead of their previous ones.")
        private boolean newAddresses;

        @Override
        public Integer call() {
            var faults = parent.lab().faultInjector();
            faults.powerOff(node);
            faults.powerOn(node, newAddresses);
            return parent.printSummary(
                    "rebooted %s; its pods are running".formatted(node),
                    "its tunnels become healthy within seconds; to check: selvedge"
                            + " lab status");
        }
    }
}
