// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.apply.ProposedChange;
import io.selvedge.apply.Rollout;
import io.selvedge.apply.RolloutObserver;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The command line of the lab. Needs root. */
@Command(
        name = "lab",
        subcommands = {PodFaultCommands.Restart.class, PodFaultCommands.Reboot.class},
        description =
                "A whole fabric on this machine, in network namespaces, to play with. Needs root.",
        footer = {
            "  selvedge lab up -f examples/demo",
            "  selvedge lab cut edge1",
            "  selvedge lab status",
            "  selvedge lab down"
        })
public final class LabCommand extends CommandGroup {
    private static final Duration STARTED = Duration.ofMinutes(1);

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--lab",
            scope = ScopeType.INHERIT,
            paramLabel = "NAME",
            defaultValue = LabSession.DEFAULT,
            description = "Which lab; several can be up side by side (default: lab).")
    private String name = LabSession.DEFAULT;

    @Command(
            description = "Build the lab from manifests and one Lab document, and start its nodes.",
            footer = {
                "  selvedge lab up -f examples/demo",
                "  selvedge lab up -f examples/demo --kubernetes"
            })
    int up(
            @Option(names = "-f", required = true, paramLabel = "PATH", description = "The folder.")
                    Path path,
            @Option(
                            names = "--kubernetes",
                            description = {
                                "Keep the manifests in an API server, and run the nodes where the operator places their pods.",
                                "The first time, Go builds one within ten minutes."
                            })
                    boolean kubernetes,
            @Option(
                            names = "--no-operator",
                            description =
                                    "With --kubernetes, start the nodes as on plain hosts: the API server only has the manifests.")
                    boolean plain,
            @Option(
                            names = "--kubelet",
                            description = {
                                "With such an API server, give each node a real kubelet and containerd:",
                                "Helm installs the chart from the real images, and they run the lab's pods too."
                            })
                    boolean kubelet,
            @Option(
                            names = "--timeout",
                            defaultValue = "90s",
                            paramLabel = "TIME",
                            converter = DurationArgument.Patience.class,
                            description =
                                    "Until all nodes have to carry (default: ${DEFAULT-VALUE}).")
                    Duration patience) {
        var progress = new Progress(System.out);
        var session = LabSession.of(name, progress);
        if (kubelet) {
            session.withKubelets();
        } else if (kubernetes && plain) {
            session.withKubernetes();
        } else if (kubernetes) {
            session.withOperator();
        }
        try (var _ = new Interruptible()) {
            var lab = session.up(path, (_, _) -> List.of(), patience);
            boolean carries = awaitCarrying(lab, session, patience);
            session.release();
            progress.show(lab.snapshot().table());
            if (!carries) {
                throw new LabException(
                        "%s%nnot all nodes carry after %d s. The lab stays up, and on a busy machine may get there yet: selvedge doctor"
                                .formatted(LabBuilder.logs(lab), patience.toSeconds()));
            }
            return done(
                    "packets pass between all pods that may talk",
                    "from a pod to another: selvedge lab exec POD -- ping ADDRESS",
                    "cut a node off and see what stands: selvedge lab cut NODE",
                    "what happened, and why: selvedge history NODE",
                    "to end it: selvedge lab down");
        }
    }

    /** Takes the lab down when interrupted while waiting. */
    private static boolean awaitCarrying(Lab lab, LabSession session, Duration patience) {
        boolean waited = false;
        try {
            boolean carries = lab.awaitCarrying(patience);
            waited = true;
            return carries;
        } finally {
            if (!waited) {
                session.down();
            }
        }
    }

    @Command(
            description =
                    "What each node says of itself, the pods' addresses, the cuts, and clear-text packets seen.",
            footer = {"  selvedge lab status", "  selvedge lab status --lab demo -o json"})
    int status(@Mixin OutputOption output) {
        var status = lab().snapshot();
        output.print(spec.commandLine().getOut(), status::table, status::document);
        return ExitCode.DONE.code();
    }

    @Command(
            description = {
                "Run a command in the network of a node or pod.",
                "It ends as that command does, with its exit code."
            },
            footer = "  selvedge lab exec edge1 -- ip route")
    int exec(
            @Parameters(index = "0", paramLabel = "NAME", description = "A node or pod.")
                    String target,
            @Parameters(
                            index = "1..*",
                            arity = "1..*",
                            paramLabel = "-- COMMAND",
                            description = "What to run.")
                    List<String> command)
            throws IOException, InterruptedException {
        var netns = lab().netns(target);
        return new ProcessBuilder(netns.command(command)).inheritIO().start().waitFor();
    }

    @Command(
            description = {
                "Ask the API server of a lab that was built with --kubernetes, or change what it has.",
                "It ends as kubectl does, with its exit code."
            },
            footer = {
                "  selvedge lab kubectl -- get communities",
                "  selvedge lab kubectl -- apply -f community.yaml"
            })
    int kubectl(
            @Parameters(
                            arity = "1..*",
                            paramLabel = "-- ARGUMENT",
                            description = "As kubectl takes them.")
                    List<String> arguments)
            throws IOException, InterruptedException {
        return new ProcessBuilder(lab().kubectl(arguments)).inheritIO().start().waitFor();
    }

    @Command(
            description = {
                "Run a line of bash with the kubectl, helm and plugin of a lab that was built with --kubelet.",
                "It ends as that line does, with its exit code."
            },
            footer = {
                "  selvedge lab shell 'kubectl selvedge images'",
                "  selvedge lab shell 'helm -n selvedge history selvedge'"
            })
    int shell(
            @Parameters(
                            paramLabel = "LINE",
                            description = "What to run, in the folder of its values.yaml.")
                    String line)
            throws IOException, InterruptedException {
        return new ProcessBuilder(lab().workstation(line)).inheritIO().start().waitFor();
    }

    @Command(
            description = {
                "Hand the authority changed manifests, and wait until the nodes carry them.",
                "What it refuses is not left behind."
            },
            footer = {
                "  selvedge lab apply -f community.yaml",
                "  selvedge lab apply --delete community.yaml"
            })
    int apply(
            @Option(names = "-f", paramLabel = "PATH", description = "A file or a folder.")
                    @Nullable Path path,
            @Option(
                            names = "--delete",
                            paramLabel = "NAME",
                            description = "Remove a file that was applied, or one KIND/NAME.")
                    @Nullable String delete,
            @Option(
                            names = "--timeout",
                            defaultValue = "60s",
                            paramLabel = "TIME",
                            converter = DurationArgument.Patience.class,
                            description =
                                    "How long to wait; 0 for nobody (default: ${DEFAULT-VALUE}).")
                    Duration patience)
            throws IOException, InterruptedException {
        var lab = lab();
        if (path != null) {
            lab.machinesFor(path);
        }
        var place = lab.manifests();
        var draft = ProposedChange.of(place, path, delete);
        var outcome =
                new Rollout(
                                RolloutObserver.on(place.socket()),
                                patience,
                                spec.commandLine().getErr())
                        .make(draft);
        var next = new ArrayList<>(draft.edits());
        next.addAll(draft.notes());
        next.addAll(outcome.problems());
        next.add("who carries it, and how soon: selvedge convergence " + outcome.change());
        return done(outcome.says(), next.toArray(String[]::new));
    }

    @Command(
            description = {
                "Add an edge to the lab while it runs, as one adds a machine anywhere: it is declared,",
                "invited, joins with keys of its own, and starts. It has one pod, NODE-a."
            },
            footer = "  selvedge lab add edge5 --site plant-a --community line-1")
    int add(
            @Parameters(paramLabel = "NODE", description = "Its name, new here.") String node,
            @Option(
                            names = "--site",
                            required = true,
                            paramLabel = "SITE",
                            description = "On whose LAN it is.")
                    String site,
            @Option(
                            names = "--community",
                            paramLabel = "NAME",
                            description = "With whose members its pods may talk; of several, each.")
                    @Nullable List<String> communities,
            @Option(
                            names = "--timeout",
                            defaultValue = "90s",
                            paramLabel = "TIME",
                            converter = DurationArgument.Patience.class,
                            description = "Until it has to carry (default: ${DEFAULT-VALUE}).")
                    Duration patience)
            throws IOException, InterruptedException {
        var progress = new Progress(System.out);
        var joined = new TreeSet<String>();
        if (communities != null) {
            joined.addAll(communities);
        }
        var lab = machines(progress).add(node, site, joined, patience);
        progress.show(lab.snapshot().table());
        return done(
                "%s is a node, and its pods reach all that they may".formatted(node),
                "from its pod to another: selvedge lab exec %s-a -- ping ADDRESS".formatted(node),
                "if it is stolen, end its keys: selvedge revoke " + node,
                "to be rid of it: selvedge lab remove " + node);
    }

    @Command(
            description =
                    "Take a node out of the lab while it runs: its keys, manifest and machine.",
            footer = "  selvedge lab remove edge5")
    int remove(@Parameters(paramLabel = "NODE", description = "Which one.") String node)
            throws IOException, InterruptedException {
        machines(new Progress(System.out)).remove(node);
        return done("%s is gone, and no node believes its keys any more".formatted(node));
    }

    private LabMachines machines(Progress progress) {
        return new LabMachines(paths(), lab(), progress);
    }

    @Command(
            description = "Pull a cable: of a node or site from another, or from everything.",
            footer = {"  selvedge lab cut edge1", "  selvedge lab cut plant-a plant-b"})
    int cut(
            @Parameters(paramLabel = "A", description = "A node or site.") String a,
            @Parameters(
                            arity = "0..1",
                            paramLabel = "B",
                            description = "From which other; else from everything.")
                    @Nullable String b) {
        lab().cut(Cut.of(a, b));
        return done(
                "%s is cut from %s".formatted(a, b == null ? "everything" : b),
                "see what stands without it: selvedge lab status",
                "to put the cable back: selvedge lab heal " + (b == null ? a : a + " " + b));
    }

    @Command(
            description = "Put a cable back; without names, all of them.",
            footer = {"  selvedge lab heal", "  selvedge lab heal plant-a plant-b"})
    int heal(
            @Parameters(arity = "0..1", paramLabel = "A", description = "As it was cut.")
                    @Nullable String a,
            @Parameters(arity = "0..1", paramLabel = "B", description = "As it was cut.")
                    @Nullable String b) {
        var lab = lab();
        var cut = lab.cuts();
        if (a == null) {
            lab.healAll();
        } else {
            lab.heal(Cut.of(a, b));
        }
        if (cut.isEmpty()) {
            return done("all cables are as they were: none was cut");
        }
        return done(
                a == null
                        ? "all cables are back: " + LabStatus.listed(cut)
                        : "%s has its cable back".formatted(a),
                "tunnels over it carry within seconds: selvedge lab status");
    }

    @Command(
            description = "Kill a node's JVM (SIGKILL); its IKE daemon lives on.",
            footer = "  selvedge lab kill edge1")
    int kill(@Parameters(paramLabel = "NODE", description = "Which one.") String node) {
        lab().process(node).kill();
        return done(
                "the JVM of %s is dead, and its tunnels carry on".formatted(node),
                "to start it again: selvedge lab start " + node);
    }

    @Command(
            description = "Start a node's JVM again, and wait until it answers.",
            footer = "  selvedge lab start edge1")
    int start(@Parameters(paramLabel = "NODE", description = "Which one.") String node) {
        var lab = lab();
        lab.process(node).boot();
        lab.awaitAnswer(node, STARTED);
        return done(
                "%s runs, and answers".formatted(node),
                "its tunnels carry within seconds: selvedge lab status");
    }

    @Command(
            description = "End all processes of the lab and remove all of it.",
            footer = "  selvedge lab down")
    int down() {
        if (LabSession.isOwned(paths())) {
            throw new LabException("another process is at work on it; end that first (Ctrl-C)");
        }
        Lab.down(paths());
        return done("the lab '%s' is gone from this machine".formatted(name));
    }

    private LabPaths paths() {
        return new LabPaths(name);
    }

    Lab lab() {
        return Lab.open(paths());
    }

    int done(String done, String... next) {
        CommandSummary.print(spec.commandLine().getOut(), done, next);
        return ExitCode.DONE.code();
    }
}
