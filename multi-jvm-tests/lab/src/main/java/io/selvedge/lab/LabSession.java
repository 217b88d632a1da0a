// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * From nothing to a lab with pods, and back when that fails or Ctrl-C comes. The caller holds an
 * {@link Interruptible} around it.
 */
public final class LabSession {
    /** The name of a lab that was given none. */
    public static final String DEFAULT = "lab";

    private final LabPaths paths;

    private final Progress progress;
    private Duration started = Duration.ZERO;
    private Consumer<Lab> untouched = _ -> {};
    private NodeConfig.Intent source = NodeConfig.Intent.FOLDER;

    /** A session with the parts that production nodes need. */
    public static LabSession of(String lab, Progress progress) {
        return new LabSession(new LabPaths(lab), progress);
    }

    LabSession(LabPaths paths, Progress progress) {
        this.paths = paths;

        this.progress = progress;
    }

    /** Has {@link #up} give the manifests to an API server, which the authority then asks. */
    public LabSession withKubernetes() {
        source = NodeConfig.Intent.KUBERNETES;
        return this;
    }

    /** Also has the operator place the nodes, as pods. */
    public LabSession withOperator() {
        source = NodeConfig.Intent.OPERATOR;
        return this;
    }

    /** Also has real kubelets run the nodes and their pods; waits while one is built. */
    public LabSession withKubelets() {
        LabKubernetes.programs("kubelet", "helm3", "helm4");
        source = NodeConfig.Intent.KUBELETS;
        return this;
    }

    /** Has {@link #up} show its machines once they stand, and before Selvedge has touched any. */
    public LabSession showingUntouched(Consumer<Lab> look) {
        untouched = look;
        return this;
    }

    public boolean hasKubernetes() {
        return source.isKubernetes();
    }

    public Lab up(Path manifests, Cuts cuts, Duration patience) {
        var read = Manifests.read(manifests);
        read.topology();
        LabBuilder.claim(paths);
        boolean done = false;
        try {
            var builder = new LabBuilder(paths, read, source, progress);
            var lab = builder.build(cuts, untouched);
            started = progress.elapsed();
            builder.pods(lab, patience);
            done = true;
            return lab;
        } finally {
            if (!done) {
                down();
            }
        }
    }

    /** The lab, when it is up already. */
    public Lab open() {
        return Lab.open(paths);
    }

    /** Which cables are pulled before the first node starts. */
    @FunctionalInterface
    public interface Cuts {
        Collection<Cut> of(LabTopology topology, Fabric fabric);
    }

    /** Removes the lab even when an interrupt is pending; that is then still pending. */
    public void down() {
        Interruptible.tidy(() -> Lab.down(paths));
    }

    /** Whether a lab is built. */
    public static boolean isUp(String lab) {
        return Files.exists(new LabPaths(lab).fabric());
    }

    /** The socket of the node that publishes in a lab. */
    public static Path authoritySocket(String lab) {
        var paths = new LabPaths(lab);
        return paths.socket(
                Fabric.authorityIn(paths.fabric()).orElseGet(() -> Lab.fabric(paths).authority()));
    }

    /** The socket of any node; empty where the lab has none of this name. */
    public static Optional<Path> socket(String lab, String node) {
        var paths = new LabPaths(lab);
        return isUp(lab) && Lab.fabric(paths).members().containsKey(node)
                ? Optional.of(paths.socket(node))
                : Optional.empty();
    }

    /** The settings of the node that publishes. */
    public static Path authorityConfig(String lab) {
        var paths = new LabPaths(lab);
        return paths.config(Lab.fabric(paths).authority());
    }

    /** The name of that node, when this process is not in its network. */
    public static Optional<String> authorityElsewhere(String lab) {
        var paths = new LabPaths(lab);
        return Optional.of(Lab.fabric(paths).authority())
                .filter(node -> !paths.netns(node).isOurs());
    }

    /** The lab is whole: nobody is at work on it any more. */
    public void release() {
        try {
            Files.deleteIfExists(paths.owner());
        } catch (IOException gone) {
            throw new LabException("cannot remove " + paths.owner() + ": " + gone, gone);
        }
    }

    /** Whether there is something of this name, whole or half. */
    public boolean exists() {
        return Files.exists(paths.root()) || !Netns.startingWith(paths.namespacePrefix()).isEmpty();
    }

    public boolean isOwned() {
        return isOwned(paths);
    }

    /** Since the nodes of {@link #up} were started. */
    public Duration sinceStart() {
        return progress.elapsed().minus(started);
    }

    /** Whether a process that still lives is building this lab or running a demo on it. */
    static boolean isOwned(LabPaths paths) {
        try {
            long pid = Long.parseLong(Files.readString(paths.owner()).strip());
            return pid != ProcessHandle.current().pid()
                    && ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent();
        } catch (IOException | NumberFormatException none) {
            return false;
        }
    }
}
