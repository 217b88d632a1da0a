// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.apply.ManifestLocation;
import io.selvedge.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A lab that stands: its nodes and pods to look at, its cables to pull, its JVMs to kill. All state
 * is in files and in the kernel, so that any process may open it. Not thread-safe.
 */
public final class Lab {
    private static final Duration BUSY = Duration.ofSeconds(20);

    private final LabPaths paths;
    private final LabTopology topology;
    private final Fabric fabric;

    Lab(LabPaths paths, LabTopology topology, Fabric fabric) {
        this.paths = paths;
        this.topology = topology;
        this.fabric = fabric;
    }

    static Lab open(LabPaths paths) {
        var fabric = fabric(paths);
        return new Lab(paths, Manifests.read(paths.labDocument()).topology(), fabric);
    }

    /** That of a lab that is up; of no other, and says which are. */
    static Fabric fabric(LabPaths paths) {
        if (!Files.exists(paths.fabric())) {
            var others = paths.others();
            throw new LabException(
                    ExitCode.NOT_FOUND,
                    "no lab '%s' is up; %s"
                            .formatted(
                                    paths.lab(),
                                    others.isEmpty()
                                            ? "start one with 'selvedge lab up -f examples/demo'"
                                            : "--lab names one that is: "
                                                    + String.join(", ", others)));
        }
        return Fabric.read(paths.fabric());
    }

    public String name() {
        return paths.lab();
    }

    /** As it is now: machines may have come and gone. */
    public Lab anew() {
        return open(paths);
    }

    public LabStatus snapshot() {
        return LabStatus.of(this);
    }

    /** Where its files are, until it is taken down. */
    public Path files() {
        return paths.root();
    }

    public LabTopology topology() {
        return topology;
    }

    public Fabric fabric() {
        return fabric;
    }

    /** The address of this number in its first service CIDR; null where it has none. */
    public @Nullable String serviceAddress(int number) {
        return FolderEnroller.intent(paths).fabric().serviceCidrs().stream()
                .findFirst()
                .map(range -> range.address(number).toString())
                .orElse(null);
    }

    /** The folder of manifests that the authority watches. */
    public Path intentFolder() {
        return paths.intent();
    }

    public ClearTextCounters counters() {
        return new ClearTextCounters(paths, topology, fabric.guarded());
    }

    /** The namespace of a node, a pod, {@code wan} or {@code box-SITE}. */
    public Netns netns(String name) {
        boolean known =
                topology.hasNode(name)
                        || topology.hasPod(name)
                        || name.equals(LabTopology.WAN)
                        || topology.sites().stream().anyMatch(site -> site.box().equals(name));
        if (!known) {
            throw new LabException(
                    ExitCode.NOT_FOUND,
                    "nothing here is called '%s'; there are nodes %s, pods %s, wan and %s"
                            .formatted(
                                    name,
                                    topology.nodeNames(),
                                    topology.pods().stream().map(LabTopology.Pod::name).toList(),
                                    topology.sites().stream().map(LabTopology.Site::box).toList()));
        }
        return paths.netns(name);
    }

    /** Unplugs a node, kills its processes and deletes its namespaces and those of its pods. */
    void powerOff(LabTopology.Node node) {
        var name = node.name();
        var namespaces = new ArrayList<>(List.of(paths.netns(name), paths.netns(name + "-probe")));
        topology.podsOf(name).forEach(pod -> namespaces.add(paths.netns(pod.name())));
        new LabNetwork(paths, topology).unplug(node);
        LabNetwork.end(namespaces);
    }

    public String podAddress(String pod) {
        var address = new Pods(paths).address(pod);
        if (address.isEmpty()) {
            throw new LabException(
                    "pod %s has no address; look at %s".formatted(pod, paths.log(podNode(pod))));
        }
        return address;
    }

    /** By the pods' names; empty for one that has none. */
    SortedMap<String, String> podAddresses() {
        var pods = new Pods(paths);
        var addresses = new TreeMap<String, String>();
        topology.pods().forEach(pod -> addresses.put(pod.name(), pods.address(pod.name())));
        return addresses;
    }

    private String podNode(String pod) {
        return topology.pods().stream()
                .filter(one -> one.name().equals(pod))
                .map(LabTopology.Pod::node)
                .findFirst()
                .orElseThrow();
    }

    /** For what happens to its pods and machines. */
    public PodFaults mishaps() {
        return new PodFaults(paths, this);
    }

    /** Each node's status, or null for those that do not answer. */
    public Map<String, @Nullable NodeAnswer> statuses() {
        var all = new LinkedHashMap<String, @Nullable NodeAnswer>();
        for (var node : topology.nodes()) {
            all.put(node.name(), status(node.name()));
        }
        return all;
    }

    public @Nullable NodeAnswer status(String node) {
        try {
            return new NodeControl(paths.socket(node)).status();
        } catch (IOException down) {
            return null;
        }
    }

    /** Waits for a node that starts, or is busy; says its last lines when it does not answer. */
    NodeAnswer awaitAnswer(String node, Duration patience) {
        var answer = new AtomicReference<@Nullable NodeAnswer>();
        Await.until(patience, () -> answer.updateAndGet(_ -> status(node)) != null);
        var status = answer.get();
        if (status == null) {
            throw new LabException(
                    "%s does not answer after %d s; its last lines:%n%s"
                            .formatted(
                                    node,
                                    patience.toSeconds(),
                                    String.join("\n", process(node).logTail(12))));
        }
        return status;
    }

    /** The status of a node that runs, which may take its time on a crowded machine. */
    public NodeAnswer answer(String node) {
        return awaitAnswer(node, BUSY);
    }

    public NodeProcess process(String node) {
        return new NodeProcess(paths, machine(node).name());
    }

    LabTopology.Node machine(String name) {
        if (!topology.hasNode(name)) {
            throw new LabException(
                    ExitCode.NOT_FOUND,
                    "no node is '%s'; there are %s".formatted(name, topology.nodeNames()));
        }
        return topology.node(name);
    }

    public SortedSet<Cut> cuts() {
        try {
            var cuts = new TreeSet<Cut>();
            if (Files.exists(paths.cuts())) {
                Files.readAllLines(paths.cuts()).forEach(line -> cuts.add(Cut.parse(line)));
            }
            return cuts;
        } catch (IOException unreadable) {
            throw new LabException("cannot read " + paths.cuts(), unreadable);
        }
    }

    public void cut(Cut cut) {
        CutPlan.check(topology, cut);
        var cuts = new TreeSet<>(cuts());
        cuts.add(cut);
        apply(cuts);
    }

    public void heal(Cut cut) {
        var cuts = new TreeSet<>(cuts());
        if (!cuts.remove(cut)) {
            throw new LabException(
                    ExitCode.NOT_FOUND, "'%s' is not cut; cut are: %s".formatted(cut, cuts));
        }
        apply(cuts);
    }

    public void healAll() {
        apply(new TreeSet<>());
    }

    /** Recorded first: after a crash in between, the next cut or heal makes it true. */
    private void apply(SortedSet<Cut> cuts) {
        try {
            Files.write(paths.cuts(), cuts.stream().map(Cut::toString).toList());
        } catch (IOException full) {
            throw new LabException("cannot write " + paths.cuts(), full);
        }
        new LabNetwork(paths, topology).cut(List.copyOf(cuts));
    }

    /** Whose pods do not reach all that they may, and why; empty when all do. */
    public Map<String, String> notCarrying() {
        var why = new TreeMap<String, String>();
        for (var node : topology.nodes()) {
            var status = status(node.name());
            if (status == null) {
                var runs = process(node.name()).pid().isPresent();
                why.put(node.name(), runs ? "does not answer yet" : "its JVM does not run");
            } else if (!status.isWell()) {
                var open = new ArrayList<String>();
                for (var tunnel : status.tunnels()) {
                    if (!tunnel.health().equals("carries")) {
                        open.add(
                                "%s %s %s"
                                        .formatted(tunnel.peer(), tunnel.health(), tunnel.fault()));
                    }
                }
                why.put(
                        node.name(),
                        "%s; tunnels %s; faults %s; records %s"
                                .formatted(
                                        status.health(),
                                        open,
                                        status.faults(),
                                        status.inSync() ? "equal" : "not equal yet"));
            }
        }
        return why;
    }

    /** Waits until all nodes' pods reach all that they may; false when the time was over. */
    public boolean awaitCarrying(Duration patience) {
        return Await.until(patience, () -> notCarrying().isEmpty());
    }

    /** Copies manifests to where the authority watches, whatever it makes of them. */
    public void applyManifests(Path path) {
        machinesFor(path).copyInto(paths.intent(), List.of());
    }

    /** Manifests for which the lab has machines. */
    Manifests machinesFor(Path path) {
        var manifests = Manifests.read(path);
        if (!manifests.names("Lab").isEmpty()) {
            throw new LabException(
                    "a Lab document is among them; sites and pods are fixed: 'lab down', then 'up'");
        }
        for (var node : manifests.names("Node")) {
            if (!topology.hasNode(node)) {
                throw new LabException(
                        ExitCode.NOT_FOUND,
                        "node '%s' has no machine here; make one with 'selvedge lab add %s --site SITE'"
                                .formatted(node, node));
            }
        }
        return manifests;
    }

    /** Where the lab's authority reads its manifests. */
    ManifestLocation manifests() {
        return ManifestLocation.of(paths.config(fabric.authority()));
    }

    /** The command that runs kubectl on its API server, as one who may do everything. */
    public List<String> kubectl(List<String> arguments) {
        return LabKubernetes.of(paths, fabric).kubectl(arguments);
    }

    /**
     * Runs kubectl against the lab's API server and returns its output. Throws if kubectl fails.
     */
    public String runKubectl(String... arguments) {
        return Exec.must(kubectl(List.of(arguments)), "");
    }

    /**
     * The command that runs a line of bash where {@link ChartInstall} did, with its kubectl, helm
     * and selvedge.
     */
    public List<String> workstation(String line) {
        return new ChartInstall(paths, this).shell(line);
    }

    /** By which one who may do everything asks its API server from any of its machines. */
    public Path kubeconfig() throws IOException {
        var own = Files.readString(paths.kubernetes().resolve("admin.kubeconfig"));
        return Files.writeString(
                paths.kubernetes().resolve("afar.kubeconfig"),
                own.replace(
                        "server: \"https://127.0.0.1",
                        "tls-server-name: localhost, server: \"https://"
                                + machine(fabric.authority()).address()));
    }

    public boolean hasKubernetes() {
        return Files.exists(paths.kubernetes());
    }

    /** Has what the authority reads go: its API server, or the folder of manifests. */
    public void loseIntent() {
        try {
            if (hasKubernetes()) {
                LabKubernetes.of(paths, fabric).kill();
            } else {
                Files.move(paths.intent(), hidden(), StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (IOException failed) {
            throw new LabException("what is wanted stays: " + failed, failed);
        }
    }

    /** Has it come back, within seconds. */
    public void regainIntent() {
        try {
            if (hasKubernetes()) {
                LabKubernetes.of(paths, fabric).start();
            } else {
                Files.move(hidden(), paths.intent(), StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (IOException failed) {
            throw new LabException("what was wanted does not come back: " + failed, failed);
        }
    }

    private Path hidden() {
        return paths.intent().resolveSibling(paths.intent().getFileName() + ".away");
    }

    /** Ends and removes everything of a lab, also what is half there. Repeating it is fine. */
    static void down(LabPaths paths) {
        LabNetwork.down(paths);
        LabKubelets.tidy(paths);
        delete(paths.root());
    }

    /** With all that is in it, if it is there. */
    public static void delete(Path folder) {
        if (!Files.exists(folder)) {
            return;
        }
        try (var files = Files.walk(folder)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException busy) {
            throw new LabException("cannot remove " + folder + ": " + busy, busy);
        }
    }
}
