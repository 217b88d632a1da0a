// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Restarts pods and power-cycles hosts in a lab without updating the API server or the manifests. This simulates a kubelet that acts on its own on a disconnected edge node.
 */
public final class PodFaults {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final LabPaths paths;
    private final Lab lab;
    private final Pods pods;

    PodFaults(LabPaths paths, Lab lab) {
        if (LabKubelets.areIn(paths)) {
            throw new LabException(
                    ExitCode.USAGE,
                    "the pods of this lab are managed by kubelets; to restart a" + " pod, run 'selvedge lab kubectl -- delete pod NAME'");
        }
        this.paths = paths;
        this.lab = lab;
        this.pods = new Pods(paths);
    }

    /**
     * Deletes and recreates a pod, and returns the lab with its updated topology.
     * @param node the node to start the pod on, or null for its current node
     * @param forget whether the pod gets a new IP address instead of its previous one
     */
    public Lab restart(String name, @Nullable String node, boolean forget) {
        var before =
                lab.topology().pods().stream()
                        .filter(pod -> pod.name().equals(name))
                        .findFirst()
                        .orElseThrow(() ->
                                new LabException(
                                        ExitCode.NOT_FOUND,
                                        "pod '%s' not found; available pods: %s"
                                                .formatted(name, lab.podAddresses().keySet())));
        var after =
                new LabTopology.Pod(name, node == null ? before.node() : lab.machine(node).name());
        pods.remove(before);
        if (forget) {
            pods.forget(after.node());
        }
        var topology = lab.topology();
        try {
            AtomicFile.write(
                    paths.labDocument(),
                    LabDocument.text(
                            paths.lab(),
                            new LabTopology(
                                    topology.sites(),
                                    topology.nodes(),
                                    topology.pods().stream()
                                            .map(pod -> pod.equals(before) ? after : pod)
                                            .toList())));
        } catch (IOException full) {
            throw new LabException("failed to write " + paths.labDocument(), full);
        }
        pods.add(after);
        return lab.anew();
    }

    /**
     * Simulates a power failure of an edge host, which loses its processes, its pods and all kernel networking state.
     */
    public void switchOff(String node) {
        var machine = lab.machine(node);
        if (!lab.fabric().member(node).isEdge()) {
            throw new LabException(
                    ExitCode.USAGE,
                    ("%s is not an edge node and cannot be rebooted; to kill its JVM" + " instead, run 'selvedge lab kill %1$s'").formatted(node));
        }
        lab.powerOff(machine);
    }

    /**
     * Boots a host in the least favorable order that its systemd units allow: first the boot-time firewall, then the pods, and the Selvedge node last.
     * @param forget whether the pods get new IP addresses instead of their previous ones
     */
    public void switchOn(String node, boolean forget) {
        switchOnPods(node, forget);
        lab.process(node).boot();
    }

    /**
     * Boots a host's firewall and pods like {@link #switchOn}, but does not start the Selvedge node.
     */
    public void switchOnPods(String node, boolean forget) {
        new LabNetwork(paths, lab.topology()).plug(lab.machine(node));
        paths.netns(node)
                .must(
                        "sh",
                        "-c",
                        "nft -f \"$0/boot.nft\" && rm -f \"$1\"/selvedge/[0-9a-f]*",
                        paths.data(node).toString(),
                        paths.addressLeases(node).toString());
        if (forget) {
            pods.forget(node);
        }
        pods.makeOn(node, lab.topology(), PATIENCE);
    }
}
