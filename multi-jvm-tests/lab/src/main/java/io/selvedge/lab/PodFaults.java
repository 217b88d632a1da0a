// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What happens to pods and machines of a lab without a word to any API: as a kubelet on an edge
 * does it alone.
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
                    "kubelets run the pods of this lab: 'selvedge lab kubectl -- delete pod NAME'");
        }
        this.paths = paths;
        this.lab = lab;
        this.pods = new Pods(paths);
    }

    /**
     * Ends a pod and starts it anew; gives the lab as it is then.
     *
     * @param node null for the one that it is on
     * @param forget whether it gets another address there
     */
    public Lab restart(String name, @Nullable String node, boolean forget) {
        var before =
                lab.topology().pods().stream()
                        .filter(pod -> pod.name().equals(name))
                        .findFirst()
                        .orElseThrow(() ->
                                new LabException(
                                        ExitCode.NOT_FOUND,
                                        "no pod is '%s'; there are %s"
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
            throw new LabException("cannot write " + paths.labDocument(), full);
        }
        pods.add(after);
        return lab.anew();
    }

    /** Cuts an edge's power: its processes end, and its pods, and all that its kernel held. */
    public void switchOff(String node) {
        var machine = lab.machine(node);
        if (!lab.fabric().member(node).isEdge()) {
            throw new LabException(
                    ExitCode.USAGE,
                    "%s is no edge; 'selvedge lab kill %1$s' ends its JVM".formatted(node));
        }
        lab.powerOff(machine);
    }

    /**
     * Boots it in the worst order that its units allow: the filter, its pods, and the node last.
     *
     * @param forget whether they get other addresses
     */
    public void switchOn(String node, boolean forget) {
        switchOnPods(node, forget);
        lab.process(node).boot();
    }

    /** The same, but for the node. */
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
