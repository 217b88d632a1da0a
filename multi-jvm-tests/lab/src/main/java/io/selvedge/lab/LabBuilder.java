// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Builds a lab step by step: files, enrollment, network, clear-text counters, network cuts, nodes and pods. If a step throws, the caller must remove the partly built lab.
 */
final class LabBuilder {
    private final LabPaths paths;
    private final Manifests manifests;
    private final LabTopology topology;
    private final NodeConfig.Intent source;

    private final Progress progress;

    LabBuilder(LabPaths paths, Manifests manifests, NodeConfig.Intent source, Progress progress) {
        this.paths = paths;
        this.manifests = manifests;
        this.topology = manifests.topology();
        this.source = source;

        this.progress = progress;
    }

    /**
     * Reserves the lab's name by creating its directory, and records this process as the owner.
     * @throws LabException if a lab with this name already exists
     */
    static void claim(LabPaths paths) {
        try {
            Files.createDirectories(paths.root().getParent());
            Files.createDirectory(paths.root());
            Files.writeString(paths.owner(), Long.toString(ProcessHandle.current().pid()));
        } catch (FileAlreadyExistsException taken) {
            throw new LabException(
                    ("lab '%s' already exists; remove it with 'selvedge lab down" + " --lab %s', or choose another name with --lab").formatted(paths.lab(), paths.lab()),
                    taken);
        } catch (IOException denied) {
            throw new LabException(
                    "failed to create %s (%s); run the command as root".formatted(paths.root(), denied), denied);
        }
    }

    /**
     * Builds the lab up to and including starting the nodes. Does not create pods or wait for the nodes to become healthy.
     */
    Lab build(LabSession.Cuts wanted, Consumer<Lab> untouched) {
        var fabric = enrol();
        var cuts = new TreeSet<>(wanted.of(topology, fabric));
        progress.print(
                "enrolled %d nodes; %s runs the authority"
                        .formatted(fabric.members().size(), fabric.authority()));
        var lab = new Lab(paths, topology, fabric);
        new LabNetwork(paths, topology).up();
        progress.print("created the network: %d sites connected by a WAN router".formatted(topology.sites().size()));
        lab.counters().install();
        progress.print(
                ("installed %d counters for unencrypted pod traffic and verified" + " each with a test packet")
                        .formatted(lab.counters().read().size()));
        cuts.forEach(lab::cut);
        if (!cuts.isEmpty()) {
            progress.print("blocked these network paths: " + cuts);
        }
        if (source.isKubernetes()) {
            LabKubernetes.up(paths, fabric.authority(), source == NodeConfig.Intent.KUBELETS);
            progress.print(
                    "started a Kubernetes API server on %s and applied the manifests"
                            .formatted(fabric.authority()));
        }
        start(lab, untouched);
        progress.print("nodes started: " + topology.nodeNames());
        return lab;
    }

    private void start(Lab lab, Consumer<Lab> untouched) {
        try {
            new CloudOverlay(paths, topology, FolderEnroller.intent(paths)).lay();
            if (source == NodeConfig.Intent.KUBELETS) {
                new LabKubelets(paths, lab).up();
                progress.print("started the kubelets and loaded the container images");
            }
            untouched.accept(lab);
            if (source == NodeConfig.Intent.KUBELETS) {
                new ChartInstall(paths, lab).run(progress);
            } else if (source == NodeConfig.Intent.OPERATOR) {
                LabKubernetes.of(paths, lab.fabric()).operate(paths, lab);
                FakeKubelet.start(paths, lab);
            } else {
                topology.nodes().forEach(node -> lab.process(node.name()).start());
            }
        } catch (IOException failed) {
            throw new LabException("failed to start the nodes: " + failed.getMessage(), failed);
        }
    }

    private Fabric enrol() {
        try {
            Files.createDirectories(paths.intent());
        } catch (IOException full) {
            throw new LabException("failed to create a directory in " + paths.root() + ": " + full, full);
        }
        var labFile = manifests.labFile();
        Manifests.copy(labFile, paths.labDocument());
        manifests.copyInto(paths.intent(), List.of(labFile));
        var fabric = FolderEnroller.enrol(paths, topology);
        var placed = new TreeSet<>(topology.nodeNames());
        if (!placed.equals(fabric.members().keySet())) {
            throw new LabException(
                    ("the Lab document lists the nodes %s, but the manifests declare" + " %s; both must list the same nodes")
                            .formatted(placed, fabric.members().keySet()));
        }
        placed.forEach(node ->
                NodeConfig.write(
                        paths,
                        node,
                        node.equals(fabric.authority()) ? source : NodeConfig.Intent.NOWHERE));
        fabric.write(paths.fabric());
        return fabric;
    }

    /**
     * Creates the pods of each node as soon as the node has written its CNI conflist.
     */
    void pods(Lab lab, Duration patience) {
        if (source == NodeConfig.Intent.KUBELETS) {
            new LabKubelets(paths, lab).pods(patience.multipliedBy(2));
            new ChartInstall(paths, lab).learnAddresses();
            progress.print("started %d pods through the kubelets".formatted(topology.pods().size()));
            return;
        }
        var pods = new Pods(paths);
        var failures = new ConcurrentLinkedQueue<String>();
        try (var each = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var node : topology.nodes()) {
                each.execute(() -> {
                    try {
                        pods.makeOn(node.name(), topology, patience);
                    } catch (LabException failed) {
                        failures.add(String.valueOf(failed.getMessage()));
                    }
                });
            }
        }
        if (!failures.isEmpty()) {
            throw new LabException(String.join("\n", failures) + "\n" + logs(lab));
        }
        progress.print("created %d pods with the CNI plugins".formatted(topology.pods().size()));
        if (source == NodeConfig.Intent.OPERATOR) {
            LabKubernetes.of(paths, lab.fabric()).awaitOperator(patience);
            progress.print("the operator has deployed all nodes, and the agents have joined with" + " their service account tokens");
        }
    }

    /**
     * Returns the reason and the last log lines of each unhealthy node, for use in error messages.
     */
    static String logs(Lab lab) {
        var text = new StringBuilder();
        lab.notCarrying()
                .forEach((node, why) -> {
                    text.append("%n%s %s; last log lines:%n".formatted(node, why));
                    lab.process(node)
                            .logTail(12)
                            .forEach(line -> text.append("    ").append(line).append('\n'));
                });
        return text.toString();
    }
}
