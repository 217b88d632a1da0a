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
 * Builds a lab, step by step: files, enrolment, network, counters, cuts, nodes, pods. Whoever calls
 * it takes the lab down again when it throws.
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

    /** Takes the lab's name, or says who has it. */
    static void claim(LabPaths paths) {
        try {
            Files.createDirectories(paths.root().getParent());
            Files.createDirectory(paths.root());
            Files.writeString(paths.owner(), Long.toString(ProcessHandle.current().pid()));
        } catch (FileAlreadyExistsException taken) {
            throw new LabException(
                    "lab '%s' is up, or was left over; end it with 'selvedge lab down --lab %s'"
                                    .formatted(paths.lab(), paths.lab())
                            + ", or choose another name with --lab",
                    taken);
        } catch (IOException denied) {
            throw new LabException(
                    "cannot make %s (%s); run as root".formatted(paths.root(), denied), denied);
        }
    }

    /** Everything up to running nodes with pods; they need not carry yet. */
    Lab build(LabSession.Cuts wanted, Consumer<Lab> untouched) {
        var fabric = enrol();
        var cuts = new TreeSet<>(wanted.of(topology, fabric));
        progress.print(
                "enrolled %d nodes; %s publishes the manifests"
                        .formatted(fabric.members().size(), fabric.authority()));
        var lab = new Lab(paths, topology, fabric);
        new LabNetwork(paths, topology).up();
        progress.print("network: %d sites around a WAN router".formatted(topology.sites().size()));
        lab.counters().install();
        progress.print(
                "clear-text counters: %d stand, each has counted a canary"
                        .formatted(lab.counters().read().size()));
        cuts.forEach(lab::cut);
        if (!cuts.isEmpty()) {
            progress.print("cut: " + cuts);
        }
        if (source.isKubernetes()) {
            LabKubernetes.up(paths, fabric.authority(), source == NodeConfig.Intent.KUBELETS);
            progress.print(
                    "Kubernetes: an API server in %s has the manifests"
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
                progress.print("kubelets run, and have the images");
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
            throw new LabException("cannot start the nodes: " + failed.getMessage(), failed);
        }
    }

    private Fabric enrol() {
        try {
            Files.createDirectories(paths.intent());
        } catch (IOException full) {
            throw new LabException("cannot write below " + paths.root() + ": " + full, full);
        }
        var labFile = manifests.labFile();
        Manifests.copy(labFile, paths.labDocument());
        manifests.copyInto(paths.intent(), List.of(labFile));
        var fabric = FolderEnroller.enrol(paths, topology);
        var placed = new TreeSet<>(topology.nodeNames());
        if (!placed.equals(fabric.members().keySet())) {
            throw new LabException(
                    "the Lab document places nodes %s, the manifests declare %s; make them agree"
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

    /** Makes each node's pods as soon as the node has written its conflist. */
    void pods(Lab lab, Duration patience) {
        if (source == NodeConfig.Intent.KUBELETS) {
            new LabKubelets(paths, lab).pods(patience.multipliedBy(2));
            new ChartInstall(paths, lab).learnAddresses();
            progress.print("pods: %d, by kubelets".formatted(topology.pods().size()));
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
        progress.print("pods: %d, by CNI".formatted(topology.pods().size()));
        if (source == NodeConfig.Intent.OPERATOR) {
            LabKubernetes.of(paths, lab.fabric()).awaitOperator(patience);
            progress.print("the operator has placed all nodes; agents have joined by their tokens");
        }
    }

    /** The last lines of each node whose pods do not reach all. */
    static String logs(Lab lab) {
        var text = new StringBuilder();
        lab.notCarrying()
                .forEach((node, why) -> {
                    text.append("%n%s %s; its last lines:%n".formatted(node, why));
                    lab.process(node)
                            .logTail(12)
                            .forEach(line -> text.append("    ").append(line).append('\n'));
                });
        return text.toString();
    }
}
