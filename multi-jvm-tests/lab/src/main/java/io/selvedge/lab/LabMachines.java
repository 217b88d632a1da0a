// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.apply.ManifestLocation;
import io.selvedge.apply.ProposedChange;
import io.selvedge.apply.Rollout;
import io.selvedge.apply.RolloutObserver;
import io.selvedge.disk.AtomicFile;
import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.NodeEnrolment;
import io.selvedge.enrollment.RunningAuthority;
import io.selvedge.intent.directory.FolderChange;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;

/**
 * Adds edge hosts to a running lab and removes them. If adding a host fails partway, the partial host is left in place for inspection, and {@link #remove} deletes it.
 */
final class LabMachines {
    /**
     * The time to wait for the authority to confirm that a node's keys are revoked.
     */
    private static final Duration DECIDED = Duration.ofMinutes(1);

    private final LabPaths paths;
    private final Lab lab;
    private final ManifestLocation place;
    private final Progress progress;

    LabMachines(LabPaths paths, Lab lab, Progress progress) {
        this.paths = paths;
        this.lab = lab;
        this.place = lab.manifests();
        this.progress = progress;
    }

    /**
     * Adds an edge node with one pod, and waits until its tunnels to all allowed peers are healthy.
     */
    Lab add(String name, String site, SortedSet<String> communities, Duration patience)
            throws IOException, InterruptedException {
        var topology = lab.topology().with(name, site);
        var node = topology.node(name);
        boolean hidden = topology.siteOf(node).nat();
        change(
                EdgeManifests.of(place)
                        .with(
                                name,
                                site,
                                hidden ? List.of() : List.of(node.address()),
                                communities));
        var member =
                new Fabric.Member(
                        name,
                        List.of("edge"),
                        site,
                        "",
                        EdgeManifests.of(place).communitiesOf(name));
        // Write the fabric before the topology (and the reverse in remove), so that every node in
        // the topology is always a member of the fabric.
        lab.fabric().with(member).write(paths.fabric());
        write(topology);
        progress.print("declared node %s with Communities %s".formatted(name, member.communities()));

        new LabNetwork(paths, topology).plug(node);
        progress.print("attached %s to site %s with address %s".formatted(name, site, node.address()));
        progress.print(new JoiningHost(paths, lab.fabric().authority(), name).join());

        NodeConfig.write(paths, name, NodeConfig.Intent.NOWHERE);
        new NodeProcess(paths, name).start();
        new Pods(paths).makeOn(name, topology, patience);
        progress.print("started %s and its pod".formatted(name));
        var grown = lab.anew();
        var says = grown.awaitAnswer(name, patience);
        lab.fabric()
                .with(
                        new Fabric.Member(
                                name,
                                says.roles(),
                                says.site(),
                                says.fabricAddress(),
                                member.communities()))
                .write(paths.fabric());
        if (!Await.until(patience, () -> silence(grown, name).isEmpty())) {
            throw new LabException(
                    ("node %s was added, but not all of its tunnels are healthy" + " after %d s: %s")
                            .formatted(name, patience.toSeconds(), silence(grown, name)));
        }
        return lab.anew();
    }

    /**
     * Describes each connection to or from a node that is not healthy yet. The peers learn of the node before it starts, so their statuses already list all expected tunnels.
     */
    private static List<String> silence(Lab lab, String name) {
        var silence = new ArrayList<String>();
        lab.statuses()
                .forEach((node, says) -> {
                    var tunnel = says == null ? null : says.tunnel(name);
                    if (tunnel != null && !tunnel.health().equals("healthy")) {
                        silence.add("from %s: %s".formatted(node, tunnel.health()));
                    } else if (node.equals(name) && (says == null || !says.isWell())) {
                        silence.add("from the new node: " + (says == null ? "no response" : says.health()));
                    }
                });
        return silence;
    }

    /**
     * Permanently removes a host from the lab, revokes its keys and deletes it from the manifests.
     */
    void remove(String name) throws IOException, InterruptedException {
        var node = lab.machine(name);
        if (name.equals(lab.fabric().authority())) {
            throw new LabException("cannot remove " + name + " because it runs the authority; to remove the whole lab, run 'selvedge" + " lab down'");
        }
        if (lab.topology().nodesOf(node.site()).size() == 1) {
            throw new LabException(
                    ("cannot remove %s because it is the only node at its site; to" + " stop its JVM instead, run 'selvedge lab kill %s'")
                            .formatted(name, name));
        }
        for (var cut : lab.cuts()) {
            if (cut.a().equals(name) || name.equals(cut.b())) {
                lab.heal(cut);
            }
        }
        lab.powerOff(node);
        var authority = lab.fabric().authority();
        new NodeEnrolment(
                        new AuthorityFolder(paths.authority(authority)),
                        paths.intent(),
                        new RunningAuthority(paths.data(authority), DECIDED))
                .revoke(name);
        change(EdgeManifests.of(place).without(name));
        write(lab.topology().without(name));
        lab.fabric().without(name).write(paths.fabric());
        Lab.delete(paths.node(name));
    }

    /**
     * Applies a manifest change without waiting for the nodes, because the affected host does not exist yet or has already been removed.
     */
    private void change(FolderChange change) throws IOException, InterruptedException {
        new Rollout(
                        RolloutObserver.on(place.socket()),
                        Duration.ZERO,
                        new PrintWriter(Writer.nullWriter()))
                .make(ProposedChange.of(place, change));
    }

    private void write(LabTopology topology) throws IOException {
        AtomicFile.write(paths.labDocument(), LabDocument.text(paths.lab(), topology));
    }
}
