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
 * Machines that come to a lab that runs, and go. What fails in between stays to be looked at, and
 * {@link #remove} takes it away.
 */
final class LabMachines {
    /** For the authority to say that keys are revoked. */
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

    /** Adds an edge, with a pod, and waits until its packets pass to all that it may talk to. */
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
        // In this order, and the other way round below: each node of a lab is one of its fabric.
        lab.fabric().with(member).write(paths.fabric());
        write(topology);
        progress.print("%s is declared, in %s".formatted(name, member.communities()));

        new LabNetwork(paths, topology).plug(node);
        progress.print("%s is plugged in at %s, as %s".formatted(name, site, node.address()));
        progress.print(new JoiningHost(paths, lab.fabric().authority(), name).join());

        NodeConfig.write(paths, name, NodeConfig.Intent.NOWHERE);
        new NodeProcess(paths, name).start();
        new Pods(paths).makeOn(name, topology, patience);
        progress.print("%s runs, with its pod".formatted(name));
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
                    "%s is a node, but after %d s not all packets pass: %s"
                            .formatted(name, patience.toSeconds(), silence(grown, name)));
        }
        return lab.anew();
    }

    /**
     * Between whom and a node packets do not pass yet. Its peers know of it before it runs, and so
     * none is forgotten.
     */
    private static List<String> silence(Lab lab, String name) {
        var silence = new ArrayList<String>();
        lab.statuses()
                .forEach((node, says) -> {
                    var tunnel = says == null ? null : says.tunnel(name);
                    if (tunnel != null && !tunnel.health().equals("carries")) {
                        silence.add("from %s: %s".formatted(node, tunnel.health()));
                    } else if (node.equals(name) && (says == null || !says.isWell())) {
                        silence.add("from it: " + (says == null ? "no answer" : says.health()));
                    }
                });
        return silence;
    }

    /** Takes a machine out for good: its keys end, and no manifest has it any more. */
    void remove(String name) throws IOException, InterruptedException {
        var node = lab.machine(name);
        if (name.equals(lab.fabric().authority())) {
            throw new LabException(name + " rules the fabric; 'selvedge lab down' ends all of it");
        }
        if (lab.topology().nodesOf(node.site()).size() == 1) {
            throw new LabException(
                    "%s is alone at its site, which a lab keeps; 'selvedge lab kill %s' ends its JVM"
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

    /** Nobody is waited for: the machine that it is about is yet to come, or gone. */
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
